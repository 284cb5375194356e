#include "sql/values/datetime_text.h"

#include <array>
#include <cmath>

#include "base/clock.h"
#include "base/number_text.h"
#include "base/strings.h"
#include "base/temporal.h"
#include "base/text.h"
#include "sql/values/wire_epoch.h"

namespace varve::sql {
namespace {

// Appends the date and returns whether it is one before Christ, which is said at the end.
bool AppendCivil(int64_t days, std::string* out) {
  const CivilDay civil = CivilFromDays(days);
  const bool before_christ = civil.year <= 0;
  AppendPadded(static_cast<uint64_t>(before_christ ? 1 - civil.year : civil.year), 4, out);
  out->push_back('-');
  AppendPadded(static_cast<uint64_t>(civil.month), 2, out);
  out->push_back('-');
  AppendPadded(static_cast<uint64_t>(civil.day), 2, out);
  return before_christ;
}

// Appends date and time of day; returns as AppendCivil.
bool AppendDayAndClock(int64_t micros, std::string* out) {
  const int64_t day = FloorDivide(micros, kMicrosPerDay);
  const bool before_christ = AppendCivil(day, out);
  out->push_back(' ');
  AppendClock(static_cast<uint64_t>(micros - day * kMicrosPerDay), kMicrosPerSecond, out);
  return before_christ;
}

// +01, -03:30, +00:53:28.
void AppendOffset(int32_t seconds_east, std::string* out) {
  const uint64_t magnitude = Magnitude(seconds_east);
  out->push_back(seconds_east < 0 ? '-' : '+');
  AppendPadded(magnitude / 3600, 2, out);
  if (magnitude % 3600 != 0) {
    out->push_back(':');
    AppendPadded(magnitude / 60 % 60, 2, out);
  }
  if (magnitude % 60 != 0) {
    out->push_back(':');
    AppendPadded(magnitude % 60, 2, out);
  }
}

}  // namespace

void AppendPgDate(int64_t days, std::string* out) {
  if (!AppendInfinity(days, out) && AppendCivil(days, out)) {
    out->append(" BC");
  }
}

void AppendPgTimestamp(int64_t micros, std::string* out) {
  if (!AppendInfinity(micros, out) && AppendDayAndClock(micros, out)) {
    out->append(" BC");
  }
}

void AppendPgTimestampTz(int64_t micros, const TimeZone& zone, std::string* out) {
  if (AppendInfinity(micros, out)) {
    return;
  }
  const int32_t offset = zone.OffsetAt(micros);
  const bool before_christ = AppendDayAndClock(micros + offset * kMicrosPerSecond, out);
  AppendOffset(offset, out);
  if (before_christ) {
    out->append(" BC");
  }
}

void AppendPgTimeTz(const TimeTz& time, std::string* out) {
  AppendClock(static_cast<uint64_t>(time.micros), kMicrosPerSecond, out);
  AppendOffset(time.seconds_east, out);
}

int64_t RoundSeconds(const PgType& type, int64_t micros) {
  const std::optional<int32_t> digits = SecondDigits(type);
  if (!digits.has_value() || *digits >= 6 || micros == kInfinity || micros == kMinusInfinity) {
    return micros;
  }
  static constexpr std::array<int64_t, 6> kUnits = {1'000'000, 100'000, 10'000, 1'000, 100, 10};
  const int64_t unit = kUnits[static_cast<size_t>(*digits)];
  // Halves go away from PostgreSQL's zero.
  const int64_t zero =
      type.oid == kTimestampOid || type.oid == kTimestampTzOid ? kWireEpochMicros : 0;
  return FloorDivide(micros + (unit / 2) - (micros < zero ? 1 : 0), unit) * unit;
}

}  // namespace varve::sql
