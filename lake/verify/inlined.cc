// Inlined rows and deletes: the dynamic relations a table's rows lie in before they become files.
#include <algorithm>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/verify/checks.h"
#include "lake/verify/object_lifetimes.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// Reads which inlined tables are registered, by lower-cased name.
absl::StatusOr<absl::flat_hash_set<std::string>> CheckRegistry(VerifyRun* run,
                                                               const ObjectLifetimes& tables) {
  absl::flat_hash_set<std::string> names;
  VARVE_ASSIGN_OR_RETURN(RowReader rows,
                         OpenBuiltin(*run, kInlinedDataTables, {"table_id", "table_name"}));
  while (rows.valid()) {
    if (rows.IntOrNull(0).has_value() && !tables.Contains(*rows.IntOrNull(0))) {
      run->Report(Rule::kOrphan, rows.relation().name, rows.Key(),
                  StrCat("table ", *rows.IntOrNull(0), " does not exist"));
    }
    if (const std::optional<std::string_view> name = rows.TextOrNull(1); name.has_value()) {
      names.insert(AsciiStrToLower(*name));
      if (run->view().relations().FindByName(*name) == nullptr) {
        run->Report(Rule::kInlinedTableMissing, rows.relation().name, rows.Key(),
                    StrCat("the catalog has no relation ", *name));
      }
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return names;
}

// Row ids are reserved from next_row_id, whether rows go to files or stay inlined. The highest one
// stands for all of the relation.
absl::Status CheckRowIds(VerifyRun* run, const RelationRef& relation, int64_t table, bool is_live) {
  VARVE_ASSIGN_OR_RETURN(
      RowReader rows,
      OpenVersions(*run, relation, {relation->columns.column(relation->handle[0]).name}));
  if (!rows.valid()) {
    return absl::OkStatus();
  }
  const RelationRef stats = run->view().relations().FindById(kTableStats);
  const Datum key[] = {Datum::Int64(table)};
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, run->view().Get(*stats, key));
  if (!row.has_value()) {
    if (!is_live) return absl::OkStatus();  // an undrop counts the table again
    run->Report(Rule::kTableStatsMissing, stats->name, StrCat("table_id=", table),
                StrCat(relation->name,
                       " has rows, but the table has no statistics; row ids would be reused"));
    return absl::OkStatus();
  }
  const Datum& next = row->values[*stats->columns.Find("next_row_id")];
  std::optional<int64_t> highest;
  std::string highest_key;
  while (rows.valid()) {
    highest = rows.IntOrNull(0);
    if (!next.is_null() && highest.has_value() && *highest >= next.int64_value()) {
      highest_key = rows.Key();
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  if (!highest_key.empty()) {
    run->Report(Rule::kRowIdBeyondNext, relation->name, highest_key,
                StrCat("row id ", *highest, " is not below next_row_id of the table, ",
                       next.int64_value(), "; it will be reused"));
  }
  return absl::OkStatus();
}

// DuckDB unlists an empty one before it drops it. Rows that a snapshot should show are lost.
absl::Status ReportUnregistered(VerifyRun* run, const RelationRef& relation,
                                const std::vector<Lifetime>& table) {
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenVersions(*run, relation, {}));
  const auto shows_row = [&](Lifetime of_table) {
    return run->axis()
        .FirstIn({std::max(rows.begin(), of_table.begin), std::min(rows.end(), of_table.end)})
        .has_value();
  };
  while (rows.valid() && std::ranges::none_of(table, shows_row)) VARVE_RETURN_IF_ERROR(rows.Next());
  run->ReportAs(rows.valid() ? Severity::kError : Severity::kNote, Rule::kInlinedTableUnregistered,
                relation->name, "",
                "ducklake_inlined_data_tables does not list it; no client reads its rows");
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckInlined(VerifyRun* run) {
  ObjectLifetimes tables;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kTable, "table_id", &tables));
  tables.Normalize();
  VARVE_ASSIGN_OR_RETURN(const absl::flat_hash_set<std::string> registered,
                         CheckRegistry(run, tables));
  for (const RelationRef& relation : run->view().relations().relations()) {
    if (!relation->dynamic || run->IsDamaged(relation->id)) {
      continue;
    }
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value()) {
      continue;
    }
    if (!tables.Contains(name->table_id)) {
      // Older clients left them when they expired the table.
      run->Report(Rule::kOrphan, relation->name, "",
                  StrCat("table ", name->table_id, " does not exist"));
    } else if (!name->has_deletes()) {
      if (!registered.contains(AsciiStrToLower(relation->name))) {
        VARVE_RETURN_IF_ERROR(ReportUnregistered(run, relation, tables.Of(name->table_id)));
      }
      VARVE_RETURN_IF_ERROR(
          CheckRowIds(run, relation, name->table_id, tables.IsLive(name->table_id)));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
