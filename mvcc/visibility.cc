#include "mvcc/visibility.h"

#if defined(__x86_64__)
#include <immintrin.h>
#endif

#include <array>
#include <bit>
#include <cassert>
#include <limits>

namespace varve {
namespace {

#if defined(__x86_64__)
constexpr size_t kRowsPerMask = 8;

// For each mask, the numbers of its set bits, one in each byte.
constexpr auto kSetBitsOfMask = [] {
  std::array<uint64_t, 1U << kRowsPerMask> table{};
  for (size_t mask = 0; mask < table.size(); ++mask) {
    for (size_t bit = kRowsPerMask; bit-- > 0;) {
      if ((mask >> bit & 1U) != 0) table[mask] = table[mask] << 8 | bit;
    }
  }
  return table;
}();

// A bit for each of eight snapshots that is above `at`. AVX2 compares only signed numbers.
[[gnu::target("avx2")]] unsigned MaskOfLater(const int64_t* snapshots, SnapshotId at) {
  const __m256i sign = _mm256_set1_epi64x(std::numeric_limits<int64_t>::min());
  const __m256i bound = _mm256_set1_epi64x(static_cast<int64_t>(at)) ^ sign;
  unsigned mask = 0;
  for (const size_t first : {0, 4}) {
    const __m256i four = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(snapshots + first));
    const __m256i later = _mm256_cmpgt_epi64(four ^ sign, bound);
    mask |= static_cast<unsigned>(_mm256_movemask_pd(_mm256_castsi256_pd(later))) << first;
  }
  return mask;
}

[[gnu::target("avx2,popcnt")]] size_t SelectVisibleWithAvx2(const int64_t* begins,
                                                            const int64_t* ends,
                                                            const uint8_t* has_no_end, size_t from,
                                                            size_t to, SnapshotId at,
                                                            uint32_t* selection) {
  assert((to - from) % kRowsPerMask == 0);
  size_t selected = 0;
  for (size_t row = from; row < to; row += kRowsPerMask) {
    const auto live = static_cast<unsigned>(
        _mm_movemask_epi8(_mm_cmpgt_epi8(_mm_loadu_si64(has_no_end + row), _mm_setzero_si128())));
    const unsigned visible = ~MaskOfLater(begins + row, at) & (live | MaskOfLater(ends + row, at));
    const __m256i offsets = _mm256_cvtepu8_epi32(_mm_loadu_si64(&kSetBitsOfMask[visible]));
    _mm256_storeu_si256(reinterpret_cast<__m256i*>(selection + selected),
                        _mm256_add_epi32(offsets, _mm256_set1_epi32(static_cast<int>(row))));
    selected += static_cast<size_t>(std::popcount(visible));
  }
  return selected;
}
#endif

}  // namespace

size_t SelectVisible(std::span<const SnapshotId> begins, std::span<const SnapshotId> ends,
                     SnapshotId at, uint32_t* selection) {
  assert(begins.size() == ends.size());
  // visible := begin <= at & at < end. Written without a branch: the row number is always stored,
  // and the cursor advances only past visible ones.
  size_t selected = 0;
  for (size_t row = 0; row < begins.size(); ++row) {
    selection[selected] = static_cast<uint32_t>(row);
    selected += static_cast<size_t>(begins[row] <= at) & static_cast<size_t>(at < ends[row]);
  }
  return selected;
}

size_t SelectVisible(std::span<const int64_t> begins, std::span<const int64_t> ends,
                     std::span<const uint8_t> has_no_end, size_t from, size_t to, SnapshotId at,
                     uint32_t* selection) {
  assert(begins.size() == ends.size() && ends.size() == has_no_end.size());
  assert(from <= to && to <= begins.size());
  // visible := begin <= at & (no end | at < end), as above.
  size_t selected = 0;
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2")) {
    const size_t rest = to - (to - from) % kRowsPerMask;
    selected = SelectVisibleWithAvx2(begins.data(), ends.data(), has_no_end.data(), from, rest, at,
                                     selection);
    from = rest;
  }
#endif
  for (size_t row = from; row < to; ++row) {
    selection[selected] = static_cast<uint32_t>(row);
    selected += static_cast<size_t>(static_cast<SnapshotId>(begins[row]) <= at) &
                (static_cast<size_t>(has_no_end[row]) |
                 static_cast<size_t>(at < static_cast<SnapshotId>(ends[row])));
  }
  return selected;
}

}  // namespace varve
