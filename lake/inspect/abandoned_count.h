// How many commits the server knows to be abandoned and not retracted, for metrics.
//
// Thread-safety: any thread. Ownership: the catalog's (Catalog::listener).
#pragma once

#include <atomic>
#include <cstdint>

#include "catalog/commit_listener.h"

namespace varve {

struct AbandonedCount : CommitListener {
  std::atomic<uint64_t> commits = 0;
};

}  // namespace varve
