#include "sql/query/time_window.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <memory>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/status.h"

namespace varve::sql {
namespace {

constexpr std::array kTimeWindows = {absl::Minutes(10), absl::Hours(24), absl::Hours(100 * 24)};

// Null: the scan has fewer rows.
absl::StatusOr<std::unique_ptr<BatchReader>> ScanAtLeast(uint64_t rows, const Table& table,
                                                         const TableScan& scan) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> reader, table.Scan(scan));
  std::vector<ColumnBatch> batches;
  for (uint64_t count = 0;;) {
    ColumnBatch batch;
    VARVE_ASSIGN_OR_RETURN(const bool has_more, reader->Next(&batch));
    if (!has_more) return count < rows ? nullptr : ReadBatches(std::move(batches));
    count += batches.emplace_back(std::move(batch)).num_rows();
  }
}

}  // namespace

absl::StatusOr<std::unique_ptr<BatchReader>> ScanTimeWindow(const Table& table,
                                                            const SortKey& first, uint64_t rows,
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
    return nullptr;
  }
  const int64_t time = bound->constants[0].int64_value();
  if (time < 0 || time > INT64_MAX / 2) return nullptr;  // near the ends of the type
  for (const absl::Duration window : kTimeWindows) {
    const int64_t other = time + absl::ToInt64Microseconds(first.descending ? -window : window);
    TableScan narrow = *scan;
    narrow.terms.push_back({.column = first.column,
                            .op = first.descending ? kGreaterOrEqual : kLessOrEqual,
                            .constants = Row(std::array{Datum::Int64(other)})});
    VARVE_ASSIGN_OR_RETURN(auto found, ScanAtLeast(rows, table, narrow));
    if (found != nullptr) {
      *scan = std::move(narrow);
      return found;
    }
  }
  return nullptr;
}

}  // namespace varve::sql
