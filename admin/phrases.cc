#include "admin/phrases.h"

#include "base/strings.h"

namespace varve {

std::string WithThousands(uint64_t number) {
  const std::string digits = StrCat(number);
  std::string text;
  for (size_t i = 0; i < digits.size(); ++i) {
    if (i > 0 && (digits.size() - i) % 3 == 0) {
      text.push_back(',');
    }
    text.push_back(digits[i]);
  }
  return text;
}

std::string Counted(uint64_t n, std::string_view what) {
  return StrCat(WithThousands(n), " ", what, n == 1 ? "" : "s");
}

std::string FirstOf(const std::vector<std::string>& names) {
  constexpr size_t kMostNamed = 3;
  if (names.size() == 1) {
    return names.front();
  }
  const size_t named = names.size() <= kMostNamed + 1 ? names.size() - 1 : kMostNamed;
  const std::vector<std::string> first(names.begin(),
                                       names.begin() + static_cast<std::ptrdiff_t>(named));
  const size_t others = names.size() - named;
  return StrCat(StrJoin(first, ", "), " and ",
                others == 1 ? names.back() : StrCat(others, " more"));
}

}  // namespace varve
