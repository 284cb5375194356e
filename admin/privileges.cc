#include "admin/privileges.h"

#include <utility>
#include <vector>

#include "admin/granted_database.h"
#include "base/strings.h"
#include "refs/ref_name.h"

namespace varve {
namespace {

// Synonyms come last.
constexpr std::pair<std::string_view, Privileges> kPrivilegeNames[] = {
    {"select", privilege::kSelect},   {"insert", privilege::kInsert},
    {"update", privilege::kUpdate},   {"delete", privilege::kDelete},
    {"alter", privilege::kAlter},     {"drop", privilege::kDrop},
    {"create", privilege::kCreate},   {"usage", privilege::kUsage},
    {"connect", privilege::kConnect}, {"merge", privilege::kMerge},
    {"truncate", privilege::kDelete}, {"temporary", privilege::kConnect},
    {"temp", privilege::kConnect}};

}  // namespace

std::string PrivilegeGrant::ToText() const {
  std::vector<std::string_view> names;
  Privileges left = privileges;
  for (const auto& [name, bit] : kPrivilegeNames) {
    if ((left & bit) != 0) names.push_back(name);
    left &= ~bit;
  }
  return StrCat(StrJoin(names, ", "), " on ", label);
}

bool LaterTables::AppliesIn(std::string_view database) const {
  return GrantCovers(target.database, database) &&
         IsGrantOnRefs(target.database) != DatabaseName::Split(database).is_main();
}

std::string LaterTables::ToText() const {
  return StrCat("select on later tables of schema ", target.metadata_schema);
}

std::optional<Privileges> ParsePrivilege(std::string_view name) {
  for (const auto& [known, bit] : kPrivilegeNames) {
    if (EqualsIgnoreCase(name, known)) return bit;
  }
  return std::nullopt;
}

}  // namespace varve
