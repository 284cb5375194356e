// Definitions that a stale ALTER has left at odds with the rows, and types that no client knows.
#include <string>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "lake/heal/healing.h"
#include "lake/verify/inlined_layout.h"

namespace varve {
namespace {

struct RegisteredInlinedTable {
  FaultyRow entry;
  int64_t schema_version = 0;
  RelationRef relation;
  bool has_rows = false;
};

// Then rows were compared with the wrong definitions. What is left after the columns are repaired
// is for the next run.
bool HasAmbiguousColumns(const Healing& healing) {
  const RelationRef columns = healing.Find(kColumn);
  return healing.faults().Has(Rule::kOverlappingIntervals, *columns) ||
         healing.faults().Has(Rule::kNameRepeated, *columns);
}

// Those that exist, oldest first.
absl::StatusOr<std::vector<RegisteredInlinedTable>> InlinedTablesOf(const Healing& healing,
                                                                    int64_t table) {
  std::vector<RegisteredInlinedTable> found;
  const RelationRef registry = healing.Find(kInlinedDataTables);
  VARVE_RETURN_IF_ERROR(healing.ForEachOf(
      registry, {Datum::Int64(table)}, {"schema_version", "table_name"}, [&](const RowReader& row) {
        const RelationRef relation = healing.directory().FindByName(row.Text(1));
        if (relation == nullptr) return absl::OkStatus();
        found.push_back({FaultyRow::Of(registry, row), row.Int(0), relation});
        return healing.ForEach(relation, {},
                               [&](const RowReader&) { found.back().has_rows = true; });
      }));
  return found;
}

absl::Status DropInlinedTable(Healing* healing, Rule rule, const RegisteredInlinedTable& inlined,
                              const std::string& why) {
  VARVE_RETURN_IF_ERROR(healing->Remove(rule, inlined.entry, why));
  return healing->Drop(rule, inlined.relation, why);
}

// Clients insert into the newest inlined table that is left, and create one if there is none.
absl::StatusOr<bool> LeavesRightTableForInserts(const Healing& healing, int64_t table,
                                                const std::vector<RegisteredInlinedTable>& inlined,
                                                size_t dropped) {
  if (dropped == 0 || dropped + 1 < inlined.size()) return true;
  VARVE_ASSIGN_OR_RETURN(const LayoutDifference difference,
                         CompareInlinedLayout(healing.base(), table, healing.last_snapshot(),
                                              *inlined[dropped - 1].relation));
  return difference.empty();
}

absl::Status SettleLayoutsOf(Healing* healing, int64_t table) {
  constexpr Rule kRule = Rule::kInlinedColumnsDiffer;
  VARVE_ASSIGN_OR_RETURN(const auto inlined, InlinedTablesOf(*healing, table));
  for (size_t i = 0; i < inlined.size(); ++i) {
    const RegisteredInlinedTable& wrong = inlined[i];
    if (!healing->faults().Has(kRule, *wrong.entry.relation, wrong.entry.handle)) continue;
    VARVE_ASSIGN_OR_RETURN(const bool can_go,
                           LeavesRightTableForInserts(*healing, table, inlined, i));
    if (!can_go) continue;
    if (!wrong.has_rows) {
      VARVE_RETURN_IF_ERROR(
          DropInlinedTable(healing, kRule, wrong, "it has the wrong columns, and no rows"));
    } else if (healing->Ask(
                   {.name = StrCat("inlined:", table, ".", wrong.schema_version),
                    .rule = kRule,
                    .what = StrCat(wrong.relation->name,
                                   " has the wrong columns, and rows; flush or copy them first"),
                    .choices = {{"give-up", "drops it; clients read the table without them"}}})) {
      VARVE_RETURN_IF_ERROR(
          DropInlinedTable(healing, kRule, wrong, "its rows are discarded, as chosen"));
    }
  }
  return absl::OkStatus();
}

// Whether the table had been dropped before snapshot `begin`, and has had no column since.
absl::StatusOr<bool> IsRenameAfterDrop(const Healing& healing, int64_t table, SnapshotId begin) {
  bool had_columns = false;
  bool has_columns = false;
  VARVE_RETURN_IF_ERROR(healing.ForEachOf(
      healing.Find(kColumn), {Datum::Int64(table)}, {},
      [&](const RowReader& row) { (row.end() < begin ? had_columns : has_columns) = true; }));
  bool was_there = false;
  VARVE_RETURN_IF_ERROR(healing.ForEachOf(
      healing.Find(kTable), {Datum::Int64(table)}, {},
      [&](const RowReader& row) { was_there |= row.begin() < begin && row.end() >= begin; }));
  return had_columns && !has_columns && !was_there;
}

// The rename has also made a schema version with an inlined table.
absl::Status UndoRename(Healing* healing, int64_t table, const FaultyRow& version) {
  constexpr Rule kRule = Rule::kTableWithoutColumns;
  const std::string why = "a rename created it after the table was dropped";
  VARVE_RETURN_IF_ERROR(healing->Remove(kRule, version, why));
  VARVE_ASSIGN_OR_RETURN(const auto inlined, InlinedTablesOf(*healing, table));
  const RelationRef versions = healing->Find(kSchemaVersions);
  return healing->ForEach(versions, {"table_id", "schema_version"},
                          [&](const RowReader& row) -> absl::Status {
                            if (row.IntOrNull(0) != table || row.begin() != version.begin)
                              return absl::OkStatus();
                            for (const RegisteredInlinedTable& made : inlined) {
                              if (made.schema_version == row.Int(1) && !made.has_rows) {
                                VARVE_RETURN_IF_ERROR(DropInlinedTable(healing, kRule, made, why));
                              }
                            }
                            return absl::OkStatus();
                          });
}

absl::Status SettleType(Healing* healing, const FaultyRow& column, const RowReader& row) {
  const std::string name = StrCat("type:", row.Int(0), ".", row.Int(1), ".", row.begin());
  const auto answer =
      healing->Ask({.name = name,
                    .rule = Rule::kUnknownType,
                    .what = StrCat("column ", ShownName(row.Text(2)), " of table ", row.Int(0),
                                   " has the unknown type ", ShownName(row.Text(3))),
                    .choices = {{"TYPE", "sets this DuckLake type, such as int64 or varchar"}}});
  if (!answer.has_value()) return absl::OkStatus();
  const std::string type = TypeToStore(*answer);
  if (!IsClientColumnType(type)) {
    return absl::InvalidArgumentError(
        StrCat("'", *answer, "' is not a valid answer to ", name, ": DuckLake has no such type"));
  }
  return healing->Change(Rule::kUnknownType, column, {{"column_type", Datum::Bytes(type)}},
                         "it was chosen");
}

absl::Status SettleNulls(Healing* healing, const FaultyRow& column, const RowReader& row) {
  const auto answer = healing->Ask(
      {.name = StrCat("nulls:", row.Int(0), ".", row.Int(1)),
       .rule = Rule::kNullInNotNullColumn,
       .what = StrCat("NOT NULL column ", ShownName(row.Text(2)), " of table ", row.Int(0),
                      " has NULLs; to keep the constraint, update or delete those rows"),
       .choices = {{"allow", "drops the constraint"}}});
  return answer.has_value()
             ? healing->Change(Rule::kNullInNotNullColumn, column,
                               {{"nulls_allowed", Datum::Bool(true)}}, "it was chosen")
             : absl::OkStatus();
}

}  // namespace

absl::Status UndoRenamesOfDroppedTables(Healing* healing) {
  const RelationRef tables = healing->Find(kTable);
  if (!healing->faults().Has(Rule::kTableWithoutColumns)) return absl::OkStatus();
  return healing->ForEach(tables, {"table_id"}, [&](const RowReader& row) -> absl::Status {
    if (!healing->faults().Has(Rule::kTableWithoutColumns, *tables, row.handle())) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_stale,
                           IsRenameAfterDrop(*healing, row.Int(0), row.begin()));
    return is_stale ? UndoRename(healing, row.Int(0), FaultyRow::Of(tables, row))
                    : absl::OkStatus();
  });
}

absl::Status SettleInlinedLayouts(Healing* healing) {
  const RelationRef registry = healing->Find(kInlinedDataTables);
  if (!healing->faults().Has(Rule::kInlinedColumnsDiffer) || HasAmbiguousColumns(*healing)) {
    return absl::OkStatus();
  }
  std::vector<int64_t> tables;
  VARVE_RETURN_IF_ERROR(healing->ForEach(registry, {"table_id"}, [&](const RowReader& row) {
    if (healing->faults().Has(Rule::kInlinedColumnsDiffer, *registry, row.handle()) &&
        (tables.empty() || tables.back() != row.Int(0))) {
      tables.push_back(row.Int(0));
    }
  }));
  for (const int64_t table : tables) VARVE_RETURN_IF_ERROR(SettleLayoutsOf(healing, table));
  return absl::OkStatus();
}

absl::Status SettleColumns(Healing* healing) {
  const RelationRef columns = healing->Find(kColumn);
  const Faults& faults = healing->faults();
  if (!faults.Has(Rule::kUnknownType) && !faults.Has(Rule::kNullInNotNullColumn)) {
    return absl::OkStatus();
  }
  return healing->ForEach(columns, {"table_id", "column_id", "column_name", "column_type"},
                          [&](const RowReader& row) -> absl::Status {
                            const FaultyRow column = FaultyRow::Of(columns, row);
                            if (faults.Has(Rule::kUnknownType, *columns, row.handle()) &&
                                !IsClientColumnType(row.Text(3))) {
                              VARVE_RETURN_IF_ERROR(SettleType(healing, column, row));
                            }
                            const bool has_nulls =
                                IsCurrent(row.end()) && !HasAmbiguousColumns(*healing) &&
                                faults.Has(Rule::kNullInNotNullColumn, *columns, row.handle());
                            return has_nulls ? SettleNulls(healing, column, row) : absl::OkStatus();
                          });
}

}  // namespace varve
