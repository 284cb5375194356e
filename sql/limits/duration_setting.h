// The text of a setting that is a duration, such as a timeout.
//
// Thread-safety: any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/time/time.h"

namespace varve::sql {

// "30s", "5 min", "1500": what settings of durations look like; without a unit they are
// milliseconds. Zero for anything else.
absl::Duration DurationOfSetting(std::string_view value);
// The reverse, as SHOW gives it: in the largest unit that divides it.
std::string SettingOfDuration(absl::Duration duration);

}  // namespace varve::sql
