#include "refs/merge/conflicts.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/restore_guard.h"
#include "lake/access/row_delta.h"
#include "lake/definitions.h"
#include "refs/merge/statistics.h"
#include "refs/merge/table_conflicts.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

using NameKey = std::tuple<NameSpace, int64_t, std::string>;

// `naming` is of `view`, and `schema` is main's.
absl::StatusOr<NameKey> NameKeyOf(const ReadView& view, const Naming& naming, int64_t schema) {
  VARVE_ASSIGN_OR_RETURN(const NameSpace space, SpaceOf(view, {naming.relation, naming.id}));
  return NameKey{space, schema, AsciiStrToLower(naming.name)};
}

// Whether the base has the object, and main has not.
absl::StatusOr<bool> HasMainDropped(const MergeSides& sides, int64_t object) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> base,
                         LastNaming(sides.BaseOf(object), object));
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now,
                         LastNaming(sides.main, sides.IdOnMain(object).value_or(-1)));
  return base.has_value() && base->is_live && !(now.has_value() && now->is_live);
}

class ConflictFinder {
 public:
  ConflictFinder(MergeStates* states, const Shifts* shifts, ObjectChanges* objects)
      : states_(*states), sides_(states->sides()), shifts_(*shifts), objects_(*objects) {}

  absl::Status CompareObjects(const BranchChanges& changes) {
    for (auto& [id, object] : objects_) {
      VARVE_ASSIGN_OR_RETURN(const bool may_have_changed, states_.MayHaveChangedOnMain(id));
      // A restored column needs values that main may have erased without a note.
      const bool is_altered = object.kind == "table" && object.branch.contains(Act::kAlter) &&
                              sides_.IdOnMain(id).has_value();
      if (!(may_have_changed || is_altered) || object.branch.empty()) continue;
      VARVE_ASSIGN_OR_RETURN(ObjectStates* const states, states_.Of(id, object.branch));
      VARVE_RETURN_IF_ERROR(DescribeActsOfMain(id, *states, &object));
      if (object.kind == "table") {
        VARVE_ASSIGN_OR_RETURN(const std::string reason,
                               CompareTable(&states_, changes, shifts_, id, &object));
        if (!reason.empty()) object.Refuse(object.OnBothSides(reason));
      } else if (states->main != states->base) {
        VARVE_ASSIGN_OR_RETURN(const bool combines, CombinesAsView(id, *states, object));
        if (!combines) object.Refuse(object.OnBothSides(""));
      }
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
          VARVE_ASSIGN_OR_RETURN(const bool gives_way, GiveWay(&naming));
          if (gives_way) {
            version.after->SetBytes(*relation.schema->columns.Find(of->name), naming.name);
          }
          VARVE_RETURN_IF_ERROR(CheckName(naming));
        }
        const std::optional<int64_t> on_main = sides_.IdOnMain(naming.id);
        if (!naming.is_live && on_main.has_value() && filled_schemas_.contains(*on_main)) {
          objects_[naming.id].Refuse("main has put an object into this schema");
        }
      }
    }
    return absl::OkStatus();
  }

  // For changes that no snapshot lists. A row that both sides have erased is no conflict.
  absl::Status CompareRows(const RowTransaction& main, ChangedRelation* relation) {
    const RelationSchema& schema = *relation->schema;
    if (schema.id == kMetadata || IsStatistics(schema.id)) return absl::OkStatus();
    const RelationRef target = main.FindRelation(schema.name);
    for (ChangedVersion& version : relation->versions) {
      const std::optional<int64_t> owner = relation->OwnerOf(version.row());
      if (!version.before.has_value() || !owner.has_value()) continue;
      std::optional<Row> now;
      if (target != nullptr && sides_.IdOnMain(*owner) == owner) {
        VARVE_ASSIGN_OR_RETURN(now, main.ReadBase(target, version.name()));
      }
      const bool is_same = now == version.before && !sides_.published.contains(*owner);
      if (is_same || (!now.has_value() && !version.after.has_value())) continue;
      std::string reason = StrCat("both sides have changed a row of ", schema.name);
      if (HoldsTableContents(schema)) {
        objects_[*owner].MergeByRows(std::move(reason));
        continue;
      }
      VARVE_RETURN_IF_ERROR(FindCounterpart(*relation, *owner, &version));
      if (!version.ends_counterpart) objects_[*owner].Refuse(std::move(reason));
    }
    return absl::OkStatus();
  }

  // No snapshot lists an expiry either. A flush gives delete files also to data files that have
  // ended.
  absl::Status FindDeletesOfErasedFiles(const ChangedRelation& deletes) {
    for (const ChangedVersion& version : deletes.versions) {
      if (version.before.has_value()) continue;
      const int64_t table = deletes.OwnerOf(version.row()).value_or(-1);
      const std::array file = {
          Datum::Int64(table),
          Datum::Int64(deletes.Int(version.row(), "data_file_id").value_or(-1))};
      VARVE_ASSIGN_OR_RETURN(const auto then, LastVersion(sides_.fork, kDataFile, file));
      VARVE_ASSIGN_OR_RETURN(const auto now, LastVersion(sides_.main, kDataFile, file));
      if (then.has_value() && !now.has_value())
        objects_[table].MergeByRows("main has expired a data file that the branch has deletes of");
    }
    return absl::OkStatus();
  }

 private:
  // A view's query never changes under its id, which leaves its name and its comments.
  absl::StatusOr<bool> CombinesAsView(int64_t id, const ObjectStates& view,
                                      const BranchChange& object) {
    if (view.base.relation != kView || !view.main.exists() || !view.branch.exists() ||
        sides_.IdOnMain(id) != id || object.branch.contains(Act::kDrop)) {
      return false;
    }
    VARVE_ASSIGN_OR_RETURN(const NameIndex* const of_main, states_.NamesOfMain());
    VARVE_ASSIGN_OR_RETURN(const NameIndex* const of_branch, states_.NamesOfBranch());
    for (const auto& [side, names] :
         {std::pair(&sides_.main, of_main), {&sides_.branch, of_branch}}) {
      const std::optional<NamedObject> holder = names->FindByPath(view.base.space, view.base.path);
      // A rename must write those again.
      VARVE_ASSIGN_OR_RETURN(
          const bool has_column_comments,
          CommitView(side->state())
              .AnyRow(CommitView::Side::kBefore, kViewColumnTag, {id}, VersionSet::kLive,
                      [](const VisitedRow&) { return true; }));
      if (has_column_comments || (holder.has_value() && holder->id != id)) return false;
    }
    return CompareNamesAndComments(view, object).empty();
  }

  // Main may have written the row again as it was, or have it from another branch.
  absl::Status FindCounterpart(const ChangedRelation& relation, int64_t owner,
                               ChangedVersion* version) const {
    const RelationSchema& schema = *relation.schema;
    const std::optional<int64_t> on_main = sides_.IdOnMain(owner);
    if (!on_main.has_value() || !relation.IsLive(version->before) || !version->after.has_value() ||
        relation.IsLive(version->after)) {
      return absl::OkStatus();
    }
    const Row sought = WithoutIdentity(schema, *version->after);
    const auto take = [&](const VisitedRow& row) {
      if (row.Int(*OwnerColumnOf(schema)) == on_main &&
          WithoutIdentity(schema, Row(row.values())) == sought) {
        version->handle = row.version().handle;
        version->begin = row.begin();
        version->before = Row(row.values());
        version->ends_counterpart = true;
      }
      return absl::OkStatus();
    };
    const CommitView main(sides_.main.state());
    constexpr auto kStored = CommitView::Side::kBefore;
    return OwnershipOf(schema.id).is_keyed_by_owner
               ? main.ForEachRow(kStored, schema.id, {*on_main}, VersionSet::kLive, take)
               : main.ForEachRow(kStored, schema.id, {}, VersionSet::kLive, take);
  }

  absl::Status DescribeActsOfMain(int64_t id, ObjectStates& states, BranchChange* object) const {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Acts> noted, states_.NotedActs(id));
    Acts& acts = object->main = noted.value_or(Acts());
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> base, LastNaming(sides_.BaseOf(id), id));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now,
                           LastNaming(sides_.main, sides_.IdOnMain(id).value_or(-1)));
    if (!base.has_value()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_undone,
                           HasRestoredSince(*sides_.main.state(), *sides_.fork.state()));
    // A name that a merged relative has given begins at another snapshot on main.
    const bool is_renumbered =
        sides_.published.contains(id) && base->begin > sides_.fork.snapshot();
    if (!base->is_live && now.has_value() &&
        (now->is_live || (is_renumbered ? has_undone : now->begin != base->begin))) {
      acts.insert(Act::kRestore);
    } else if (base->is_live && !states.main.exists()) {
      acts.insert(Act::kDrop);
    } else if (base->is_live) {
      if (!states.main.HasNameOf(states.base)) acts.insert(Act::kRename);
      if (states.main.layout != states.base.layout || states.main.comments != states.base.comments)
        acts.insert(Act::kAlter);
      // Notes also list what an undo has taken back.
      if ((!noted.has_value() || has_undone) && object->kind == "table") {
        acts.erase(Act::kInsert);
        acts.erase(Act::kDelete);
        VARVE_ASSIGN_OR_RETURN(const Acts of_rows, states.rows_of_main.Describe());
        acts.insert(of_rows.begin(), of_rows.end());
      }
    }
    if (!now.has_value() && object->branch.contains(Act::kRestore)) {
      object->Refuse("main has expired the snapshots that it was restored from");
    }
    return absl::OkStatus();
  }

  absl::Status LoadNamesOfMain(const BranchChanges& changes) {
    if (std::exchange(has_names_, true)) return absl::OkStatus();
    for (const ObjectColumns& of : ObjectRelations()) {
      std::set<std::optional<int64_t>> ended;
      for (const ChangedVersion& version : changes.Of(of.relation).versions) {
        if (version.before.has_value())
          ended.insert(sides_.IdOnMain(NamingOf(of.relation, version.row()).id));
      }
      VARVE_ASSIGN_OR_RETURN(
          RowReader rows,
          RowReader::Open(sides_.main, sides_.main.relations().FindById(of.relation),
                          ScanOptions()));
      while (rows.valid()) {
        const Naming naming = NamingOf(of.relation, rows.Copy());
        if (!ended.contains(naming.id)) {
          VARVE_ASSIGN_OR_RETURN(NameKey key, NameKeyOf(sides_.main, naming, naming.schema));
          holders_.emplace(std::move(key), naming);
          filled_schemas_.insert(naming.schema);
        }
        VARVE_RETURN_IF_ERROR(rows.Next());
      }
    }
    return absl::OkStatus();
  }

  // Main's object that keeps the name; null: none.
  absl::StatusOr<const Naming*> HolderOf(const Naming& naming) const {
    const std::optional<int64_t> schema = sides_.IdOnMain(naming.schema);
    if (!schema.has_value()) return nullptr;
    VARVE_ASSIGN_OR_RETURN(const NameKey key, NameKeyOf(sides_.branch, naming, *schema));
    const auto found = holders_.find(key);
    return found == holders_.end() ? nullptr : &found->second;
  }

  // A name that the branch has given up again becomes NAME@BRANCH in the snapshots that have it.
  absl::StatusOr<bool> GiveWay(Naming* naming) const {
    if (naming->is_live || naming->relation == kSchema) return false;
    VARVE_ASSIGN_OR_RETURN(const Naming* const holder, HolderOf(*naming));
    if (holder == nullptr) return false;
    StrAppend(&naming->name, "@", sides_.ref->name);
    return true;
  }

  absl::Status CheckName(const Naming& naming) {
    VARVE_ASSIGN_OR_RETURN(const Naming* const holder, HolderOf(naming));
    if (holder != nullptr) {
      VARVE_ASSIGN_OR_RETURN(const std::string path, PathOfNaming(sides_.branch, naming));
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> then, LastNaming(sides_.fork, holder->id));
      objects_[naming.id].Refuse(then.has_value() && then->begin == holder->begin
                                     ? StrCat("an object that stays on main keeps the name ", path)
                                     : StrCat("main has taken the name ", path));
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_gone, HasMainDropped(sides_, naming.schema));
    if (is_gone) objects_[naming.id].Refuse("main has dropped its schema");
    return absl::OkStatus();
  }

  MergeStates& states_;
  const MergeSides& sides_;
  const Shifts& shifts_;
  ObjectChanges& objects_;
  // Of main's live objects whose names the merge does not end.
  bool has_names_ = false;
  std::map<NameKey, Naming> holders_;
  std::set<int64_t> filled_schemas_;
};

// Main's row of the same option, if it has the option's object.
absl::StatusOr<std::optional<VersionedRow>> OptionOnMain(const MergeSides& sides,
                                                         const ChangedRelation& options, Row row) {
  if (const std::optional<int64_t> scope = options.OwnerOf(row)) {
    const std::optional<int64_t> on_main = sides.IdOnMain(*scope);
    if (!on_main.has_value()) return std::nullopt;
    SetColumn(*options.schema, {"scope_id", Datum::Int64(*on_main)}, &row);
  }
  return LastVersionLike(sides.main, *options.schema, row);
}

std::optional<std::string> ValueOfOption(const ChangedRelation& options,
                                         const std::optional<VersionedRow>& row) {
  return row.has_value() ? std::optional(std::string(options.Text(row->values, "value")))
                         : std::nullopt;
}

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
    VARVE_ASSIGN_OR_RETURN(const bool is_gone, HasMainDropped(sides, *scope));
    if (is_gone) option.Refuse(StrCat("main has dropped its ", options.Text(row, "scope")));
  }
  VARVE_ASSIGN_OR_RETURN(const auto then, LastVersionLike(sides.fork, *options.schema, row));
  VARVE_ASSIGN_OR_RETURN(const auto now, OptionOnMain(sides, options, row));
  if (ValueOfOption(options, then) != ValueOfOption(options, now)) {
    option.main = {Act::kSet};
    option.Refuse("set on both sides");
  }
  return option;
}

}  // namespace

absl::Status FindConflicts(MergeStates* states, const Shifts& shifts, const RowTransaction& main,
                           BranchChanges* changes, ObjectChanges* objects) {
  ConflictFinder finder(states, &shifts, objects);
  VARVE_RETURN_IF_ERROR(finder.CompareObjects(*changes));
  VARVE_RETURN_IF_ERROR(finder.CompareNames(changes));
  for (ChangedRelation& relation : changes->relations) {
    VARVE_RETURN_IF_ERROR(finder.CompareRows(main, &relation));
  }
  return finder.FindDeletesOfErasedFiles(changes->Of(kDeleteFile));
}

absl::Status FindNameConflicts(MergeStates* states, const Shifts& shifts, BranchChanges* changes,
                               ObjectChanges* objects) {
  return ConflictFinder(states, &shifts, objects).CompareNames(changes);
}

absl::Status RefuseSharedTables(MergeStates* states, ObjectChanges* objects) {
  for (auto& [id, object] : *objects) {
    if (object.kind != "table" || !object.conflict.empty() || object.branch.empty()) continue;
    VARVE_ASSIGN_OR_RETURN(const bool may_have_changed, states->MayHaveChangedOnMain(id));
    if (!may_have_changed) continue;
    VARVE_ASSIGN_OR_RETURN(ObjectStates* const table, states->Of(id, object.branch));
    VARVE_ASSIGN_OR_RETURN(const bool on_main, table->rows_of_main.ChangesRows());
    if (!on_main) continue;
    VARVE_ASSIGN_OR_RETURN(const bool on_branch, table->rows_of_branch.ChangesRows());
    if (on_branch)
      object.Refuse(object.OnBothSides(
          "both have changed its rows; --strict=false keeps the changes of both"));
  }
  return absl::OkStatus();
}

absl::Status RemoveAgreedOptions(const MergeSides& sides, BranchChanges* changes) {
  ChangedRelation* const options = changes->Find(kMetadata);
  if (options == nullptr) return absl::OkStatus();
  std::vector<ChangedVersion> others;
  for (ChangedVersion& version : options->versions) {
    const Row& row = version.row();
    const int64_t scope = options->OwnerOf(row).value_or(-1);
    if (sides.published.contains(scope)) {  // it may be the parent's
      VARVE_ASSIGN_OR_RETURN(const auto owner,
                             LastNaming(sides.main, sides.IdOnMain(scope).value_or(-1)));
      if (!owner.has_value() || !owner->is_live) continue;
    }
    VARVE_ASSIGN_OR_RETURN(const auto ours, LastVersionLike(sides.branch, *options->schema, row));
    VARVE_ASSIGN_OR_RETURN(const auto theirs, OptionOnMain(sides, *options, row));
    if (!ours.has_value() || ValueOfOption(*options, ours) != ValueOfOption(*options, theirs)) {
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
