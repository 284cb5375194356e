// Rows that hang on an object: tags, partitionings, sort orders, mappings, implementations of
// macros.
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/verify/checks.h"
#include "lake/verify/object_lifetimes.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// A row without begin and end whose parent is gone is shown at no snapshot. Older clients left some
// behind when they expired snapshots: a note.
template <typename Exists>
absl::Status CheckOrphans(VerifyRun* run, RelationId relation, std::string_view parent_column,
                          std::string_view parent_kind, const Exists& exists) {
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, relation, {parent_column}));
  while (rows.valid()) {
    if (const std::optional<int64_t> id = rows.IntOrNull(0); id.has_value() && !exists(*id)) {
      run->Report(Rule::kOrphan, rows.relation().name, rows.Key(),
                  StrCat(parent_kind, " ", *id, " does not exist"));
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

absl::Status CheckTags(VerifyRun* run, const ObjectLifetimes& tables) {
  ObjectLifetimes tagged = tables;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kView, "view_id", &tagged));
  tagged.Normalize();
  // Dropping a table or view ends its tags; dropping a schema or macro does not.
  ObjectLifetimes others;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kSchema, "schema_id", &others));
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kMacro, "macro_id", &others));
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, kTag, {"object_id"}));
  while (rows.valid()) {
    const std::optional<int64_t> id = rows.IntOrNull(0);
    if (id.has_value() && (tagged.Contains(*id) || !others.Contains(*id))) {
      CheckInsideParent(run, rows, "object", id, tagged);
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

// Tags of columns of views end with the view, and are written again when it gets another name.
absl::Status CheckViewColumnTags(VerifyRun* run) {
  ObjectLifetimes views;
  absl::flat_hash_map<int64_t, std::vector<SnapshotId>> renames;
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, kView, {"view_id", "view_name"}));
  std::optional<int64_t> previous;
  std::string name;
  while (rows.valid()) {
    const std::optional<int64_t> id = rows.IntOrNull(0);
    if (id.has_value()) {
      views.Add(*id, LifetimeOf(rows));
      if (previous == id && rows.TextOrNull(1) != name) {
        renames[*id].push_back(rows.begin());
      }
    }
    previous = id;
    name = rows.TextOrNull(1).value_or("");
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  views.Normalize();
  VARVE_ASSIGN_OR_RETURN(RowReader tags, OpenBuiltin(*run, kViewColumnTag, {"view_id"}));
  while (tags.valid()) {
    const std::optional<int64_t> view = tags.IntOrNull(0);
    CheckInsideParent(run, tags, "view", view, views);
    if (const auto of_view = renames.find(view.value_or(-1)); of_view != renames.end()) {
      for (const SnapshotId rename : of_view->second) {
        if (tags.begin() < rename && rename < tags.end()) {
          run->Report(Rule::kViewTagKept, tags.relation().name, tags.Key(),
                      StrCat("view ", *view, " was renamed at snapshot ", rename,
                             ", the tag was not written again"));
        }
      }
    }
    VARVE_RETURN_IF_ERROR(tags.Next());
  }
  return absl::OkStatus();
}

absl::Status CheckOwnedByTables(VerifyRun* run, RelationId relation,
                                const ObjectLifetimes& tables) {
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, relation, {"table_id"}));
  while (rows.valid()) {
    CheckInsideParent(run, rows, "table", rows.IntOrNull(0), tables);
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

absl::Status CheckMacroParts(VerifyRun* run) {
  ObjectLifetimes macros;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kMacro, "macro_id", &macros));
  VARVE_RETURN_IF_ERROR(CheckOrphans(run, kMacroImpl, "macro_id", "macro",
                                     [&](int64_t id) { return macros.Contains(id); }));
  absl::flat_hash_set<std::pair<int64_t, int64_t>> implementations;
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, kMacroImpl, {"macro_id", "impl_id"}));
  while (rows.valid()) {
    implementations.emplace(rows.IntOrNull(0).value_or(-1), rows.IntOrNull(1).value_or(-1));
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  VARVE_ASSIGN_OR_RETURN(RowReader parameters,
                         OpenBuiltin(*run, kMacroParameters, {"macro_id", "impl_id"}));
  while (parameters.valid()) {
    const std::optional<int64_t> macro = parameters.IntOrNull(0);
    const std::optional<int64_t> implementation = parameters.IntOrNull(1);
    if (macro.has_value() && implementation.has_value() &&
        !implementations.contains({*macro, *implementation})) {
      run->Report(
          Rule::kOrphan, parameters.relation().name, parameters.Key(),
          StrCat("implementation ", *implementation, " of macro ", *macro, " does not exist"));
    }
    VARVE_RETURN_IF_ERROR(parameters.Next());
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckDependents(VerifyRun* run) {
  ObjectLifetimes tables;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kTable, "table_id", &tables));
  tables.Normalize();
  VARVE_RETURN_IF_ERROR(CheckTags(run, tables));
  for (const Ownership& part : VersionedPartsOf(kTable)) {
    if (part.is_keyed_by_owner) continue;  // those are checked table by table
    VARVE_RETURN_IF_ERROR(CheckOwnedByTables(run, part.relation, tables));
  }
  VARVE_RETURN_IF_ERROR(CheckViewColumnTags(run));
  VARVE_RETURN_IF_ERROR(CheckLayouts(run));
  VARVE_RETURN_IF_ERROR(CheckMacroParts(run));

  ObjectLifetimes partitionings;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kPartitionInfo, "partition_id", &partitionings));
  VARVE_RETURN_IF_ERROR(CheckOrphans(run, kPartitionColumn, "partition_id", "partitioning",
                                     [&](int64_t id) { return partitionings.Contains(id); }));
  ObjectLifetimes sort_orders;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kSortInfo, "sort_id", &sort_orders));
  VARVE_RETURN_IF_ERROR(CheckOrphans(run, kSortExpression, "sort_id", "sort order",
                                     [&](int64_t id) { return sort_orders.Contains(id); }));
  ObjectLifetimes mappings;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kColumnMapping, "mapping_id", &mappings));
  VARVE_RETURN_IF_ERROR(CheckOrphans(run, kColumnMapping, "table_id", "table",
                                     [&](int64_t id) { return tables.Contains(id); }));
  return CheckOrphans(run, kNameMapping, "mapping_id", "mapping",
                      [&](int64_t id) { return mappings.Contains(id); });
}

}  // namespace varve
