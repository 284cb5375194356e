#include "sql/query/time_window.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <memory>
#include <utility>

#include "absl/time/time.h"
#include "base/status.h"

namespace varve::sql {
namespace {

constexpr std::array kTimeWindows = {absl::Minutes(10), absl::Hours(24), absl::Hours(100 * 24)};

absl::StatusOr<bool> HasRows(const Table& table, TableScan scan, uint64_t rows) {
  scan.columns.clear();
  scan.limit = rows;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> reader, table.Scan(scan));
  uint64_t count = 0;
  for (ColumnBatch batch; count < rows; count += batch.num_rows()) {
    VARVE_ASSIGN_OR_RETURN(const bool has_more, reader->Next(&batch));
    if (!has_more) return false;
  }
  return true;
}

}  // namespace

absl::Status NarrowToTimeWindow(const Table& table, const SortKey& first, uint64_t rows,
                                TableScan* scan) {
  assert(first.column < table.columns().size());
  using enum Comparison;
  const auto bound = std::ranges::find_if(scan->terms, [&](const Term& term) {
    return term.column == first.column &&
           (first.descending ? term.op == kLess || term.op == kLessOrEqual
                             : term.op == kGreater || term.op == kGreaterOrEqual);
  });
  if (table.columns()[first.column].type.oid != kTimestampTzOid || bound == scan->terms.end() ||
      bound->constants[0].is_null()) {
    return absl::OkStatus();
  }
  const int64_t time = bound->constants[0].int64_value();
  if (time < 0 || time > INT64_MAX / 2) return absl::OkStatus();  // near the ends of the type
  for (const absl::Duration window : kTimeWindows) {
    const int64_t other = time + absl::ToInt64Microseconds(first.descending ? -window : window);
    TableScan narrow = *scan;
    narrow.terms.push_back({.column = first.column,
                            .op = first.descending ? kGreaterOrEqual : kLessOrEqual,
                            .constants = Row(std::array{Datum::Int64(other)})});
    VARVE_ASSIGN_OR_RETURN(const bool is_enough, HasRows(table, narrow, rows));
    if (is_enough) {
      *scan = std::move(narrow);
      break;
    }
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
