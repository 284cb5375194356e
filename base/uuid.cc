#include "base/uuid.h"

#include <array>
#include <cstdint>
#include <random>

#include "absl/strings/str_format.h"
#include "absl/time/clock.h"

namespace varve {

std::string RandomUuid() {
  std::random_device device;
  std::array<uint32_t, 4> words;
  for (uint32_t& word : words) {
    word = static_cast<uint32_t>(device());
  }
  words[1] = (words[1] & 0xffff'0fffU) | 0x4000U;       // version 4
  words[2] = (words[2] & 0x3fff'ffffU) | 0x8000'0000U;  // variant 1
  return absl::StrFormat("%08x-%04x-%04x-%04x-%04x%08x", words[0], words[1] >> 16,
                         words[1] & 0xffffU, words[2] >> 16, words[2] & 0xffffU, words[3]);
}

std::string TimeOrderedUuid() {
  const int64_t now = absl::ToUnixMillis(absl::Now());
  return absl::StrFormat("%08x-%04x-7%s", now >> 16, now & 0xffff, RandomUuid().substr(15));
}

}  // namespace varve
