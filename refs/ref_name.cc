#include "refs/ref_name.h"

#include <algorithm>

#include "base/strings.h"

namespace varve {

absl::Status CheckRefName(std::string_view name) {
  if (name.size() > kMaxRefName) {
    return absl::InvalidArgumentError(
        StrCat("the name has ", name.size(), " bytes; at most ", kMaxRefName, " are allowed"));
  }
  if (EqualsIgnoreCase(name, kMainRef)) {
    return absl::InvalidArgumentError(StrCat("'", name, "' names the lake itself"));
  }
  const auto may_begin = [](char c) { return IsLetter(c) || IsDigit(c) || c == '_'; };
  const auto may_follow = [&](char c) { return may_begin(c) || c == '-' || c == '.' || c == '/'; };
  if (name.empty() || !may_begin(name.front()) || !std::ranges::all_of(name, may_follow)) {
    return absl::InvalidArgumentError(StrCat(
        "'", name,
        "' cannot name a branch or tag: use ASCII letters, digits, '_', '-', '.' and '/', and "
        "begin with a letter, a digit or '_'"));
  }
  // URLs lose such parts on their way, and would then name another ref.
  const std::string path = StrCat(name, "/");
  for (const std::string_view lost : {"//", "/.", "./"}) {
    if (path.find(lost) != std::string::npos) {
      return absl::InvalidArgumentError(
          StrCat("'", name,
                 "' cannot name a branch or tag: no part between slashes may be empty, or begin or "
                 "end with '.'"));
    }
  }
  return absl::OkStatus();
}

DatabaseName DatabaseName::Split(std::string_view database) {
  const size_t at = database.find('@');
  if (at == std::string_view::npos) return {.lake = database};
  DatabaseName name{.lake = database.substr(0, at), .ref = database.substr(at + 1)};
  const size_t tilde = name.ref.find('~');
  // Main has no id, so "main~1" names a ref that never exists.
  if (tilde != std::string_view::npos && name.ref.substr(0, tilde) != kMainRef) {
    name.id = name.ref.substr(tilde + 1);
    name.ref = name.ref.substr(0, tilde);
  }
  return name;
}

std::string DatabaseName::WithRef(std::string_view other) const {
  return other == kMainRef ? std::string(lake) : StrCat(lake, "@", other);
}

}  // namespace varve
