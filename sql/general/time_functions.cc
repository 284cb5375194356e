// Functions of times that DuckDB has not, or that depend on the session.

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "base/datetime/zone_name.h"
#include "base/interval.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/temporal.h"
#include "base/text.h"
#include "sql/general/function_rules.h"
#include "sql/general/time_format.h"
#include "sql/limits/limits.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using Arguments = std::span<const Datum>;

absl::Status Now(const RunContext& run, Arguments, ColumnVector* result) {
  result->AppendInt64(run.format.transaction_time);
  return absl::OkStatus();
}

bool IsInfiniteTime(int64_t time) {
  return time == kInfinity || time == kMinusInfinity;
}

// The time that the session's clocks show.
int64_t LocalOf(const RunContext& run, int64_t utc) {
  return IsInfiniteTime(utc) ? utc : utc + run.format.time_zone.OffsetAt(utc) * kMicrosPerSecond;
}

// AT TIME ZONE: from UTC to the zone's clocks, or back.
template <bool kToLocal>
absl::Status AtTimeZone(const RunContext&, Arguments arguments, ColumnVector* result) {
  const std::optional<absl::TimeZone> zone = FindZoneOfValue(arguments[0].bytes());
  if (!zone.has_value()) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("time zone \"", arguments[0].bytes(), "\" not recognized"));
  }
  int64_t time = arguments[1].int64_value();
  if (!IsInfiniteTime(time)) {
    const int128_t offset =
        kToLocal ? zone->At(absl::FromUnixMicros(time)).offset : -OffsetOfLocalTime(*zone, time);
    VARVE_ASSIGN_OR_RETURN(time, CheckedTimestamp(time + offset * kMicrosPerSecond));
  }
  result->AppendInt64(time);
  return absl::OkStatus();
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

// With one argument, from that to the beginning of today.
template <bool kHasZone>
absl::Status Age(const RunContext& run, Arguments arguments, ColumnVector* result) {
  const auto local = [&](const Datum& time) {
    return kHasZone ? LocalOf(run, time.int64_value()) : time.int64_value();
  };
  const int64_t now = LocalOf(run, run.format.transaction_time);
  const int64_t later = arguments.size() == 2 ? local(arguments[0]) : now - now % kMicrosPerDay;
  result->AppendInt128(PackInterval(Between(later, local(arguments.back()))));
  return absl::OkStatus();
}

template <bool kHasZone>
absl::Status ToChar(const RunContext& run, Arguments arguments, ColumnVector* result) {
  const int64_t time = arguments[0].int64_value();
  if (IsInfiniteTime(time) || arguments[1].bytes().empty()) {
    result->AppendNull();
    return absl::OkStatus();
  }
  const TimeZone& zone = run.format.time_zone;
  const int32_t offset = kHasZone ? zone.OffsetAt(time) : 0;
  VARVE_ASSIGN_OR_RETURN(const int64_t local,
                         CheckedTimestamp(int128_t{time} + offset * kMicrosPerSecond));
  result->AppendBytes(
      FormatTime(local, arguments[1].bytes(), kHasZone ? zone.AbbreviationAt(time) : "", offset));
  return absl::OkStatus();
}

// Months, then days, both on the session's clocks; then the time.
template <int kSign>
absl::StatusOr<int64_t> Shifted(const RunContext& run, int64_t time, const Interval& interval) {
  for (const Interval step :
       {Interval{.months = interval.months}, Interval{.days = interval.days}}) {
    if (IsInfiniteTime(time) || step == Interval()) continue;
    VARVE_ASSIGN_OR_RETURN(
        int64_t local,
        CheckedTimestamp(int128_t{time} + run.format.time_zone.OffsetAt(time) * kMicrosPerSecond));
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
    time = local - run.format.time_zone.OffsetOfLocal(local) * kMicrosPerSecond;
  }
  return IsInfiniteTime(time) ? time : CheckedTimestamp(time + int128_t{kSign} * interval.micros);
}

template <int kSign>
absl::Status AddInterval(const RunContext& run, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(
      const int64_t time,
      Shifted<kSign>(run, arguments[0].int64_value(), UnpackInterval(arguments[1].int128_value())));
  result->AppendInt64(time);
  return absl::OkStatus();
}

absl::Status SeriesInZone(const RunContext& run, Arguments arguments, ColumnVector* result) {
  const Interval step = UnpackInterval(arguments[2].int128_value());
  const int128_t length = (int128_t{step.months} * 30 + step.days) * kMicrosPerDay + step.micros;
  if (length == 0)
    return MakeError(sqlstate::kInvalidParameterValue, "step size cannot equal zero");
  const int64_t last = arguments[1].int64_value();
  const FormatSettings utc;
  std::string times;
  for (int64_t time = arguments[0].int64_value(); length > 0 ? time <= last : time >= last;) {
    VARVE_RETURN_IF_ERROR(CheckLimit(times.size(), kMaxSeriesBytes, "bytes in a series of times"));
    times += times.empty() ? "\"" : "\",\"";
    AppendValueText({kTimestampTzOid}, Datum::Int64(time), utc, &times);
    VARVE_ASSIGN_OR_RETURN(time, Shifted<1>(run, time, step));
  }
  result->AppendBytes(StrCat("{", times, times.empty() ? "}" : "\"}"));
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
  result->AppendInt64(time - run.format.time_zone.OffsetOfLocal(time) * kMicrosPerSecond);
  return absl::OkStatus();
}

// Hours become days, and days months of 30 days.
template <bool kHours, bool kDays>
absl::Status Justify(const RunContext&, Arguments arguments, ColumnVector* result) {
  Interval interval = UnpackInterval(arguments[0].int128_value());
  int64_t whole_days = interval.days;
  if (kHours) {
    whole_days += interval.micros / kMicrosPerDay;
    interval.micros %= kMicrosPerDay;
  }
  int64_t months = interval.months;
  if (kDays) {
    months += whole_days / 30;
    whole_days %= 30;
  }
  // All parts with the sign of the largest.
  if (kDays && ((months > 0 && (whole_days < 0 || (whole_days == 0 && interval.micros < 0))))) {
    whole_days += 30;
    --months;
  } else if (kDays && months < 0 && (whole_days > 0 || (whole_days == 0 && interval.micros > 0))) {
    whole_days -= 30;
    ++months;
  }
  if (kHours && whole_days > 0 && interval.micros < 0) {
    interval.micros += kMicrosPerDay;
    --whole_days;
  } else if (kHours && whole_days < 0 && interval.micros > 0) {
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

constexpr std::string_view kNoSuchFunction = "there is no such function";
constexpr std::string_view kSession = "the time of the transaction, which is the session's";
constexpr std::string_view kCalendar = "counts days from the earlier month";
constexpr std::string_view kMonthsFirst = "months go first, whatever the signs";
constexpr std::string_view kEqualDays = "every day has 24 hours";
constexpr std::string_view kZoneNames = "offsets count west, and abbreviations are fixed";

constexpr auto kTimeRules = std::to_array<FunctionRule>({
    {"now", "", kTimestampTzOid, "", kSession, Now, true, true},
    {"transaction_timestamp", "", kTimestampTzOid, "", kSession, Now, true, true},
    {"statement_timestamp", "", kTimestampTzOid, "", kSession, Now, true, true},
    {"age", "zz", kIntervalOid, "", kCalendar, Age<true>, true, true},
    {"age", "ss", kIntervalOid, "", kCalendar, Age<false>},
    {"age", "z", kIntervalOid, "", kCalendar, Age<true>, true, true},
    {"age", "s", kIntervalOid, "", kCalendar, Age<false>, true, true},
    {"timestamptz_pl_interval", "zv", kTimestampTzOid, "", kMonthsFirst, AddInterval<1>, true,
     true},
    {"timestamptz_mi_interval", "zv", kTimestampTzOid, "", kMonthsFirst, AddInterval<-1>, true,
     true},
    {"generate_series in a zone", "zzv", kTimestampTzOid, "", "days follow the session's clocks",
     SeriesInZone, true, true, true},
    {"timestamp_mi", "zz", kIntervalOid, "", kEqualDays, SubtractTimes},
    {"timestamp_mi", "ss", kIntervalOid, "", kEqualDays, SubtractTimes},
    {"timezone", "tz", kTimestampOid, "", kZoneNames, AtTimeZone<true>},
    {"timezone", "ts", kTimestampTzOid, "", kZoneNames, AtTimeZone<false>},
    {"to_char", "zt", kTextOid, "", kNoSuchFunction, ToChar<true>, true, true},
    {"to_char", "st", kTextOid, "", kNoSuchFunction, ToChar<false>},
    {"to_date", "tt", kDateOid, "", kNoSuchFunction, ToDate},
    {"to_timestamp", "tt", kTimestampTzOid, "", kNoSuchFunction, ToTimestamp, true, true},
    {"justify_hours", "v", kIntervalOid, "", kNoSuchFunction, Justify<true, false>},
    {"justify_days", "v", kIntervalOid, "", kNoSuchFunction, Justify<false, true>},
    {"justify_interval", "v", kIntervalOid, "", kNoSuchFunction, Justify<true, true>},
});

}  // namespace

std::span<const FunctionRule> TimeRules() {
  return kTimeRules;
}

}  // namespace varve::sql
