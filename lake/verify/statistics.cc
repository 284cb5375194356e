// Single rows of statistics. table_statistics.cc compares those of a table with its rows.
#include <algorithm>
#include <tuple>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/verify/tables.h"
#include "lake/verify/value_bounds.h"

namespace varve {
namespace {

using MaybeBound = std::optional<std::string_view>;

BoundReader ReaderOf(std::span<const CheckedColumn> versions) {
  BoundReader reader;
  for (const CheckedColumn& version : versions) {
    reader.AddType(version.type);
  }
  return reader;
}

void CheckBounds(VerifyRun* run, const RowReader& rows, std::span<const CheckedColumn> versions,
                 MaybeBound min, MaybeBound max) {
  const std::optional<Rule> broken = ReaderOf(versions).BrokenRule({.min = min, .max = max});
  if (broken == Rule::kBoundNotOfType) {
    run->Report(Rule::kBoundNotOfType, rows.relation().name, rows.Key(),
                StrCat("bounds '", min.value_or("NULL"), "' and '", max.value_or("NULL"),
                       "' are not values of the column's type, ", versions.back().type));
  } else if (broken == Rule::kBoundsReversed) {
    run->Report(Rule::kBoundsReversed, rows.relation().name, rows.Key(),
                StrCat("min_value '", *min, "' is above max_value '", *max, "'"));
  }
}

// Since DuckLake 1.1 a bound has a mark beside it, and no bound none. `first`: the column of the
// mark of min_value, that of max_value follows.
void CheckExactness(VerifyRun* run, const RowReader& rows, MaybeBound min, MaybeBound max,
                    size_t first) {
  for (const auto& [name, bound, mark] :
       {std::tuple("min", min, first), std::tuple("max", max, first + 1)}) {
    if (!bound.has_value() && !rows.IsNull(mark)) {
      run->Report(Rule::kExactnessWithoutBound, rows.relation().name, rows.Key(),
                  StrCat(name, "_is_exact is set, ", name, "_value is NULL"));
    }
  }
}

// Only columns of their own have one value a row; fields of lists and maps may have more.
void CheckCounts(VerifyRun* run, const RowReader& rows, std::span<const CheckedColumn> versions,
                 const FileVersion& file) {
  const bool nested = std::any_of(versions.begin(), versions.end(),
                                  [](const CheckedColumn& v) { return v.parent.has_value(); });
  if (nested || !file.record_count.has_value()) {
    return;
  }
  for (const auto& [name, count] :
       {std::pair("value_count", rows.IntOrNull(5)), std::pair("null_count", rows.IntOrNull(6))}) {
    if (count.has_value() && *count > *file.record_count) {
      run->Report(Rule::kStatsCountAboveRecords, rows.relation().name, rows.Key(),
                  StrCat(name, " is ", *count, ", the file has ", *file.record_count, " rows"));
    }
  }
}

absl::Status CheckTableColumnStats(VerifyRun* run, RowReader* rows, const TableContext& table) {
  while (IsOf(*rows, table.table)) {
    if (const std::optional<int64_t> column = rows->IntOrNull(1);
        column.has_value() && column != column_stats::kPlaceholderColumn) {
      if (table.ColumnVersions(*column).empty()) {
        run->Report(Rule::kOrphan, rows->relation().name, rows->Key(),
                    StrCat("table ", table.table, " never had a column ", *column));
      } else {
        CheckExactness(run, *rows, rows->TextOrNull(2), rows->TextOrNull(3), 4);
      }
    }
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  return absl::OkStatus();
}

// Reports a row of file statistics whose file or column is not there; returns the file, or null.
const FileVersion* FileOfStats(VerifyRun* run, const RowReader& rows, const TableContext& table) {
  const std::optional<int64_t> column = rows.IntOrNull(1);
  const std::optional<int64_t> file_id = rows.IntOrNull(2);
  if (!column.has_value() || !file_id.has_value()) {
    return nullptr;  // a missing value, reported as such
  }
  const FileVersion* file = table.File(*file_id);
  if (file == nullptr) {
    run->Report(Rule::kOrphan, rows.relation().name, rows.Key(),
                StrCat("table ", table.table, " has no data file ", *file_id));
    return nullptr;
  }
  if (table.ColumnVersions(*column).empty()) {
    run->Report(Rule::kOrphan, rows.relation().name, rows.Key(),
                StrCat("table ", table.table, " never had a column ", *column));
    return nullptr;
  }
  return file;
}

}  // namespace

absl::Status CheckColumnStats(VerifyRun* run, RowReader* of_table, RowReader* of_files,
                              const TableContext& table) {
  VARVE_RETURN_IF_ERROR(CheckTableColumnStats(run, of_table, table));
  while (IsOf(*of_files, table.table)) {
    const FileVersion* file = FileOfStats(run, *of_files, table);
    if (file != nullptr) {
      const int64_t column = *of_files->IntOrNull(1);
      const std::span<const CheckedColumn> versions = table.ColumnVersions(column);
      CheckBounds(run, *of_files, versions, of_files->TextOrNull(3), of_files->TextOrNull(4));
      CheckExactness(run, *of_files, of_files->TextOrNull(3), of_files->TextOrNull(4), 7);
      CheckCounts(run, *of_files, versions, *file);
    }
    VARVE_RETURN_IF_ERROR(of_files->Next());
  }
  return absl::OkStatus();
}

absl::Status CheckVariantStats(VerifyRun* run, RowReader* rows, const TableContext& table) {
  while (IsOf(*rows, table.table)) {
    FileOfStats(run, *rows, table);
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  return absl::OkStatus();
}

}  // namespace varve
