// Rules out data files by their column statistics, before any plan reads them.
//
// The plan's conditions are restated for each column whose statistics it reads by data_file_id, as
// a condition about that one row (lake/pruning/statistics_condition.h). A file is left out only if
// it has such a row, the condition cannot be true for it, and no row of statistics can raise an
// error. The plan need not be complete: a condition that is not understood may have any value.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/joins/join_plan.h"

namespace varve::sql {

struct FilePruning {
  JoinColumn file_id;
  std::vector<int64_t> files;      // that remain, ascending
  std::vector<size_t> statistics;  // the sources whose filters raise no error
  std::vector<std::string> explanation;
  bool keeps_all = false;
  // Of `files`, ascending. Each other one has one row in each of `statistics`, before its filters,
  // and satisfies all conditions that read those.
  std::vector<int64_t> undecided;
};

// Reading fewer files takes less time than ruling them out.
inline constexpr size_t kFewestPrunedFiles = 256;

// The id of the data files that the plan lists, if it reads any.
std::optional<JoinColumn> FindFileId(const JoinPlan& plan);
// Their source, if the plan's conditions may be about their statistics.
std::optional<size_t> FindFilteredFiles(const JoinPlan& plan);

// `scan`: of the source `files`. nullopt: no file can be ruled out, and the plan's context is told
// why. Requires: they are at least kFewestPrunedFiles.
absl::StatusOr<std::optional<FilePruning>> PruneJoinedFiles(const JoinPlan& plan,
                                                            const Row& constants, size_t files,
                                                            TableScan scan);

}  // namespace varve::sql
