// Counts the characters of UTF-8 texts. Each byte that is no continuation byte begins one, also in
// an invalid text.
//
// Thread-safety: pure functions.
#pragma once

#include <cstddef>
#include <string_view>

namespace varve {

constexpr bool IsUtf8Continuation(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0) == 0x80;
}

size_t CountCharacters(std::string_view text);

// Where the character with this number begins, counted from 0; the text's size if it has none.
size_t OffsetOfCharacter(std::string_view text, size_t number);

}  // namespace varve
