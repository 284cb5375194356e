// Statistics of tables and files: clients take row ids from them, and prune by them.
#include <algorithm>
#include <optional>

#include "base/strings.h"
#include "lake/guard/invariant_parts.h"

namespace varve {
namespace {

struct StatsColumns {
  size_t file = BuiltinColumn(kFileColumnStats, "data_file_id");
  size_t table = BuiltinColumn(kFileColumnStats, "table_id");
  size_t column = BuiltinColumn(kFileColumnStats, "column_id");
  size_t value_count = BuiltinColumn(kFileColumnStats, "value_count");
  size_t null_count = BuiltinColumn(kFileColumnStats, "null_count");
  size_t file_min = BuiltinColumn(kFileColumnStats, "min_value");
  size_t table_min = BuiltinColumn(kTableColumnStats, "min_value");
  size_t contains_null = BuiltinColumn(kTableColumnStats, "contains_null");
};

const StatsColumns& ColumnsOfStats() {
  static const StatsColumns columns;
  return columns;
}

const ColumnFacts* FindColumnFacts(LakeSide* lake, int64_t table, int64_t column) {
  const auto& columns = lake->Columns(table);
  const auto found = columns.find(column);
  return found == columns.end() ? nullptr : &found->second;
}

void InspectBoundPair(LakeSide* lake, const VisitedRow& row, const ColumnFacts& column,
                      const BoundTexts& bounds) {
  if (const std::optional<Rule> broken = column.reader.BrokenRule(bounds)) {
    lake->Report(*broken,
                 StrCat("the bounds in ", RowLabel(row),
                        broken == Rule::kBoundsReversed ? " are reversed"
                                                        : " are not values of the column's type"));
  }
}

// Statistics without a file or a column are never read.
void InspectFileStats(LakeSide* lake, const VisitedRow& stats, bool with_table_bounds) {
  const StatsColumns& at = ColumnsOfStats();
  const int64_t table = stats.Int(at.table);
  const ColumnFacts* const column = FindColumnFacts(lake, table, stats.Int(at.column));
  const std::optional<GuardedFile> file = lake->File(table, stats.Int(at.file));
  if (column == nullptr || !file.has_value()) return;
  const BoundTexts bounds = BoundsAt(stats, at.file_min);
  const int64_t nulls = stats.Int(at.null_count);
  if (!column->is_field && file->record_count >= 0 &&
      std::max(stats.Int(at.value_count), nulls) > file->record_count) {
    lake->Report(Rule::kStatsCountAboveRecords,
                 StrCat(RowLabel(stats), " counts more values than the file has rows"));
  }
  if (column->has_range && (nulls <= 0 || !column->rules_out_nulls) &&
      column->reader.LieSoundlyWithin(bounds, column->range)) {
    return;
  }
  InspectBoundPair(lake, stats, *column, bounds);
  if (with_table_bounds && file->is_live && ExceedsTableBounds(*column, bounds, nulls > 0)) {
    lake->Report(Rule::kTableBoundsTooNarrow,
                 StrCat(RowLabel(stats), " lies outside ducklake_table_column_stats"));
  }
}

void RequireFileStats(InvariantCheck* check, const VisitedRow& stats, bool with_table_bounds) {
  check->Require(stats, [&](LakeSide* lake, const VisitedRow& row) {
    InspectFileStats(lake, row, with_table_bounds);
  });
}

// Clients replace unknown bounds by those of the rows they insert. If that were refused, the table
// would take no more rows.
bool NarrowsBounds(InvariantCheck* check, const ChangedRow& change, const ColumnFacts& column) {
  const StatsColumns& at = ColumnsOfStats();
  const BoundTexts now = BoundsAt(*change.after, at.table_min);
  const BoundTexts old = change.before ? BoundsAt(*change.before, at.table_min) : BoundTexts();
  const Datum had_nulls = change.before ? change.before->Value(at.contains_null) : Datum();
  if (column.reader.LieOutside(old, now) ||
      (column.rules_out_nulls && had_nulls == Datum::Bool(true))) {
    return true;
  }
  return !check->commit().adds_snapshot() && ((now.min && !old.min) || (now.max && !old.max) ||
                                              (column.rules_out_nulls && had_nulls.is_null()));
}

}  // namespace

bool ExceedsTableBounds(const ColumnFacts& column, const BoundTexts& bounds, bool has_nulls) {
  return column.is_live &&
         ((has_nulls && column.rules_out_nulls) ||
          column.reader.LieOutside(bounds, {.min = column.min, .max = column.max}));
}

void InspectTableBounds(LakeSide* lake, const VisitedRow& stats) {
  if (const ColumnFacts* const column = FindColumnFacts(lake, stats.Key(0), stats.Key(1))) {
    InspectBoundPair(lake, stats, *column, BoundsAt(stats, ColumnsOfStats().table_min));
  }
}

void InspectRowIds(LakeSide* lake, const VisitedRow& row, int64_t table, int64_t end) {
  const std::optional<int64_t> next = lake->NextRowId(table);
  const std::vector<Lifetime>& lifetimes = lake->TableLifetimes(table);
  if (!next.has_value() && !lifetimes.empty() && IsCurrent(lifetimes.back().end)) {
    lake->Report(Rule::kTableStatsMissing,
                 StrCat("table ", table, " has rows, but none in ducklake_table_stats"),
                 kTableStats);
  } else if (next.value_or(-1) >= 0 && end > *next) {
    lake->Report(Rule::kRowIdBeyondNext,
                 StrCat("row ids of ", RowLabel(row), " are not below next_row_id of the table"));
  }
}

void OnTableStats(InvariantCheck* check, const ChangedRow& change) {
  const int64_t table = change.row().Key(0);
  LakeSide& after = check->after();
  if (change.before == nullptr || after.NextRowId(table) >= change.before->Int("next_row_id"))
    return;
  after.ForEach(kDataFile, {table},
                [&](const VisitedRow& file) { check->Require(file, InspectRowIdsOfFile); });
  RequireOfInlinedRows(check, table, [&](LakeSide* lake, const VisitedRow& row) {
    InspectInlinedRowId(lake, table, row);
  });
}

void OnTableColumnStats(InvariantCheck* check, const ChangedRow& change) {
  if (change.after == nullptr) return;
  check->Require(*change.after, InspectTableBounds);
  const int64_t table = change.after->Key(0);
  const int64_t id = change.after->Key(1);
  const ColumnFacts* const column = FindColumnFacts(&check->after(), table, id);
  if (column == nullptr || !column->is_live || !NarrowsBounds(check, change, *column)) return;
  check->after().ForEach(kFileColumnStats, {table, id}, [&](const VisitedRow& stats) {
    const StatsColumns& at = ColumnsOfStats();
    if (ExceedsTableBounds(*column, BoundsAt(stats, at.file_min), stats.Int(at.null_count) > 0)) {
      RequireFileStats(check, stats, /*with_table_bounds=*/true);
    }
  });
  if (check->IsFirstVisit(kTableColumnStats, table)) {
    RequireOfInlinedRows(check, table, [&](LakeSide* lake, const VisitedRow& row) {
      InspectInlinedBounds(lake, table, row);
    });
  }
}

void OnFileStats(InvariantCheck* check, const ChangedRow& change) {
  const VisitedRow& stats = change.row();
  RequireFileStats(check, stats, !check->MovesRowsOf(stats.Int(ColumnsOfStats().table)));
}

void RequireStatsOfFile(InvariantCheck* check, const VisitedRow& file) {
  const int64_t table = file.Key(0);
  for (const auto& [id, column] : check->after().Columns(table)) {
    check->after().ForEach(
        kFileColumnStats, {table, id, file.Key(1)},
        [&](const VisitedRow& stats) {
          RequireFileStats(check, stats, /*with_table_bounds=*/true);
        },
        VersionSet::kLive);
  }
}

}  // namespace varve
