// The syntax of intervals, for SQL and for flags: "1 day 02:03:04", "1.5 hours ago", "1d12h",
// "1-2", "P1Y2M3DT4H".
//
// Pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/interval.h"

namespace varve {

enum class IntervalField : uint8_t { kSecond, kMinute, kHour, kDay, kMonth, kYear };
enum class IntervalFault : uint8_t { kNone, kMalformed, kOutOfRange };

struct IntervalSyntax {
  std::optional<IntervalField> default_unit;  // of a number without one; nullopt: it needs one
  bool is_lenient = false;                    // takes "1h 1h" and "1day2hours", unlike PostgreSQL
  bool clock_starts_at_minutes = false;       // "2:03" is two minutes and three seconds
};

// Requires: lower case, without blanks around it.
IntervalFault ParseIntervalFields(std::string_view text, const IntervalSyntax& syntax,
                                  Interval* interval);

// What a user gives as a period, in any letter case. nullopt also for "6M": SQL reads it as
// minutes, and whoever means months would expire a lake's history with it.
std::optional<Interval> ParseAge(std::string_view text);

}  // namespace varve
