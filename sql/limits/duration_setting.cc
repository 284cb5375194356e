#include "sql/limits/duration_setting.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/strings.h"

namespace varve::sql {

absl::Duration DurationOfSetting(std::string_view value) {
  const size_t digits = std::min(value.find_first_not_of("0123456789"), value.size());
  const int64_t number = ParseNumber<int64_t>(value.substr(0, digits)).value_or(0);
  std::string_view unit = value.substr(digits);
  unit.remove_prefix(std::min(unit.find_first_not_of(' '), unit.size()));
  const absl::Duration one = unit == "us"    ? absl::Microseconds(1)
                             : unit == "s"   ? absl::Seconds(1)
                             : unit == "min" ? absl::Minutes(1)
                             : unit == "h"   ? absl::Hours(1)
                             : unit == "d"   ? absl::Hours(24)
                                             : absl::Milliseconds(1);
  constexpr int64_t kMost = int64_t{1} << 31;  // as PostgreSQL's integers
  return std::min(number, kMost) * one;
}

std::string SettingOfDuration(absl::Duration duration) {
  constexpr std::pair<std::string_view, int64_t> kUnits[] = {
      {"d", 86'400'000}, {"h", 3'600'000}, {"min", 60'000}, {"s", 1'000}};
  const int64_t milliseconds =
      absl::ToInt64Milliseconds(absl::Ceil(duration, absl::Milliseconds(1)));
  if (milliseconds == 0) return "0";
  for (const auto& [unit, length] : kUnits) {
    if (milliseconds % length == 0) return StrCat(milliseconds / length, unit);
  }
  return StrCat(milliseconds, "ms");
}

}  // namespace varve::sql
