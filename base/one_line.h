// Texts in golden files.
//
// Thread-safety: a free function.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/str_format.h"

namespace varve {

// In single quotes, which are doubled inside; backslashes and control characters are escaped.
inline std::string QuoteOnOneLine(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) {
    if (c == '\'') {
      quoted += "''";
    } else if (c == '\\') {
      quoted += "\\\\";
    } else if (c == '\n') {
      quoted += "\\n";
    } else if (c == '\t') {
      quoted += "\\t";
    } else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
      quoted += absl::StrFormat("\\x%02x", static_cast<unsigned char>(c));
    } else {
      quoted += c;
    }
  }
  return quoted + "'";
}

}  // namespace varve
