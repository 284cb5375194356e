#include "refs/merge/conflicts.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/access/row_delta.h"
#include "refs/merge/statistics.h"
#include "refs/merge/table_conflicts.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Tables and views share their names.
using NameKey = std::tuple<RelationId, int64_t, std::string>;
NameKey NameKeyOf(const Naming& naming) {
  return {naming.relation == kView ? kTable : naming.relation, naming.schema,
          AsciiStrToLower(naming.name)};
}

// Whether the object was live at the fork, and is not on main.
absl::StatusOr<bool> HasMainDropped(const MergeSides& sides, int64_t object) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> at_fork, LastNaming(sides.fork, object));
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now, LastNaming(sides.main, object));
  return at_fork.has_value() && at_fork->is_live && !(now.has_value() && now->is_live);
}

class ConflictFinder {
 public:
  ConflictFinder(const MergeSides* sides, const Shifts* shifts, ObjectChanges* objects)
      : sides_(*sides), shifts_(*shifts), objects_(*objects) {}

  absl::Status CompareActs(const BranchChanges& changes) {
    for (auto& [id, object] : objects_) {
      if (!IsOfFork(id)) continue;
      VARVE_ASSIGN_OR_RETURN(object.main, ActsSince(*sides_.lake, id, sides_.ref->base));
      VARVE_RETURN_IF_ERROR(AddActsOfMainRows(id, &object));
      if (object.branch.empty() || object.main.empty()) continue;
      VARVE_RETURN_IF_ERROR(CompareTable(sides_, changes, shifts_, id, &object));
    }
    return absl::OkStatus();
  }

  // The branch's snapshots come after main's head, so every name that the branch ever gave must be
  // free there.
  absl::Status CompareNames(BranchChanges* changes) {
    for (ChangedRelation& relation : changes->relations) {
      const auto of =
          std::ranges::find(ObjectRelations(), relation.schema->id, &ObjectColumns::relation);
      if (of == ObjectRelations().end()) continue;
      for (ChangedVersion& version : relation.versions) {
        if (!version.after.has_value()) continue;
        VARVE_RETURN_IF_ERROR(LoadNamesOfMain(*changes));
        Naming naming = NamingOf(of->relation, *version.after);
        if (!version.before.has_value()) {
          if (GiveWay(&naming)) {
            version.after->SetBytes(*relation.schema->columns.Find(of->name), naming.name);
          }
          VARVE_RETURN_IF_ERROR(CheckName(naming));
        }
        if (!naming.is_live && IsOfFork(naming.id) && filled_schemas_.contains(naming.id)) {
          objects_[naming.id].Refuse("main has put an object into this schema");
        }
      }
    }
    return absl::OkStatus();
  }

  // For changes that no snapshot lists. A row that both sides have erased is no conflict.
  absl::Status CompareRows(const ChangedRelation& relation, const RowTransaction& main) {
    const RelationId id = relation.schema->id;
    if (id == kMetadata || IsStatistics(id)) return absl::OkStatus();
    const RelationRef target = main.FindRelation(relation.schema->name);
    for (const ChangedVersion& version : relation.versions) {
      const std::optional<int64_t> owner = relation.OwnerOf(version.row());
      if (!version.before.has_value() || !owner.has_value()) continue;
      std::optional<Row> now;
      if (target != nullptr) {
        VARVE_ASSIGN_OR_RETURN(now, main.ReadBase(target, version.name()));
      }
      if (now != version.before && (now.has_value() || version.after.has_value())) {
        std::string reason = StrCat("both sides have changed a row of ", relation.schema->name);
        if (HoldsTableContents(*relation.schema)) {
          objects_[*owner].MergeByRows(std::move(reason));
        } else {
          objects_[*owner].Refuse(std::move(reason));
        }
      }
    }
    return absl::OkStatus();
  }

 private:
  bool IsOfFork(int64_t id) const { return id < shifts_.Of(Counter::kCatalogId).first; }

  // changes_made lists a rename or an undrop as a creation, without the id.
  absl::Status AddActsOfMainRows(int64_t id, BranchChange* object) const {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> at_fork, LastNaming(sides_.fork, id));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now, LastNaming(sides_.main, id));
    if (!at_fork.has_value()) return absl::OkStatus();
    if (now.has_value() && now->begin > sides_.fork.last_snapshot()) {
      object->main.insert(at_fork->is_live ? Act::kRename : Act::kRestore);
    }
    if (at_fork->is_live && !(now.has_value() && now->is_live)) object->main.insert(Act::kDrop);
    if (object->main.empty() && shifts_.OfRowIds(id).by != 0) object->main.insert(Act::kInsert);
    if (!now.has_value() && object->branch.contains(Act::kRestore)) {
      object->Refuse("main has expired the snapshots that it was restored from");
    }
    return absl::OkStatus();
  }

  absl::Status LoadNamesOfMain(const BranchChanges& changes) {
    if (std::exchange(has_names_, true)) return absl::OkStatus();
    for (const ObjectColumns& of : ObjectRelations()) {
      std::set<int64_t> changed;
      for (const ChangedVersion& version : changes.Of(of.relation).versions) {
        changed.insert(NamingOf(of.relation, version.row()).id);
      }
      VARVE_ASSIGN_OR_RETURN(
          RowReader rows,
          RowReader::Open(sides_.main, sides_.main.relations().FindById(of.relation),
                          ScanOptions()));
      while (rows.valid()) {
        const Naming naming = NamingOf(of.relation, rows.Copy());
        if (rows.begin() > sides_.fork.last_snapshot()) {
          taken_.insert(NameKeyOf(naming));
          filled_schemas_.insert(naming.schema);
        } else if (!changed.contains(naming.id)) {
          kept_.insert(NameKeyOf(naming));
        }
        VARVE_RETURN_IF_ERROR(rows.Next());
      }
    }
    return absl::OkStatus();
  }

  bool IsInUse(const Naming& naming) const {
    return taken_.contains(NameKeyOf(naming)) || kept_.contains(NameKeyOf(naming));
  }

  // A name that the branch has given up again becomes NAME@BRANCH in the snapshots that have it.
  bool GiveWay(Naming* naming) const {
    if (naming->is_live || naming->relation == kSchema || !IsOfFork(naming->schema) ||
        !IsInUse(*naming)) {
      return false;
    }
    StrAppend(&naming->name, "@", sides_.ref->name);
    return true;
  }

  absl::Status CheckName(const Naming& naming) {
    if (!IsOfFork(naming.schema)) return absl::OkStatus();
    if (IsInUse(naming)) {
      VARVE_ASSIGN_OR_RETURN(const std::string path, PathOfNaming(sides_.branch, naming));
      objects_[naming.id].Refuse(taken_.contains(NameKeyOf(naming))
                                     ? StrCat("main has taken the name ", path)
                                     : StrCat("an object that is left out keeps the name ", path));
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_gone, HasMainDropped(sides_, naming.schema));
    if (is_gone) objects_[naming.id].Refuse("main has dropped its schema");
    return absl::OkStatus();
  }

  const MergeSides& sides_;
  const Shifts& shifts_;
  ObjectChanges& objects_;
  // Of main's live objects that got their names after the fork.
  bool has_names_ = false;
  std::set<NameKey> taken_;
  std::set<int64_t> filled_schemas_;
  std::set<NameKey> kept_;  // of the older ones that the merge does not change
};

absl::StatusOr<BranchChange> CompareOption(const MergeSides& sides, const ChangedRelation& options,
                                           const Row& row) {
  BranchChange option{
      .name = std::string(options.Text(row, "key")), .kind = "option", .branch = {Act::kSet}};
  if (const std::optional<int64_t> scope = options.OwnerOf(row)) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> owner, LastNaming(sides.branch, *scope));
    if (owner.has_value()) {
      VARVE_ASSIGN_OR_RETURN(const std::string path, PathOfNaming(sides.branch, *owner));
      StrAppend(&option.name, " of ", path);
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> at_fork, LastNaming(sides.fork, *scope));
    if (!at_fork.has_value()) return option;  // on main, the id is another object's
    VARVE_ASSIGN_OR_RETURN(const bool is_gone, HasMainDropped(sides, *scope));
    if (is_gone) option.Refuse(StrCat("main has dropped its ", options.Text(row, "scope")));
  }
  VARVE_ASSIGN_OR_RETURN(const auto then, LastVersionLike(sides.fork, *options.schema, row));
  VARVE_ASSIGN_OR_RETURN(const auto now, LastVersionLike(sides.main, *options.schema, row));
  if (then.value_or(VersionedRow()).values != now.value_or(VersionedRow()).values) {
    option.main = {Act::kSet};
    option.Refuse("set on both sides");
  }
  return option;
}

}  // namespace

absl::Status FindConflicts(const MergeSides& sides, const Shifts& shifts,
                           const RowTransaction& main, BranchChanges* changes,
                           ObjectChanges* objects) {
  ConflictFinder finder(&sides, &shifts, objects);
  VARVE_RETURN_IF_ERROR(finder.CompareActs(*changes));
  VARVE_RETURN_IF_ERROR(finder.CompareNames(changes));
  for (const ChangedRelation& relation : changes->relations) {
    VARVE_RETURN_IF_ERROR(finder.CompareRows(relation, main));
  }
  return absl::OkStatus();
}

absl::Status RemoveAgreedOptions(const MergeSides& sides, BranchChanges* changes) {
  ChangedRelation* const options = changes->Find(kMetadata);
  if (options == nullptr) return absl::OkStatus();
  std::vector<ChangedVersion> others;
  for (ChangedVersion& version : options->versions) {
    const Row& row = version.row();
    bool is_shared = true;
    if (const std::optional<int64_t> scope = options->OwnerOf(row)) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> at_fork, LastNaming(sides.fork, *scope));
      is_shared = at_fork.has_value();
    }
    VARVE_ASSIGN_OR_RETURN(const auto ours, LastVersionLike(sides.branch, *options->schema, row));
    VARVE_ASSIGN_OR_RETURN(const auto theirs, LastVersionLike(sides.main, *options->schema, row));
    if (!is_shared || !ours.has_value() || !theirs.has_value() || ours->values != theirs->values) {
      others.push_back(std::move(version));
    }
  }
  options->versions = std::move(others);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<BranchChange>> CompareOptions(const MergeSides& sides,
                                                         const BranchChanges& changes) {
  std::vector<BranchChange> compared;
  const ChangedRelation& options = changes.Of(kMetadata);
  for (const ChangedVersion& version : options.versions) {
    VARVE_ASSIGN_OR_RETURN(BranchChange option, CompareOption(sides, options, version.row()));
    // Both sides may have erased it with an expired table.
    if (version.after.has_value() || option.conflict.empty()) compared.push_back(std::move(option));
  }
  return compared;
}

}  // namespace varve
