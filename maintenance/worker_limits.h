// What the workers of this process may use (docs/maintenance.md, "Workers").
//
// Thread-safety: any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"

namespace varve {

struct WorkerLimits {
  int64_t memory_bytes = int64_t{1} << 30;   // of each
  std::string scratch;                       // a folder; empty: the catalog's directory
  int64_t scratch_bytes = int64_t{8} << 30;  // of each
  int64_t folds = 1;                         // at a time

  // The scratch folder holds the inputs, the outputs, and what DuckDB spills.
  int64_t most_input_bytes() const { return scratch_bytes / 4; }
  int64_t most_spilled_bytes() const { return scratch_bytes / 2; }
  // These are uncompressed. DuckDB needs a multiple of them.
  int64_t most_sorted_bytes() const { return scratch_bytes / 3; }
  int64_t most_bytes_in_memory() const { return memory_bytes / 12; }
};

// InvalidArgument: no job could run within them.
absl::Status CheckWorkerLimits(const WorkerLimits& limits);
absl::Status SetWorkerLimits(WorkerLimits limits);
WorkerLimits CurrentWorkerLimits();

// The right to run a fold, for as long as it lives. Null: canceled while it waited.
using FoldSlot = std::shared_ptr<const void>;
FoldSlot AcquireFoldSlot(const std::function<bool()>& is_cancelled);

}  // namespace varve
