#include "sql/joins/radix_sort.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

namespace varve::sql {
namespace {

constexpr int kHalfBits = 32;
constexpr int kDigitBits = 11;  // three of them cover half a key
constexpr uint32_t kDigitMask = (1 << kDigitBits) - 1;
// Fewer take less time than the counts of the digits.
constexpr size_t kFewestRadixRows = 256;

// Each row moves with its key, since looking that up in each pass would miss the cache.
struct RadixEntry {
  uint32_t key;
  uint32_t row;
};

// Where the next entry goes in a pass of counting sort, by digit.
class DigitPlaces {
 public:
  void Count(uint32_t key) { ++places_[key & kDigitMask]; }
  void EndCounting() {
    for (uint32_t next = 0; uint32_t & place : places_) next += std::exchange(place, next);
  }
  uint32_t Take(uint32_t key) { return places_[key & kDigitMask]++; }

 private:
  std::array<uint32_t, kDigitMask + 1> places_{};
};

// Each pass counts the digits of the next. `most` bounds the keys.
template <typename KeyOf>
void SortByHalfKeys(KeyOf key_of, uint32_t most, std::span<uint32_t> rows) {
  DigitPlaces next;
  const auto pass = [&next, size = rows.size()](auto entry_at) {
    DigitPlaces places = std::exchange(next, {});
    places.EndCounting();
    auto sorted = std::make_unique_for_overwrite<RadixEntry[]>(size);
    for (size_t i = 0; i < size; ++i) {
      const auto [key, row] = entry_at(i);
      sorted[places.Take(key)] = {key >> kDigitBits, row};
      next.Count(key >> kDigitBits);
    }
    return sorted;
  };
  for (const uint32_t row : rows) next.Count(key_of(row));
  if (most <= kDigitMask) {
    next.EndCounting();
    for (const uint32_t row : std::vector(rows.begin(), rows.end()))
      rows[next.Take(key_of(row))] = row;
    return;
  }
  auto entries = pass([=](size_t i) { return RadixEntry{key_of(rows[i]), rows[i]}; });
  if (most >> kDigitBits > kDigitMask) entries = pass([&](size_t i) { return entries[i]; });
  next.EndCounting();
  for (const auto [key, row] : std::span(entries.get(), rows.size())) rows[next.Take(key)] = row;
}

}  // namespace

void SortByIntegers(std::span<const int64_t> keys, bool descending, std::span<uint32_t> rows) {
  const uint64_t flipped = descending ? INT64_MAX : uint64_t{1} << 63;
  const auto rank_of = [=](uint32_t row) { return static_cast<uint64_t>(keys[row]) ^ flipped; };
  if (std::ranges::is_sorted(rows, {}, rank_of)) return;
  if (rows.size() < kFewestRadixRows) {
    std::ranges::stable_sort(rows, {}, rank_of);
    return;
  }
  uint64_t least = UINT64_MAX;
  uint64_t most = 0;
  for (const uint32_t row : rows) {
    least = std::min(least, rank_of(row));
    most = std::max(most, rank_of(row));
  }
  for (const int shift : {0, kHalfBits}) {
    const uint64_t range = (most - least) >> shift;
    if (range == 0) break;
    SortByHalfKeys(
        [=](uint32_t row) { return static_cast<uint32_t>((rank_of(row) - least) >> shift); },
        static_cast<uint32_t>(std::min<uint64_t>(range, UINT32_MAX)), rows);
  }
}

}  // namespace varve::sql
