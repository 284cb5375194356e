// hashtext, with the values of PostgreSQL on little-endian machines: clients derive the keys of
// advisory locks from it. It is Bob Jenkins' lookup3, with other initial values and with the lowest
// byte of the last word left free.

#include <array>
#include <bit>
#include <cstdint>
#include <string_view>

#include "sql/tables/system/function_family.h"

namespace varve::sql {
namespace {

using Lookup3State = std::array<uint32_t, 3>;
constexpr size_t kLookup3Block = sizeof(Lookup3State);

void MixLookup3(Lookup3State& words) {
  size_t i = 0;
  for (const int bits : {4, 6, 8, 16, 19, 4}) {
    uint32_t& previous = words[(i + 2) % 3];
    words[i] = (words[i] - previous) ^ std::rotl(previous, bits);
    i = (i + 1) % 3;
    previous += words[i];
  }
}

uint32_t FinishLookup3(Lookup3State words) {
  size_t i = 2;
  for (const int bits : {14, 11, 25, 16, 4, 14, 24}) {
    const uint32_t previous = words[(i + 2) % 3];
    words[i] = (words[i] ^ previous) - std::rotl(previous, bits);
    i = (i + 1) % 3;
  }
  return words[2];
}

void AddToLookup3(std::string_view block, Lookup3State& words) {
  for (size_t i = 0; i < block.size(); ++i) {
    const size_t place = i >= 8 && block.size() < kLookup3Block ? i + 1 : i;
    words[place / 4] += uint32_t{static_cast<uint8_t>(block[i])} << (place % 4 * 8);
  }
}

absl::Status HashText(const SystemContext& /*context*/, Arguments arguments, ColumnVector* result) {
  std::string_view rest = arguments[0].bytes();
  Lookup3State words;
  words.fill(0x9e3779b9U + 3923095U + static_cast<uint32_t>(rest.size()));
  for (; rest.size() >= kLookup3Block; rest.remove_prefix(kLookup3Block)) {
    AddToLookup3(rest.substr(0, kLookup3Block), words);
    MixLookup3(words);
  }
  AddToLookup3(rest, words);
  result->AppendInt64(static_cast<int32_t>(FinishLookup3(words)));
  return absl::OkStatus();
}

}  // namespace

std::span<const FunctionFamily> HashFunctions() {
  static constexpr FunctionFamily kFunctions[] = {
      {"hashtext", "400 text", kInt4Oid, HashText, Volatility::kImmutable},
  };
  return kFunctions;
}

}  // namespace varve::sql
