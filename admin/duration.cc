#include "admin/duration.h"

#include "base/datetime/interval_fields.h"

namespace varve {
std::optional<absl::Duration> ParseDuration(std::string_view text) {
  const std::optional<Interval> age = ParseAge(text);
  if (!age.has_value()) return std::nullopt;
  const Interval& interval = *age;
  constexpr absl::Duration kDay = absl::Hours(24);
  constexpr absl::Duration kYear = absl::Hours(8766);
  const absl::Duration sum = interval.months / 12 * kYear + interval.months % 12 * 30 * kDay +
                             interval.days * kDay + absl::Microseconds(interval.micros);
  if (sum < absl::ZeroDuration() || sum > kLongestDuration) {
    return std::nullopt;
  }
  return sum;
}

}  // namespace varve
