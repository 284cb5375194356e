// Time zones as the setting TimeZone names them.
//
// Thread-safety: an immutable value; copies are cheap.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace varve::sql {

class TimeZone {
 public:
  TimeZone() = default;  // UTC

  // "UTC", "Europe/Berlin" (of the system's time zone database), hours east of UTC ("2", "-3.5"),
  // and POSIX's "<+02>-02", "EST5", whose sign means west. Errors: 22023.
  static absl::StatusOr<TimeZone> Parse(std::string_view setting);
  static TimeZone Fixed(int32_t seconds_east);

  // As SHOW gives it.
  const std::string& name() const { return name_; }
  bool is_utc() const { return !zone_.has_value(); }

  // "CEST", "-01:30".
  std::string AbbreviationAt(int64_t utc_micros) const;
  // Seconds east of UTC at a time given in microseconds since 1970-01-01 00:00:00 UTC.
  int32_t OffsetAt(int64_t utc_micros) const;
  // … at a time of the zone's own clocks. What is skipped there or happens twice counts as
  // PostgreSQL has it: by the time before the clocks were put forward, and after they were put
  // back.
  int32_t OffsetOfLocal(int64_t local_micros) const;

 private:
  std::string name_ = "UTC";
  std::optional<absl::TimeZone> zone_;  // nullopt: UTC
};

}  // namespace varve::sql
