// When this process began.
//
// Thread-safety: a constant.
#pragma once

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace varve {

inline const absl::Time kProcessStart = absl::Now();

}  // namespace varve
