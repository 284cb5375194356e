// extract, date_part and date_trunc. DuckDB counts years before Christ, centuries and the seconds
// of an interval in other ways, and gives NULL for infinity.

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <string>

#include "absl/strings/str_split.h"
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

// date_trunc takes those up to kMillennium. kPartNames has the same order.
// clang-format off
enum class Part : uint8_t {
  kMicrosecond, kMillisecond, kSecond, kMinute, kHour, kDay, kWeek, kMonth, kQuarter, kYear,
  kDecade, kCentury, kMillennium, kIsoYear, kEpoch, kDow, kIsoDow, kDoy, kZone, kZoneHour,
  kZoneMinute,
};
constexpr auto kPartNames = std::to_array<std::string_view>({
    "microsecond microseconds us usec usecs usecond useconds",
    "millisecond milliseconds ms msec msecs msecond mseconds", "second seconds s sec secs",
    "minute minutes m min mins", "hour hours h hr hrs", "day days d", "week weeks w",
    "month months mon mons", "quarter quarters qtr", "year years y yr yrs",
    "decade decades dec decs", "century centuries c cent", "millennium millennia mil mils",
    "isoyear", "epoch", "dow", "isodow", "doy", "timezone", "timezone_hour", "timezone_minute"});
// clang-format on

absl::Status UnitNotSupported(std::string_view name, Oid type) {
  return MakeError(sqlstate::kFeatureNotSupported,
                   StrCat("unit \"", name, "\" not supported for type ", FormatType({type})));
}

absl::StatusOr<Part> PartNamed(std::string_view name, Oid type) {
  const std::string lower = AsciiStrToLower(name);
  for (size_t i = 0; i < kPartNames.size(); ++i) {
    for (const absl::string_view known : absl::StrSplit(ToAbsl(kPartNames[i]), ' ')) {
      if (known == lower) return static_cast<Part>(i);
    }
  }
  if (lower == "julian") return UnitNotSupported(name, type);
  return MakeError(sqlstate::kInvalidParameterValue,
                   StrCat("unit \"", lower, "\" not recognized for type ", FormatType({type})));
}

// digits / 10^scale
struct PartValue {
  int128_t digits = 0;
  int scale = 0;

  std::string ToText() const {
    std::string text;
    for (int128_t rest = digits < 0 ? -digits : digits; rest > 0 || std::ssize(text) <= scale;
         rest /= 10) {
      text.insert(text.begin(), static_cast<char>('0' + static_cast<int>(rest % 10)));
    }
    if (scale > 0) text.insert(text.end() - scale, '.');
    return digits < 0 ? "-" + text : text;
  }
};

std::optional<PartValue> PartOfClock(Part part, int64_t micros) {
  constexpr int64_t kMinute = 60 * kMicrosPerSecond;
  switch (part) {
    case Part::kMicrosecond: return PartValue{micros % kMinute};
    case Part::kMillisecond: return PartValue{micros % kMinute, 3};
    case Part::kSecond: return PartValue{micros % kMinute, 6};
    case Part::kMinute: return PartValue{micros / kMinute % 60};
    case Part::kHour: return PartValue{micros / kMinute / 60};
    case Part::kEpoch: return PartValue{micros, 6};
    default: return std::nullopt;
  }
}

std::optional<PartValue> PartOfInterval(Part part, const Interval& interval) {
  const int64_t years = interval.months / 12;
  const int64_t months = interval.months % 12;
  // A year has 365.25 days here, and a month 30.
  const int128_t quarter_days = 1461 * years + 120 * months + int64_t{4} * interval.days;
  switch (part) {
    case Part::kDay: return PartValue{interval.days};
    case Part::kMonth: return PartValue{months};
    case Part::kQuarter: return PartValue{months / 3 + 1};
    case Part::kYear: return PartValue{years};
    case Part::kDecade: return PartValue{years / 10};
    case Part::kCentury: return PartValue{years / 100};
    case Part::kMillennium: return PartValue{years / 1000};
    case Part::kEpoch: return PartValue{quarter_days * (kMicrosPerDay / 4) + interval.micros, 6};
    default: return PartOfClock(part, interval.micros);
  }
}

// The number of the period of `years` years. There is none with the number 0.
int64_t PeriodOf(int64_t year, int64_t years) {
  return FloorDivide(year - 1, years) + (year > 0 ? 1 : 0);
}

std::optional<PartValue> PartOfDay(Part part, int64_t days) {
  const CalendarDay day = CalendarDayOf(days);
  switch (part) {
    case Part::kDay: return PartValue{day.date.day};
    case Part::kWeek: return PartValue{day.iso_week};
    case Part::kMonth: return PartValue{day.date.month};
    case Part::kQuarter: return PartValue{(day.date.month + 2) / 3};
    case Part::kYear: return PartValue{PeriodOf(day.date.year, 1)};
    case Part::kDecade: return PartValue{FloorDivide(day.date.year, 10)};
    case Part::kCentury: return PartValue{PeriodOf(day.date.year, 100)};
    case Part::kMillennium: return PartValue{PeriodOf(day.date.year, 1000)};
    case Part::kIsoYear: return PartValue{PeriodOf(day.iso_year, 1)};
    case Part::kDow: return PartValue{day.day_of_week};
    case Part::kIsoDow: return PartValue{(day.day_of_week + 6) % 7 + 1};
    case Part::kDoy: return PartValue{day.day_of_year};
    default: return std::nullopt;
  }
}

std::optional<PartValue> PartOfTime(Part part, Oid type, int64_t time, const TimeZone& zone) {
  if (part == Part::kEpoch) return type == kDateOid ? PartValue{time * 86'400} : PartValue{time, 6};
  const int64_t offset = type == kTimestampTzOid ? zone.OffsetAt(time) : 0;
  if (part >= Part::kZone) {
    if (type != kTimestampTzOid) return std::nullopt;
    return PartValue{part == Part::kZone       ? offset
                     : part == Part::kZoneHour ? offset / 3600
                                               : offset / 60 % 60};
  }
  if (type == kDateOid) return part < Part::kDay ? PartOfClock(part, 0) : PartOfDay(part, time);
  const int64_t seconds = FloorDivide(time, kMicrosPerSecond);
  const int64_t days = FloorDivide(seconds + offset, 86'400);
  const int64_t micros =
      (seconds + offset - days * 86'400) * kMicrosPerSecond + (time - seconds * kMicrosPerSecond);
  return part < Part::kDay ? PartOfClock(part, micros) : PartOfDay(part, days);
}

// The text of a numeric; nullopt: NULL.
absl::StatusOr<std::optional<std::string>> TextOfPart(const RunContext& run, Oid type,
                                                      Arguments arguments) {
  VARVE_ASSIGN_OR_RETURN(const Part part, PartNamed(arguments[0].bytes(), type));
  std::optional<PartValue> value;
  if (type == kIntervalOid) {
    value = PartOfInterval(part, UnpackInterval(arguments[1].int128_value()));
  } else if (const int64_t time = arguments[1].int64_value(); type == kTimeOid) {
    value = PartOfClock(part, time);
  } else if (time == kInfinity || time == kMinusInfinity) {
    if (part < Part::kYear || part > Part::kEpoch) return std::nullopt;  // these go round
    return time > 0 ? "Infinity" : "-Infinity";
  } else {
    value = PartOfTime(part, type, time, run.format.time_zone);
  }
  if (!value.has_value()) return UnitNotSupported(arguments[0].bytes(), type);
  return value->ToText();
}

template <Oid kType>
absl::Status Extract(const RunContext& run, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, TextOfPart(run, kType, arguments));
  result->Append(text.has_value() ? Datum::Bytes(*text) : Datum());
  return absl::OkStatus();
}

template <Oid kType>
absl::Status DatePart(const RunContext& run, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, TextOfPart(run, kType, arguments));
  result->Append(text.has_value() ? Datum::Float64(std::strtod(text->c_str(), nullptr)) : Datum());
  return absl::OkStatus();
}

// Requires: a part from kDay to kMillennium.
int64_t FirstDayOf(Part part, int64_t days) {
  const CalendarDay day = CalendarDayOf(days);
  const auto first_of = [&](int64_t years) {
    return DaysFromCivil(FloorDivide(day.date.year - 1, years) * years + 1, 1, 1);
  };
  switch (part) {
    case Part::kDay: return days;
    case Part::kWeek: return days - (day.day_of_week + 6) % 7;
    case Part::kMonth: return days - day.date.day + 1;
    case Part::kQuarter: return DaysFromCivil(day.date.year, (day.date.month - 1) / 3 * 3 + 1, 1);
    case Part::kDecade: return DaysFromCivil(FloorDivide(day.date.year, 10) * 10, 1, 1);
    default: return first_of(part == Part::kYear ? 1 : part == Part::kCentury ? 100 : 1000);
  }
}

template <Oid kType>
absl::Status DateTrunc(const RunContext& run, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const Part part, PartNamed(arguments[0].bytes(), kType));
  if (part > Part::kMillennium) return UnitNotSupported(arguments[0].bytes(), kType);
  const int64_t time = arguments[1].int64_value();
  if (time == kInfinity || time == kMinusInfinity) {
    result->AppendInt64(time);
    return absl::OkStatus();
  }
  const TimeZone zone = kType == kTimestampTzOid ? run.format.time_zone : TimeZone();
  VARVE_ASSIGN_OR_RETURN(const int64_t local,
                         CheckedTimestamp(int128_t{time} + zone.OffsetAt(time) * kMicrosPerSecond));
  if (part < Part::kDay) {
    constexpr auto kLengths =
        std::to_array<int64_t>({1, 1'000, 1'000'000, 60'000'000, 3'600'000'000});
    const int64_t length = kLengths[static_cast<size_t>(part)];
    result->AppendInt64(time - (local - FloorDivide(local, length) * length));
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(
      const int64_t midnight,
      CheckedTimestamp(int128_t{FirstDayOf(part, FloorDivide(local, kMicrosPerDay))} *
                       kMicrosPerDay));
  result->AppendInt64(midnight - zone.OffsetOfLocal(midnight) * kMicrosPerSecond);
  return absl::OkStatus();
}

constexpr std::string_view kOtherCounting = "counts in other ways";

constexpr auto kTimePartRules = std::to_array<FunctionRule>({
    {"extract", "tz", kNumericOid, "", kOtherCounting, Extract<kTimestampTzOid>, true, true},
    {"extract", "ts", kNumericOid, "", kOtherCounting, Extract<kTimestampOid>},
    {"extract", "td", kNumericOid, "", kOtherCounting, Extract<kDateOid>},
    {"extract", "tm", kNumericOid, "", kOtherCounting, Extract<kTimeOid>},
    {"extract", "tv", kNumericOid, "", kOtherCounting, Extract<kIntervalOid>},
    {"date_part", "tz", kFloat8Oid, "", kOtherCounting, DatePart<kTimestampTzOid>, true, true},
    {"date_part", "ts", kFloat8Oid, "", kOtherCounting, DatePart<kTimestampOid>},
    {"date_part", "td", kFloat8Oid, "", kOtherCounting, DatePart<kDateOid>},
    {"date_part", "tm", kFloat8Oid, "", kOtherCounting, DatePart<kTimeOid>},
    {"date_part", "tv", kFloat8Oid, "", kOtherCounting, DatePart<kIntervalOid>},
    {"date_trunc", "tz", kTimestampTzOid, "", kOtherCounting, DateTrunc<kTimestampTzOid>, true,
     true},
    {"date_trunc", "ts", kTimestampOid, "", kOtherCounting, DateTrunc<kTimestampOid>},
});

}  // namespace

std::span<const FunctionRule> TimePartRules() {
  return kTimePartRules;
}

}  // namespace varve::sql
