#include "refs/merge/equal_changes.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/name_index.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/definitions.h"
#include "refs/merge/left_out.h"
#include "refs/merge/object_definition.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

class EqualChangeFinder {
 public:
  EqualChangeFinder(MergeSides* sides, BranchChanges* changes, ObjectChanges* objects)
      : sides_(*sides), changes_(*changes), objects_(*objects) {}

  absl::Status Run() {
    VARVE_ASSIGN_OR_RETURN(names_of_main_, NameIndex::Load(sides_.main));
    VARVE_ASSIGN_OR_RETURN(names_of_branch_, NameIndex::Load(sides_.branch));
    VARVE_RETURN_IF_ERROR(CompareSchemas());
    for (const auto& [id, object] : objects_) {
      if (object.branch.empty()) continue;
      if (object.kind == "view" || object.kind == "macro") {
        VARVE_RETURN_IF_ERROR(AddToNamesakes(id, object));
        continue;
      }
      if (object.branch.contains(Act::kDrop)) VARVE_RETURN_IF_ERROR(CompareDrop(id));
    }
    for (const auto& [name, namesakes] : namesakes_) VARVE_RETURN_IF_ERROR(Compare(namesakes));
    for (const int64_t id : equal_) objects_.erase(id);
    for (const int64_t id : shared_schemas_) objects_.erase(id);
    VARVE_RETURN_IF_ERROR(LeaveOut(shared_schemas_, &changes_, OptionsOfObjects::kKept));
    return LeaveOut(equal_, &changes_);
  }

 private:
  // The views, or the macros, that have had one name on the branch.
  struct Namesakes {
    std::vector<int64_t> all;
    int64_t of_base = -1;
    ObjectDefinition base;
    ObjectDefinition branch;
    bool has_renamed = false;
  };

  absl::StatusOr<bool> IsLiveOnMain(int64_t object) const {
    VARVE_ASSIGN_OR_RETURN(const auto naming,
                           LastNaming(sides_.main, sides_.IdOnMain(object).value_or(-1)));
    return naming.has_value() && naming->is_live;
  }

  absl::Status CompareSchemas() {
    std::set<int64_t> schemas;
    for (const SchemaName& schema : names_of_branch_->Schemas()) schemas.insert(schema.id);
    for (const auto& [id, object] : objects_) {
      if (object.kind == "schema" &&
          (object.branch.contains(Act::kCreate) || sides_.published.contains(id)))
        schemas.insert(id);
    }
    for (const int64_t id : schemas) {
      VARVE_ASSIGN_OR_RETURN(const bool is_on_main, IsLiveOnMain(id));
      if (is_on_main) continue;
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(sides_.branch, id));
      VARVE_ASSIGN_OR_RETURN(const NamePath path, NamesOfNaming(sides_.branch, *naming));
      const std::optional<NamedObject> twin = names_of_main_->FindByPath(NameSpace::kSchema, path);
      const auto is_dropped_by_branch = [&](const auto& entry) {
        return entry.first != id && entry.second.kind == "schema" &&
               sides_.IdOnMain(entry.first) == twin->id;
      };
      if (!twin.has_value()) continue;
      const auto dropped = std::ranges::find_if(objects_, is_dropped_by_branch);
      if (dropped != objects_.end()) {
        VARVE_ASSIGN_OR_RETURN(const bool stays, MustRecreatedSchemaStay(twin->id, path));
        if (!stays) continue;
        if (!shared_schemas_.contains(dropped->first)) equal_.insert(dropped->first);
      }
      sides_.twins[id] = twin->id;
      if (objects_.contains(id) && objects_.at(id).branch.contains(Act::kCreate))
        shared_schemas_.insert(id);
      VARVE_RETURN_IF_ERROR(KeepDirectoriesOfTables(id, twin->id));
    }
    return absl::OkStatus();
  }

  // Whether the branch has made main's schema again as it was, and main has an object in it that
  // the branch has not dropped for good.
  absl::StatusOr<bool> MustRecreatedSchemaStay(int64_t on_main, const NamePath& path) const {
    const std::optional<NamedObject> again = names_of_branch_->FindByPath(NameSpace::kSchema, path);
    if (!again.has_value()) return false;
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition ours, ReadDefinition(sides_.branch, again->id));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition theirs, ReadDefinition(sides_.main, on_main));
    std::set<std::optional<int64_t>> dropped;
    for (const auto& [id, object] : objects_) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(sides_.branch, id));
      if (naming.has_value() && !naming->is_live) dropped.insert(sides_.IdOnMain(id));
    }
    return ours == theirs &&
           std::ranges::any_of(names_of_main_->ObjectsIn(on_main), [&](const NamedObject& object) {
             return !dropped.contains(object.id);
           });
  }

  // A schema whose name is not plain lies in a directory of its own on each side.
  absl::Status KeepDirectoriesOfTables(int64_t schema, int64_t twin) {
    VARVE_ASSIGN_OR_RETURN(const auto ours, LastVersion(sides_.branch, kSchema, schema));
    VARVE_ASSIGN_OR_RETURN(const auto theirs, LastVersion(sides_.main, kSchema, twin));
    const RelationSchema& schemas = *BuiltinRelationById(kSchema);
    ChangedRelation* const tables = changes_.Find(kTable);
    if (tables == nullptr ||
        (TextOf(schemas, ours->values, "path") == TextOf(schemas, theirs->values, "path") &&
         IsRelative(schemas, ours->values) == IsRelative(schemas, theirs->values))) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const TableDirectories lake,
                           TableDirectories::Load(sides_.branch.state()));
    for (ChangedVersion& version : tables->versions) {
      const Naming naming = NamingOf(kTable, version.row());
      if (version.before.has_value() || naming.schema != schema ||
          !lake.directories().contains(naming.id))
        continue;
      SetColumn(*tables->schema, {"path", Datum::Bytes(lake.directories().at(naming.id))},
                &*version.after);
      SetColumn(*tables->schema, {"path_is_relative", Datum::Bool(false)}, &*version.after);
    }
    return absl::OkStatus();
  }

  // To drop what the other side has replaced is no equal change.
  absl::Status CompareDrop(int64_t object) {
    VARVE_ASSIGN_OR_RETURN(const bool is_on_main, IsLiveOnMain(object));
    if (is_on_main) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition base,
                           ReadDefinition(sides_.BaseOf(object), object));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now, LastNaming(sides_.branch, object));
    if (!base.exists() || now->is_live) return absl::OkStatus();
    const std::optional<NamedObject> on_main = names_of_main_->FindByPath(base.space, base.path);
    const std::optional<NamedObject> on_branch =
        names_of_branch_->FindByPath(base.space, base.path);
    const bool has_main_replaced = on_main.has_value();
    if (has_main_replaced != on_branch.has_value()) {
      if (base.relation == kSchema) {
        objects_.at(object).Refuse(has_main_replaced
                                       ? "the branch has dropped it, and main has rebuilt it"
                                       : "main has dropped it, and the branch has rebuilt it");
      }
    } else if (!has_main_replaced || base.relation == kSchema ||
               sides_.IdOnMain(on_branch->id) == on_main->id) {
      equal_.insert(object);
    }
    return absl::OkStatus();
  }

  absl::Status AddToNamesakes(int64_t id, const BranchChange& object) {
    VARVE_ASSIGN_OR_RETURN(ObjectDefinition base, ReadDefinition(sides_.BaseOf(id), id));
    VARVE_ASSIGN_OR_RETURN(ObjectDefinition branch, ReadDefinition(sides_.branch, id));
    const std::string name = base.exists() ? PathText(base.path) : object.name;
    VARVE_ASSIGN_OR_RETURN(const NameSpace space,
                           SpaceOf(sides_.branch, {object.kind == "view" ? kView : kMacro, id}));
    Namesakes& namesakes = namesakes_[{space, AsciiStrToLower(name)}];
    namesakes.all.push_back(id);
    namesakes.has_renamed |= branch.exists() && !EqualsIgnoreCase(name, object.name);
    if (branch.exists()) namesakes.branch = std::move(branch);
    if (base.exists()) {
      namesakes.of_base = id;
      namesakes.base = std::move(base);
    }
    return absl::OkStatus();
  }

  // Main's view that was the last to have the name, if it has another one now.
  absl::StatusOr<std::optional<int64_t>> FindRenamedOnMain(const ObjectDefinition& view) const {
    if (view.relation != kView) return std::nullopt;
    const std::optional<NamedObject> schema = names_of_main_->FindByPath(
        NameSpace::kSchema, NamePathView(view.path).first(view.path.size() - 1));
    if (!schema.has_value()) return std::nullopt;
    std::pair<SnapshotId, int64_t> last(sides_.ref->shared + 1, -1);
    VARVE_RETURN_IF_ERROR(ForEachRow(sides_.main, kView, {"view_id", "schema_id", "view_name"},
                                     {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                       if (row.Int(1) == schema->id &&
                                           EqualsIgnoreCase(row.Text(2), view.path.back()))
                                         last = std::max(last, std::pair(row.end(), row.Int(0)));
                                     }));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition now, ReadDefinition(sides_.main, last.second));
    return now.exists() ? std::optional(last.second) : std::nullopt;
  }

  // Main may have renamed the view alike, or written it again as it was.
  absl::Status CompareRename(const Namesakes& view) {
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition same,
                           ReadDefinition(sides_.main, sides_.IdOnMain(view.of_base).value_or(-1)));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition namesake,
                           ReadNamesake(sides_.main, *names_of_main_, view.base));
    if (same == view.branch && !namesake.exists()) equal_.insert(view.of_base);
    ChangedRelation* const views = changes_.Find(kView);
    if (same.exists() || namesake != view.base || views == nullptr) return absl::OkStatus();
    const int64_t twin = names_of_main_->FindByPath(view.base.space, view.base.path)->id;
    sides_.twins[view.of_base] = twin;
    VARVE_ASSIGN_OR_RETURN(const auto on_main, LastVersion(sides_.main, kView, twin));
    const Datum& uuid = on_main->values[*views->schema->columns.Find("view_uuid")];
    for (ChangedVersion& version : views->versions) {  // grants go by the UUID
      if (!version.before.has_value() && views->OwnerOf(version.row()) == view.of_base)
        SetColumn(*views->schema, {"view_uuid", uuid}, &*version.after);
    }
    return absl::OkStatus();
  }

  absl::Status Compare(const Namesakes& namesakes) {
    const auto& [all, of_base, base, branch, has_renamed] = namesakes;
    const ObjectDefinition& named = base.exists() ? base : branch;
    if (has_renamed) return all.size() == 1 ? CompareRename(namesakes) : absl::OkStatus();
    if (!named.exists()) return absl::OkStatus();
    const std::optional<NamedObject> holder = names_of_main_->FindByPath(named.space, named.path);
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition main,
                           ReadNamesake(sides_.main, *names_of_main_, named));
    VARVE_ASSIGN_OR_RETURN(const bool stays, IsLiveOnMain(of_base));
    const bool keeps_name = stays && holder.has_value() && holder->id == sides_.IdOnMain(of_base);
    if (stays && (keeps_name ? main == base : branch != base)) return absl::OkStatus();
    if (!stays && base.exists() && !main.exists() && branch != base) {
      VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> renamed, FindRenamedOnMain(base));
      if (renamed.has_value()) {
        sides_.twins[of_base] = renamed;
        return absl::OkStatus();
      }
    }
    const bool is_rewritten_on_main = base.exists() && main == base;
    if ((branch == base || branch == main) && !(sides_.keeps_steps && is_rewritten_on_main)) {
      equal_.insert(all.begin(), all.end());
    } else if (is_rewritten_on_main) {
      sides_.twins[of_base] = holder->id;
    }
    return absl::OkStatus();
  }

  MergeSides& sides_;
  BranchChanges& changes_;
  ObjectChanges& objects_;
  std::shared_ptr<const NameIndex> names_of_main_;
  std::shared_ptr<const NameIndex> names_of_branch_;
  std::map<std::pair<NameSpace, std::string>, Namesakes> namesakes_;
  std::set<int64_t> equal_;
  std::set<int64_t> shared_schemas_;
};

}  // namespace

absl::Status RemoveEqualChanges(MergeSides* sides, BranchChanges* changes, ObjectChanges* objects) {
  const auto is_defining = [](const auto& entry) {
    const BranchChange& object = entry.second;
    return object.kind != "table" || std::ranges::any_of(object.branch, [](Act act) {
             return act == Act::kCreate || act == Act::kRestore || act == Act::kRename ||
                    act == Act::kDrop;
           });
  };
  // What is left out stays on main, as if that had made it again.
  if ((!sides->has_diverged() && !changes->discards_files) ||
      (sides->published.empty() && std::ranges::none_of(*objects, is_defining))) {
    return absl::OkStatus();
  }
  return EqualChangeFinder(sides, changes, objects).Run();
}

}  // namespace varve
