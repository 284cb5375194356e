// What a user may do in one lake. admin::Caller derives it from roles and privileges.
//
// Thread-safety: values.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/strings.h"

namespace varve {

// A set of the bits below. They are stored with users, so their values are fixed.
using Privileges = uint32_t;

namespace privilege {
inline constexpr Privileges kSelect = 1 << 0;
inline constexpr Privileges kInsert = 1 << 1;
inline constexpr Privileges kUpdate = 1 << 2;
inline constexpr Privileges kDelete = 1 << 3;
inline constexpr Privileges kAlter = 1 << 4;
inline constexpr Privileges kDrop = 1 << 5;
inline constexpr Privileges kCreate = 1 << 6;
inline constexpr Privileges kUsage = 1 << 7;
inline constexpr Privileges kConnect = 1 << 8;
inline constexpr Privileges kMerge = 1 << 9;  // of branches; it is no part of kAll

inline constexpr Privileges kOnRows = kSelect | kInsert | kUpdate | kDelete;
inline constexpr Privileges kOnTables = kOnRows | kAlter | kDrop;
inline constexpr Privileges kWriting = (kOnTables & ~kSelect) | kCreate;
inline constexpr Privileges kAll = kOnTables | kCreate | kUsage | kConnect;
}  // namespace privilege

// A schema, table or view. The UUID distinguishes it from an object of a recreated lake.
struct LakeObject {
  int64_t id = 0;
  std::string uuid;

  bool operator==(const LakeObject&) const = default;
};

struct LakeRights {
  struct OnObject {
    LakeObject object;
    Privileges privileges = 0;  // of a schema: also on everything in it

    bool operator==(const OnObject&) const = default;
  };

  Privileges everywhere = 0;
  std::vector<OnObject> objects;
  bool may_change_history = false;
  bool may_drop_lake = false;
  bool is_confined_to_ref = false;  // the user reads all of this branch or tag, but not all of main
  // SELECT on the tables that users have added to the metadata schema, but for these names in lower
  // case. nullopt: on none.
  std::optional<std::set<std::string>> reads_own_tables_except = std::nullopt;

  static LakeRights Unlimited() {
    return {.everywhere = privilege::kAll, .may_change_history = true, .may_drop_lake = true};
  }

  bool reads_all() const { return (everywhere & privilege::kSelect) != 0; }
  bool writes_all() const { return everywhere == privilege::kAll; }
  bool ReadsOwnTable(std::string_view name) const {
    if (!reads_own_tables_except.has_value()) return false;
    const std::string lower = AsciiStrToLower(name);
    return !lower.starts_with("ducklake_") && !lower.starts_with("varve_") &&
           !reads_own_tables_except->contains(lower);
  }
  // What is held on at least one object.
  Privileges anywhere() const {
    Privileges held = everywhere;
    for (const OnObject& grant : objects) held |= grant.privileges;
    return held;
  }

  bool operator==(const LakeRights&) const = default;
};

}  // namespace varve
