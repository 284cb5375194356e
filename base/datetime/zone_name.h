// Time zones by the names that PostgreSQL takes.
//
// Pure functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

namespace varve {

struct NamedZone {
  std::string name;                     // in its usual spelling; empty: a number of hours
  std::optional<absl::TimeZone> rules;  // nullopt: the offset is fixed
  int32_t seconds_east = 0;             // of UTC, without rules
};

// "UTC", "Europe/Berlin" (of the system's time zone database), hours east of UTC ("2", "-3.5"), and
// POSIX's "<+02>-02", "EST5", whose sign means west.
std::optional<NamedZone> FindZone(std::string_view name);

// The zone of a time's text or of AT TIME ZONE. There a common abbreviation is a fixed offset, even
// if the database has a zone of that name, like "CET", and a number counts west.
std::optional<absl::TimeZone> FindZoneOfValue(std::string_view name);

// Seconds east of UTC at a time of the zone's own clocks. A skipped time has the offset before the
// change and a repeated one the offset after it, as in PostgreSQL.
int32_t OffsetOfLocalTime(const absl::TimeZone& zone, int64_t local_micros);

}  // namespace varve
