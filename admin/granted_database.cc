#include "admin/granted_database.h"

#include <fnmatch.h>

#include <algorithm>
#include <string>

#include "base/strings.h"
#include "refs/ref_name.h"

namespace varve {

bool IsGrantOnRefs(std::string_view granted) {
  return granted.find('@') != std::string_view::npos;
}

bool GrantCovers(std::string_view granted, std::string_view database) {
  const DatabaseName outer = DatabaseName::Split(granted);
  const DatabaseName inner = DatabaseName::Split(database);
  if (!outer.lake.empty() && outer.lake != inner.lake) return false;
  if (!IsGrantOnRefs(granted)) return true;
  // CheckGrantedDatabase admits no other wildcard than '*'.
  return !inner.is_main() &&
         ::fnmatch(std::string(outer.ref).c_str(), std::string(inner.ref).c_str(), 0) == 0;
}

absl::Status CheckGrantedDatabase(std::string_view granted) {
  if (!IsGrantOnRefs(granted)) return absl::OkStatus();
  const DatabaseName name = DatabaseName::Split(granted);
  const auto refusal = [&](std::string_view why) {
    return absl::InvalidArgumentError(StrCat("cannot grant on '", granted, "': ", why));
  };
  if (name.lake.empty() || name.lake.find('*') != std::string_view::npos) {
    return refusal("name one lake before '@'");
  }
  if (name.is_main()) {
    return refusal(StrCat("rights on main extend to all refs, so grant on '", name.lake, "'"));
  }
  std::string example(name.ref);
  std::ranges::replace(example, '*', '_');
  return CheckRefName(example).ok() && !name.id.has_value()
             ? absl::OkStatus()
             : refusal(
                   "expected the name of a branch or tag after '@', with '*' for any characters");
}

}  // namespace varve
