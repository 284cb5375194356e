#include "sql/values/time_zone.h"

#include <cstdlib>

#include "base/datetime/zone_name.h"
#include "base/strings.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The name PostgreSQL gives to a zone that was set by its distance: <+05:30>-05:30.
std::string FixedName(int32_t seconds_east) {
  const auto append = [](int32_t seconds, std::string* out) {
    const int32_t magnitude = std::abs(seconds);
    out->push_back(seconds < 0 ? '-' : '+');
    const int32_t hours = magnitude / 3600;
    StrAppend(out, hours < 10 ? "0" : "", hours);
    for (const int32_t part : {magnitude / 60 % 60, magnitude % 60}) {
      if (magnitude % 3600 != 0 && (part != 0 || magnitude % 60 != 0)) {
        StrAppend(out, part < 10 ? ":0" : ":", part);
      }
    }
  };
  std::string name = "<";
  append(seconds_east, &name);
  name.push_back('>');
  append(-seconds_east, &name);
  return name;
}

}  // namespace

absl::StatusOr<TimeZone> TimeZone::Parse(std::string_view setting) {
  const std::optional<NamedZone> found = FindZone(setting);
  if (!found.has_value()) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("invalid value for parameter \"TimeZone\": \"", setting, "\""));
  }
  TimeZone zone = Fixed(found->seconds_east);
  if (found->rules.has_value()) {
    zone.zone_ = found->rules;
  }
  if (!found->name.empty()) {
    zone.name_ = found->name;
  }
  return zone;
}

TimeZone TimeZone::Fixed(int32_t seconds_east) {
  TimeZone zone;
  zone.name_ = FixedName(seconds_east);
  if (seconds_east != 0) {
    zone.zone_ = absl::FixedTimeZone(seconds_east);
  }
  return zone;
}

std::string TimeZone::AbbreviationAt(int64_t utc_micros) const {
  if (name_.starts_with('<')) return name_.substr(1, name_.find('>') - 1);
  if (!zone_.has_value() || zone_->name().starts_with("Fixed/")) {
    return name_.substr(0, name_.find_first_of("+-0123456789"));
  }
  return zone_->At(absl::FromUnixMicros(utc_micros)).zone_abbr;
}

int32_t TimeZone::OffsetAt(int64_t utc_micros) const {
  return zone_.has_value() ? zone_->At(absl::FromUnixMicros(utc_micros)).offset : 0;
}

int32_t TimeZone::OffsetOfLocal(int64_t local_micros) const {
  return zone_.has_value() ? OffsetOfLocalTime(*zone_, local_micros) : 0;
}

}  // namespace varve::sql
