#include "base/percent_encoding.h"

#include <charconv>

namespace varve {

std::string PercentDecode(std::string_view text, bool is_form) {
  std::string decoded;
  for (; !text.empty(); text.remove_prefix(1)) {
    unsigned char byte = 0;
    if (text.size() >= 3 && text.front() == '%' &&
        std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr == text.data() + 3) {
      decoded.push_back(static_cast<char>(byte));
      text.remove_prefix(2);
    } else {
      decoded.push_back(is_form && text.front() == '+' ? ' ' : text.front());
    }
  }
  return decoded;
}

}  // namespace varve
