#include "refs/merge/object_changes.h"

#include <set>
#include <utility>

#include "base/name_path.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/access/object_rights.h"
#include "lake/access/row_delta.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// Which kinds of an object's rows the branch has written.
struct WrittenParts {
  bool definition = false;
  bool contents = false;
};

std::map<int64_t, WrittenParts> FindWrittenParts(const BranchChanges& changes) {
  std::map<int64_t, WrittenParts> objects;
  for (const ChangedRelation& relation : changes.relations) {
    if (relation.schema->id == kMetadata) continue;
    for (const ChangedVersion& version : relation.versions) {
      const std::optional<int64_t> owner = relation.OwnerOf(version.row());
      if (!owner.has_value()) continue;
      WrittenParts& parts = objects[*owner];
      if (!version.after.has_value()) continue;
      parts.definition |= IsPartOfDefinition(*relation.schema);
      parts.contents |= HoldsTableContents(*relation.schema);
    }
  }
  return objects;
}

absl::StatusOr<std::map<int64_t, Acts>> ListedActs(const BranchChanges& changes) {
  std::map<int64_t, Acts> all;
  const ChangedRelation& listed = changes.Of(kSnapshotChanges);
  for (const ChangedVersion& version : listed.versions) {
    VARVE_ASSIGN_OR_RETURN(const Footprint snapshot,
                           Footprint::FromChangesMade(listed.Text(version.row(), "changes_made")));
    for (auto& [object, acts] : ActsOf(snapshot)) all[object].merge(acts);
  }
  return all;
}

// Adds what changes_made does not say by id, or what a client has left out of it.
void AddActsOfRows(const std::optional<Naming>& at_fork, const Naming& now, WrittenParts parts,
                   Acts* acts) {
  if (!at_fork.has_value()) {
    acts->insert(Act::kCreate);
  } else if (now.begin != at_fork->begin) {
    acts->insert(at_fork->is_live ? Act::kRename : Act::kRestore);
  } else if (parts.definition && now.is_live) {
    acts->insert(Act::kAlter);
  }
  if (!now.is_live && (!acts->empty() || at_fork.value_or(now).is_live)) acts->insert(Act::kDrop);
  if (acts->empty() && parts.contents) acts->insert(Act::kRepair);
}

}  // namespace

std::string BranchChange::OnBothSides(std::string_view reason) const {
  return StrCat("changed on both sides (branch: ", ActsText(branch),
                main.empty() ? "" : "; main: ", ActsText(main), ")", reason.empty() ? "" : ": ",
                reason);
}

void BranchChange::Refuse(std::string reason) {
  if (conflict.empty()) conflict = std::move(reason);
}

void BranchChange::MergeByRows(std::string reason) {
  if (by_rows.empty()) by_rows = std::move(reason);
}

std::string ActsText(const Acts& acts) {
  std::string text;
  for (const Act act : acts) StrAppend(&text, text.empty() ? "" : ", ", NameOf(act));
  return text;
}

absl::StatusOr<ObjectChanges> ReadObjectChanges(const MergeSides& sides,
                                                const BranchChanges& changes) {
  VARVE_ASSIGN_OR_RETURN(auto listed, ListedActs(changes));
  ObjectChanges objects;
  for (const auto& [id, parts] : FindWrittenParts(changes)) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> at_fork, LastNaming(sides.BaseOf(id), id));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now, LastNaming(sides.branch, id));
    BranchChange& object = objects[id] = {.name = StrCat("table ", id), .kind = "table"};
    if (!now.has_value()) continue;  // it was dropped before the fork, and has expired
    object.kind = BuiltinRelationById(now->relation)->short_name();
    VARVE_ASSIGN_OR_RETURN(object.name, PathOfNaming(sides.branch, *now));
    object.branch = std::move(listed[id]);
    AddActsOfRows(at_fork, *now, parts, &object.branch);
  }
  return objects;
}

Naming NamingOf(RelationId relation, const Row& row) {
  const ObjectColumns& of = ObjectColumnsOf(relation);
  const ChangedRelation columns{.schema = BuiltinRelationById(relation)};
  return {.relation = relation,
          .id = columns.Int(row, of.id).value_or(-1),
          .schema = columns.Int(row, of.schema).value_or(-1),
          .name = std::string(columns.Text(row, of.name)),
          .uuid = of.uuid.empty() ? "" : UuidKey(row[*columns.schema->columns.Find(of.uuid)]),
          .begin = static_cast<SnapshotId>(columns.Int(row, "begin_snapshot").value_or(0)),
          .is_live = !columns.Int(row, "end_snapshot").has_value()};
}

absl::StatusOr<std::optional<Naming>> LastNaming(const ReadView& view, int64_t object) {
  for (const ObjectColumns& of : ObjectRelations()) {
    VARVE_ASSIGN_OR_RETURN(const auto version, LastVersion(view, of.relation, object));
    if (!version.has_value()) continue;
    Naming naming = NamingOf(of.relation, version->values);
    naming.is_live = version->end > view.snapshot();
    return naming;
  }
  return std::nullopt;
}

absl::StatusOr<NamePath> NamesOfNaming(const ReadView& view, const Naming& naming) {
  NamePath path = {naming.name};
  std::set<int64_t> seen;  // a damaged lake may have a schema within itself
  for (int64_t schema = naming.schema; schema >= 0 && seen.insert(schema).second;) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> outer, LastNaming(view, schema));
    if (!outer.has_value()) break;
    path.insert(path.begin(), outer->name);
    schema = outer->schema;
  }
  return path;
}

absl::StatusOr<std::string> KeyOfObject(const ReadView& view, int64_t object) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(view, object));
  if (!naming.has_value()) return "";
  return naming->uuid.empty() ? PathOfNaming(view, *naming) : naming->uuid;
}

absl::StatusOr<std::string> PathOfNaming(const ReadView& view, const Naming& naming) {
  VARVE_ASSIGN_OR_RETURN(const NamePath path, NamesOfNaming(view, naming));
  return PathText(path);
}

}  // namespace varve
