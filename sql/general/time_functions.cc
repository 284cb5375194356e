// Functions of times that DuckDB has not, or that depend on the session.

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "base/interval.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/temporal.h"
#include "base/text.h"
#include "sql/general/function_rules.h"
#include "sql/general/time_format.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using Arguments = std::span<const Datum>;

constexpr int64_t kSecond = 1000000;

absl::Status Now(const RunContext& run, Arguments, ColumnVector* result) {
  result->AppendInt64(run.format.transaction_time);
  return absl::OkStatus();
}

// The time a zone's clocks show.
int64_t LocalOf(const RunContext& run, int64_t utc) {
  return utc == kInfinity || utc == kMinusInfinity
             ? utc
             : utc + run.format.time_zone.OffsetAt(utc) * kSecond;
}

// age(a, b): the years, months, days and time from b to a, as a calendar counts them.
Interval Between(int64_t later, int64_t earlier) {
  const bool is_negative = later < earlier;
  if (is_negative) {
    std::swap(later, earlier);
  }
  const auto day_of = [](int64_t micros) { return FloorDivide(micros, kMicrosPerDay); };
  const CivilDay a = CivilFromDays(day_of(later));
  const CivilDay b = CivilFromDays(day_of(earlier));
  int64_t micros =
      (later - day_of(later) * kMicrosPerDay) - (earlier - day_of(earlier) * kMicrosPerDay);
  int64_t days = a.day - b.day;
  int64_t months = (a.year - b.year) * 12 + a.month - b.month;
  if (micros < 0) {
    micros += kMicrosPerDay;
    --days;
  }
  if (days < 0) {
    // As many days as the month has in which the earlier day lies.
    const int64_t next =
        b.month == 12 ? DaysFromCivil(b.year + 1, 1, 1) : DaysFromCivil(b.year, b.month + 1, 1);
    days += next - DaysFromCivil(b.year, b.month, 1);
    --months;
  }
  const int sign = is_negative ? -1 : 1;
  return {static_cast<int32_t>(sign * months), static_cast<int32_t>(sign * days), sign * micros};
}

absl::Status AgeBetween(const RunContext&, Arguments arguments, ColumnVector* result) {
  result->AppendInt128(
      PackInterval(Between(arguments[0].int64_value(), arguments[1].int64_value())));
  return absl::OkStatus();
}

absl::Status AgeBetweenZoned(const RunContext& run, Arguments arguments, ColumnVector* result) {
  result->AppendInt128(PackInterval(
      Between(LocalOf(run, arguments[0].int64_value()), LocalOf(run, arguments[1].int64_value()))));
  return absl::OkStatus();
}

// age(a): from a to the beginning of today.
int64_t Today(const RunContext& run) {
  const int64_t now = LocalOf(run, run.format.transaction_time);
  return now - now % kMicrosPerDay;
}
absl::Status Age(const RunContext& run, Arguments arguments, ColumnVector* result) {
  result->AppendInt128(PackInterval(Between(Today(run), arguments[0].int64_value())));
  return absl::OkStatus();
}
absl::Status AgeZoned(const RunContext& run, Arguments arguments, ColumnVector* result) {
  result->AppendInt128(PackInterval(Between(Today(run), LocalOf(run, arguments[0].int64_value()))));
  return absl::OkStatus();
}

bool IsInfiniteTime(int64_t time) {
  return time == kInfinity || time == kMinusInfinity;
}

absl::Status AppendFormatted(int64_t time, std::string_view pattern, const TimeZone* zone,
                             ColumnVector* result) {
  if (IsInfiniteTime(time) || pattern.empty()) {
    result->AppendNull();
    return absl::OkStatus();
  }
  const int32_t offset = zone == nullptr ? 0 : zone->OffsetAt(time);
  VARVE_ASSIGN_OR_RETURN(const int64_t local, CheckedTimestamp(int128_t{time} + offset * kSecond));
  result->AppendBytes(
      FormatTime(local, pattern, zone == nullptr ? "" : zone->AbbreviationAt(time), offset));
  return absl::OkStatus();
}
absl::Status ToChar(const RunContext&, Arguments arguments, ColumnVector* result) {
  return AppendFormatted(arguments[0].int64_value(), arguments[1].bytes(), nullptr, result);
}
absl::Status ToCharZoned(const RunContext& run, Arguments arguments, ColumnVector* result) {
  return AppendFormatted(arguments[0].int64_value(), arguments[1].bytes(), &run.format.time_zone,
                         result);
}

// Months, then days, both on the session's clocks; then the time.
template <int kSign>
absl::Status AddInterval(const RunContext& run, Arguments arguments, ColumnVector* result) {
  int64_t time = arguments[0].int64_value();
  const Interval interval = UnpackInterval(arguments[1].int128_value());
  for (const Interval step :
       {Interval{.months = interval.months}, Interval{.days = interval.days}}) {
    if (IsInfiniteTime(time) || step == Interval()) continue;
    VARVE_ASSIGN_OR_RETURN(
        int64_t local,
        CheckedTimestamp(int128_t{time} + run.format.time_zone.OffsetAt(time) * kSecond));
    const int64_t today = FloorDivide(local, kMicrosPerDay);
    const CivilDay date = CivilFromDays(today);
    const auto first_of = [&](int64_t later) {
      const int64_t month = date.year * 12 + date.month - 1 + int64_t{kSign} * step.months + later;
      return DaysFromCivil(FloorDivide(month, 12),
                           static_cast<int>(month - FloorDivide(month, 12) * 12) + 1, 1);
    };
    const int64_t day =
        std::min(first_of(0) + date.day, first_of(1)) - 1 + int64_t{kSign} * step.days;
    VARVE_ASSIGN_OR_RETURN(local, CheckedTimestamp(local + int128_t{day - today} * kMicrosPerDay));
    time = local - run.format.time_zone.OffsetOfLocal(local) * kSecond;
  }
  if (!IsInfiniteTime(time)) {
    VARVE_ASSIGN_OR_RETURN(time, CheckedTimestamp(time + int128_t{kSign} * interval.micros));
  }
  result->AppendInt64(time);
  return absl::OkStatus();
}

absl::Status SubtractTimes(const RunContext&, Arguments arguments, ColumnVector* result) {
  int64_t micros = 0;
  if (IsInfiniteTime(arguments[0].int64_value()) || IsInfiniteTime(arguments[1].int64_value()) ||
      __builtin_sub_overflow(arguments[0].int64_value(), arguments[1].int64_value(), &micros)) {
    return MakeError(sqlstate::kDatetimeFieldOverflow, "interval out of range");
  }
  result->AppendInt128(PackInterval(
      {.days = static_cast<int32_t>(micros / kMicrosPerDay), .micros = micros % kMicrosPerDay}));
  return absl::OkStatus();
}

absl::Status ToDate(const RunContext&, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const int64_t time, ReadTime(arguments[0].bytes(), arguments[1].bytes()));
  result->AppendInt64(time / kMicrosPerDay - (time % kMicrosPerDay < 0 ? 1 : 0));
  return absl::OkStatus();
}
absl::Status ToTimestamp(const RunContext& run, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const int64_t time, ReadTime(arguments[0].bytes(), arguments[1].bytes()));
  result->AppendInt64(time - run.format.time_zone.OffsetOfLocal(time) * kSecond);
  return absl::OkStatus();
}

// Hours become days, and days months of 30 days.
absl::Status Justify(bool hours, bool days, const Datum& value, ColumnVector* result) {
  Interval interval = UnpackInterval(value.int128_value());
  int64_t whole_days = interval.days;
  if (hours) {
    whole_days += interval.micros / kMicrosPerDay;
    interval.micros %= kMicrosPerDay;
  }
  int64_t months = interval.months;
  if (days) {
    months += whole_days / 30;
    whole_days %= 30;
  }
  // All parts with the sign of the largest.
  if (days && ((months > 0 && (whole_days < 0 || (whole_days == 0 && interval.micros < 0))))) {
    whole_days += 30;
    --months;
  } else if (days && months < 0 && (whole_days > 0 || (whole_days == 0 && interval.micros > 0))) {
    whole_days -= 30;
    ++months;
  }
  if (hours && whole_days > 0 && interval.micros < 0) {
    interval.micros += kMicrosPerDay;
    --whole_days;
  } else if (hours && whole_days < 0 && interval.micros > 0) {
    interval.micros -= kMicrosPerDay;
    ++whole_days;
  }
  if (!std::in_range<int32_t>(months) || !std::in_range<int32_t>(whole_days)) {
    return MakeError(sqlstate::kDatetimeFieldOverflow, "interval out of range");
  }
  interval.months = static_cast<int32_t>(months);
  interval.days = static_cast<int32_t>(whole_days);
  result->AppendInt128(PackInterval(interval));
  return absl::OkStatus();
}
absl::Status JustifyHours(const RunContext&, Arguments arguments, ColumnVector* result) {
  return Justify(true, false, arguments[0], result);
}
absl::Status JustifyDays(const RunContext&, Arguments arguments, ColumnVector* result) {
  return Justify(false, true, arguments[0], result);
}
absl::Status JustifyInterval(const RunContext&, Arguments arguments, ColumnVector* result) {
  return Justify(true, true, arguments[0], result);
}

constexpr std::string_view kNoSuchFunction = "there is no such function";
constexpr std::string_view kSession = "the time of the transaction, which is the session's";
constexpr std::string_view kCalendar = "counts days from the earlier month";
constexpr std::string_view kMonthsFirst = "months go first, whatever the signs";
constexpr std::string_view kEqualDays = "every day has 24 hours";

constexpr auto kTimeRules = std::to_array<FunctionRule>({
    {"now", "", kTimestampTzOid, "", kSession, Now, true, true},
    {"transaction_timestamp", "", kTimestampTzOid, "", kSession, Now, true, true},
    {"statement_timestamp", "", kTimestampTzOid, "", kSession, Now, true, true},
    {"age", "zz", kIntervalOid, "", kCalendar, AgeBetweenZoned, true, true},
    {"age", "ss", kIntervalOid, "", kCalendar, AgeBetween},
    {"age", "z", kIntervalOid, "", kCalendar, AgeZoned, true, true},
    {"age", "s", kIntervalOid, "", kCalendar, Age, true, true},
    {"timestamptz_pl_interval", "zv", kTimestampTzOid, "", kMonthsFirst, AddInterval<1>, true,
     true},
    {"timestamptz_mi_interval", "zv", kTimestampTzOid, "", kMonthsFirst, AddInterval<-1>, true,
     true},
    {"timestamp_mi", "zz", kIntervalOid, "", kEqualDays, SubtractTimes},
    {"timestamp_mi", "ss", kIntervalOid, "", kEqualDays, SubtractTimes},
    {"to_char", "zt", kTextOid, "", kNoSuchFunction, ToCharZoned, true, true},
    {"to_char", "st", kTextOid, "", kNoSuchFunction, ToChar},
    {"to_date", "tt", kDateOid, "", kNoSuchFunction, ToDate},
    {"to_timestamp", "tt", kTimestampTzOid, "", kNoSuchFunction, ToTimestamp, true, true},
    {"justify_hours", "v", kIntervalOid, "", kNoSuchFunction, JustifyHours},
    {"justify_days", "v", kIntervalOid, "", kNoSuchFunction, JustifyDays},
    {"justify_interval", "v", kIntervalOid, "", kNoSuchFunction, JustifyInterval},
});

}  // namespace

std::span<const FunctionRule> TimeRules() {
  return kTimeRules;
}

}  // namespace varve::sql
