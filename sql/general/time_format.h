// to_char, to_date and to_timestamp: times by a pattern such as YYYY-MM-DD HH24:MI:SS.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/int128.h"
#include "base/temporal.h"
#include "sql/values/time_zone.h"

namespace varve::sql {

struct CalendarDay {
  CivilDay date;
  int day_of_week = 0;  // 0: Sunday
  int day_of_year = 0;
  int64_t iso_year = 0;
  int iso_week = 0;
};
// Of days since 1970.
CalendarDay CalendarDayOf(int64_t days);

// Errors: 22008 outside the range of timestamps.
absl::StatusOr<int64_t> CheckedTimestamp(int128_t micros);

// Microseconds since 1970 by the zone's clocks; the zone is for TZ and OF. Requires: finite.
std::string FormatTime(int64_t local_micros, std::string_view pattern, std::string_view zone_name,
                       int32_t seconds_east);

// The other way; what the pattern does not name is the beginning of it. Errors: 22007, 22008.
absl::StatusOr<int64_t> ReadTime(std::string_view text, std::string_view pattern);

}  // namespace varve::sql
