// Counts a table's live files from a few of their columns, and finds those that a fold may take or
// must report. In a large table that is well kept, these are few.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "maintenance/policy.h"

namespace varve {

struct FileSurvey {
  std::vector<int64_t> notable;  // ids, ascending
  // The others are large Parquet files in the table's folder, with few deletes and no inlined ones.
  int64_t other_files = 0;
  int64_t other_bytes = 0;
  int64_t other_deleted_rows = 0;
};

// Two such files are no larger than the target.
constexpr bool IsSmallFile(int64_t bytes, int64_t target_bytes) {
  return bytes <= target_bytes / 2;
}
constexpr bool IsMostlyDeleted(int64_t deleted, int64_t rows, double share) {
  return deleted > 0 && static_cast<double>(deleted) >= share * static_cast<double>(rows);
}

// Requires: the view is current.
absl::StatusOr<FileSurvey> SurveyFiles(const ReadView& view, int64_t table,
                                       const TablePolicy& policy);

}  // namespace varve
