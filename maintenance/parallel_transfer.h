// Many requests to a lake's storage at once, for a commit that other writers wait for.
//
// Thread-safety: a free function, which calls `transfer` from several threads.
#pragma once

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "objects/data_folder.h"

namespace varve {

// Calls `transfer` with each index below `count`. A thread stops at its first failure, and starts
// no transfer after `limit`. Returns one of the failures.
absl::Status TransferInParallel(const std::string& data_path, size_t count, absl::Duration limit,
                                absl::FunctionRef<absl::Status(DataFolder*, size_t)> transfer);

}  // namespace varve
