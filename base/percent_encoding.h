// Percent-encoding, as in URLs and Hive's folder names.
//
// Thread-safety: a free function.
#pragma once

#include <string>
#include <string_view>

namespace varve {

// A '%' without two hexadecimal digits stays. `is_form`: '+' stands for a space.
std::string PercentDecode(std::string_view text, bool is_form = false);

}  // namespace varve
