// When this process began.
//
// Thread-safety: a constant.
#pragma once

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace varve {

// NOLINTNEXTLINE(bugprone-throwing-static-initialization): reading the clock does not throw
inline const absl::Time kProcessStart = absl::Now();

}  // namespace varve
