#include "maintenance/worker/row_checksum.h"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/row_ends.h"

namespace varve {
namespace {

class RowSummer {
 public:
  RowSummer(DuckDbConnection* duckdb, const RowLifetimes* lifetimes, uint64_t missing)
      : duckdb_(duckdb), lifetimes_(*lifetimes), missing_(missing) {}

  absl::Status Add(const DigestedRows& rows) {
    return lifetimes_.versions.empty() ? AddAsStored(rows) : AddVersions(rows);
  }
  const RowChecksum& checksum() const { return checksum_; }

 private:
  void AddRow(uint64_t digest, int64_t row_id, int64_t begin, int64_t end) {
    if (end <= std::max(begin, lifetimes_.oldest_snapshot)) return;
    const auto later_gap = lifetimes_.gaps.upper_bound(begin);
    if (later_gap != lifetimes_.gaps.begin() && end <= std::prev(later_gap)->second) return;
    const std::array parts = {static_cast<int64_t>(digest + missing_), row_id, begin, end};
    checksum_ += {.rows = 1, .sum = XXH3_64bits(parts.data(), sizeof(parts))};
  }

  // The rows of a subquery whose first column is a position among `rows`, counted from their first.
  absl::Status ForEachOf(const std::string& subquery, std::string_view further_columns,
                         const DigestedRows& rows,
                         absl::FunctionRef<void(std::span<const SourceValue>)> visit) const {
    return duckdb_->Query(
        StrCat("SELECT #1 - ", rows.first, ", ", further_columns, " FROM ", subquery,
               " WHERE #1 >= ", rows.first, " AND #1 < ", rows.first + std::ssize(rows.digests)),
        [&](std::span<const SourceValue> row) {
          visit(row);
          return absl::OkStatus();
        });
  }

  absl::Status AddVersions(const DigestedRows& rows) {
    return ForEachOf(lifetimes_.versions, StrCat("#2, #3, coalesce(#4, ", kNeverEnds, ")"), rows,
                     [&](std::span<const SourceValue> row) {
                       AddRow(rows.digests[row[0].integer], row[1].integer, row[2].integer,
                              row[3].integer);
                     });
  }

  absl::Status AddAsStored(const DigestedRows& rows) {
    std::vector<int64_t> ends(rows.digests.size(), lifetimes_.end.value_or(kNeverEnds));
    if (!lifetimes_.deletes.empty()) {
      VARVE_RETURN_IF_ERROR(
          ForEachOf(lifetimes_.deletes, "#2", rows, [&](std::span<const SourceValue> row) {
            ends[row[0].integer] = std::min(ends[row[0].integer], row[1].integer);
          }));
    }
    const int64_t last = std::max(lifetimes_.begin, lifetimes_.partial_max);
    for (int64_t i = 0; i < std::ssize(ends); ++i) {
      std::optional<int64_t> row_id = rows.row_ids.empty() ? std::nullopt : rows.row_ids[i];
      if (!row_id.has_value() && lifetimes_.row_id_start.has_value()) {
        row_id = *lifetimes_.row_id_start + rows.first + i;
      }
      const int64_t stamp = rows.snapshots.empty() ? 0 : rows.snapshots[i].value_or(last);
      AddRow(rows.digests[i], row_id.value_or(-1), std::clamp(stamp, lifetimes_.begin, last),
             ends[i]);
    }
    return absl::OkStatus();
  }

  DuckDbConnection* const duckdb_;
  const RowLifetimes& lifetimes_;
  const uint64_t missing_;
  RowChecksum checksum_;
};

}  // namespace

absl::StatusOr<ChecksummedFile> ChecksumRows(DuckDbConnection* duckdb, const std::string& file,
                                             const ParquetLayout& layout,
                                             const RowLifetimes& lifetimes, uint64_t missing) {
  RowSummer summer(duckdb, &lifetimes, missing);
  VARVE_ASSIGN_OR_RETURN(FileCensus census, DigestRows(file, layout, [&](const DigestedRows& rows) {
                           return summer.Add(rows);
                         }));
  return ChecksummedFile{summer.checksum(), std::move(census)};
}

}  // namespace varve
