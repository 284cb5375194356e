// Dates and times as PostgreSQL prints them (DateStyle ISO) and reads them (order MDY where a date
// does not begin with its year).
//
// The physical values are those of base/temporal.h. A timetz has no physical value of its own; here
// it is a time of day and its zone.
//
// Pure functions; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/temporal.h"
#include "sql/values/date_order.h"
#include "sql/values/pg_type.h"
#include "sql/values/time_zone.h"

namespace varve::sql {

struct TimeTz {
  int64_t micros = 0;        // since midnight
  int32_t seconds_east = 0;  // of UTC
};

// Ranges: dates from 4713-11-24 BC to 5874897-12-31 as PostgreSQL has them; timestamps from the
// same day to 294247-01-10, thirty years less than there, because they count from 1970 here.
inline constexpr int64_t kFirstPgDay = -2'440'588;
inline constexpr int64_t kEndOfPgDates = 2'145'042'906;
inline constexpr int64_t kFirstPgTimestamp = kFirstPgDay * kMicrosPerDay;
inline constexpr int64_t kEndOfPgTimestamps = kInfinity;

// 2026-11-30, 0044-03-15 BC, infinity.
void AppendPgDate(int64_t days, std::string* out);
// 2026-11-30 08:37:06.331149, 0044-03-15 12:00:00 BC.
void AppendPgTimestamp(int64_t micros, std::string* out);
// 2026-11-30 09:37:06.331149+01.
void AppendPgTimestampTz(int64_t micros, const TimeZone& zone, std::string* out);
void AppendPgTimeTz(const TimeTz& time, std::string* out);

struct DateTimeContext {
  const TimeZone& zone;
  int64_t now = 0;  // microseconds since 1970, for "now", "today", "tomorrow" and "yesterday"
  DateOrder order = DateOrder::kMdy;
};

// Sets `value` to the datum of a date, time, timestamp or timestamptz. Errors: 22007, 22008, 22009,
// 22023.
absl::Status ParseDateTime(const PgType& type, std::string_view text,
                           const DateTimeContext& context, int64_t* value);
absl::Status ParseTimeTz(const PgType& type, std::string_view text, const DateTimeContext& context,
                         TimeTz* value);

// Rounds to the digits of a second's fraction that the type keeps.
int64_t RoundSeconds(const PgType& type, int64_t micros);

}  // namespace varve::sql
