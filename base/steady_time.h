// The clock for deadlines and intervals, which must hold when the wall clock is set.
#pragma once

#include <chrono>

#include "absl/time/time.h"

namespace varve {

// Only differences mean something.
inline absl::Time SteadyNow() {
  return absl::UnixEpoch() + absl::FromChrono(std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace varve
