#include "lake/pruning/key_order.h"

#include <bit>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/text.h"
#include "tiers/statistics_keys.h"

namespace varve {
namespace {

bool HasYear(const Type& type) {
  return type.kind() >= TypeKind::kDate && type.kind() <= TypeKind::kTimestampNs &&
         type.kind() != TypeKind::kTime;
}

// Excludes NaN, infinities, and years outside 1 to 9999, which readers of texts disagree on.
bool IsFiniteText(const Type& type, const std::string& text) {
  return !text.empty() && absl::ascii_isdigit(text.back()) &&
         (!HasYear(type) || (text.find('-') == 4 && !absl::StrContains(text, "BC")));
}

ValueOrder OrderOfKey(const StatisticsCondition& comparison, const Type& type, int128_t key) {
  const std::optional<Datum> value = ValueOfKey(type, key);
  std::string text;
  if (value.has_value()) AppendText(type, *value, &text);
  return IsFiniteText(type, text) ? comparison.order(Datum::Bytes(text)) : ValueOrder::kError;
}

// Whether keys that no row has still print in their order.
bool MayExtrapolate(const Type& type) {
  return HasYear(type) || type.kind() == TypeKind::kInt32 || type.kind() == TypeKind::kInt64;
}

std::string BytesOfKey(int128_t key) {
  std::string bytes(kKeyPrefixSize, '\0');
  auto rest = static_cast<uint128_t>(key);
  for (size_t i = kKeyPrefixSize; i-- > 0; rest >>= 8) bytes[i] = static_cast<char>(rest);
  return bytes;
}

// The first key in [low, high] whose order is at least `order`.
std::optional<int128_t> FirstKeyAt(ValueOrder order, const StatisticsCondition& comparison,
                                   const Type& type, int128_t low, int128_t high) {
  if (OrderOfKey(comparison, type, high) < order) return std::nullopt;
  while (low < high) {
    const uint128_t distance = static_cast<uint128_t>(high) - static_cast<uint128_t>(low);
    const int128_t middle = low + static_cast<int128_t>(distance / 2);
    if (OrderOfKey(comparison, type, middle) < order) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace

Outcomes OutcomesBetween(ValueOrder low, ValueOrder high, Comparison op) {
  if (high > ValueOrder::kGreater || low > high) return outcome::kAny;
  const bool has_equal = low <= ValueOrder::kEqual && high >= ValueOrder::kEqual;
  return OutcomeOf(low, op) | OutcomeOf(has_equal ? ValueOrder::kEqual : low, op) |
         OutcomeOf(high, op);
}

Outcomes OutcomesOfKeys(const StatisticsCondition& comparison, const Type& type, int128_t low,
                        int128_t high) {
  if (!comparison.keeps_order(type)) return outcome::kAny;
  if (HasExactKeys(type)) {
    return OutcomesBetween(OrderOfKey(comparison, type, low), OrderOfKey(comparison, type, high),
                           comparison.op);
  }
  // The key of a string is a prefix, padded with zeros. No UTF-8 text goes on with the byte 0xff.
  std::string first = BytesOfKey(low);
  first.erase(first.find_last_not_of('\0') + 1);
  const std::string last = BytesOfKey(high) + '\xff';
  return OutcomesBetween(comparison.order(Datum::Bytes(first)),
                         comparison.order(Datum::Bytes(last)), comparison.op);
}

Outcomes KeyOutcomesCache::Of(const Type& type, int128_t low, int128_t high) {
  if (type_ == type && low == low_ && high == high_) return outcomes_;
  if (type_ == type && low_ <= low && low <= high && std::has_single_bit(outcomes_)) {
    if (high <= high_) return outcomes_;
    if (MayExtrapolate(type)) {
      const int128_t further = high + (high - low_);
      if (OutcomesOfKeys(*comparison_, type, low_, further) == outcomes_) {
        high_ = further;
        return outcomes_;
      }
    }
  }
  type_ = type;
  low_ = low;
  high_ = high;
  outcomes_ = OutcomesOfKeys(*comparison_, type, low, high);
  return outcomes_;
}

std::optional<KeyThresholds> FindThresholds(const StatisticsCondition& comparison, const Type& type,
                                            int128_t low, int128_t high) {
  if (!HasExactKeys(type) || OutcomesOfKeys(comparison, type, low, high) == outcome::kAny) {
    return std::nullopt;
  }
  return KeyThresholds{
      .first_not_less = FirstKeyAt(ValueOrder::kEqual, comparison, type, low, high),
      .first_greater = FirstKeyAt(ValueOrder::kGreater, comparison, type, low, high)};
}

}  // namespace varve
