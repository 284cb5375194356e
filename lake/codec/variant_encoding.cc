#include "lake/codec/variant_encoding.h"

#include <cstddef>
#include <cstdint>

namespace varve {

bool IsEncodedVariant(std::string_view bytes) {
  if (bytes.empty()) return false;
  // The header has the version in its low four bits, and the width of numbers in its top two.
  const auto header = static_cast<uint8_t>(bytes.front());
  if ((header & 0x0fU) != 1) return false;
  const size_t width = (header >> 6U) + 1;
  bytes.remove_prefix(1);
  const size_t numbers = bytes.size() / width;
  const auto number_at = [&](size_t index) {
    uint64_t number = 0;
    for (size_t i = width; i-- > 0;) {
      number = number << 8U | static_cast<uint8_t>(bytes[index * width + i]);
    }
    return number;
  };
  // The count of names is followed by an offset for each name, and one for the end of the last.
  if (numbers < 2 || number_at(0) > numbers - 2 || number_at(1) != 0) return false;
  const uint64_t names = number_at(0);
  return (names + 2) * width + number_at(names + 1) < bytes.size();
}

std::optional<std::string> BytesOfBlobText(std::string_view text, BlobText form) {
  std::string scratch;
  Datum value;
  if (!ParseDatum(TypeKind::kBlob, text, form, &scratch, &value).ok()) return std::nullopt;
  return std::string(value.bytes());
}

std::string EscapedBlobText(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  text.reserve(4 * bytes.size());
  for (const char byte : bytes) {
    const auto bits = static_cast<uint8_t>(byte);
    text.append({'\\', 'x', kDigits[bits >> 4U], kDigits[bits & 0x0fU]});
  }
  return text;
}

}  // namespace varve
