// Reads the sources of a join into memory, each restricted to the keys of those read before it.
// Of a long first source it reads only the beginning, and of the second one of a merge join
// nothing.
//
// Thread-safety: a free function.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/joins/file_pruning.h"
#include "sql/joins/filtered_scan.h"
#include "sql/joins/join_plan.h"
#include "sql/joins/join_rows.h"
#include "sql/joins/merge_input.h"

namespace varve::sql {

struct LoadedSources {
  std::vector<SourceRows> sources;  // the first one without its batch
  std::vector<ColumnBatch> first_source;
  std::unique_ptr<FilteredScan> rest_of_first;  // may be null
  std::unique_ptr<MergeInput> merged;           // if not null, it has all rows
  // Statistics that only conditions read have the rows of its undecided files alone.
  std::optional<FilePruning> pruning;
};

// The rows of each source that pass its filters and may find a partner, indexed by its keys.
// `explanation`: gets what was done, unless it is null.
absl::StatusOr<LoadedSources> LoadSources(JoinRun* run, const Row& parameters,
                                          std::vector<std::string>* explanation);

}  // namespace varve::sql
