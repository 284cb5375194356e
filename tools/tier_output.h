// What the commands of the columnar tier print alike.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/upkeep/compaction.h"
#include "tools/output.h"
#include "tools/progress.h"

namespace varve {

// Says on standard error what became of the columnar files that a new catalog lacked, unless it
// lacked none.
void PrintColumnsMade(const absl::StatusOr<CompactionSummary>& columns);

}  // namespace varve
