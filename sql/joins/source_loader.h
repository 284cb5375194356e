// Reads the sources of a join into memory, each restricted to the keys of those read before it.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/joins/join_plan.h"
#include "sql/joins/join_rows.h"

namespace varve::sql {

// A scan gets more keys than this as a range.
inline constexpr size_t kMostListedKeys = 4096;

// A column of a source, and the only values of it that can find a partner, ascending.
struct WantedKeys {
  size_t column = 0;
  std::vector<int64_t> values;
};

// Restricts a scan to the keys, or to their range. Requires: there is one.
void AddTermsOf(const WantedKeys& keys, std::vector<Term>* terms);

// What a scan of the source can do of its filters.
struct SourceScan {
  TableScan scan;                              // without columns
  std::vector<const JoinExpression*> filters;  // that remain to be tested
  bool is_empty = false;
};
SourceScan ScanOfSource(const JoinPlan& plan, size_t source, const Row& parameters,
                        const Row& constants);

struct LoadedSources {
  std::vector<SourceRows> sources;  // the first one without its batch
  // Its batches share their columns with the pack cache. With ORDER BY they are copied into one.
  std::vector<ColumnBatch> first_source;
};

// The rows of each source that pass its filters and may find a partner, indexed by its keys.
// `explanation`: gets what was done, unless it is null.
absl::StatusOr<LoadedSources> LoadSources(const JoinPlan& plan, const Row& parameters,
                                          const Row& constants,
                                          std::vector<std::string>* explanation);

}  // namespace varve::sql
