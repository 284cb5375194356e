// Numbers and lists as messages show them.
//
// Thread-safety: pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace varve {

// "1,234,567"
std::string WithThousands(uint64_t number);

// "1 row", "1,234 rows".
std::string Counted(uint64_t n, std::string_view what);

// "a, b, c and 35 more". Requires: at least one name.
std::string FirstOf(const std::vector<std::string>& names);

}  // namespace varve
