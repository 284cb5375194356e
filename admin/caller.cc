#include "admin/caller.h"

#include <algorithm>

#include "admin/granted_database.h"
#include "base/status.h"
#include "catalog/catalog_set.h"
#include "refs/ref_name.h"

namespace varve::admin {
namespace {

// Where rights count: in the caller's database, or on main of its lake.
enum class Where : uint8_t { kHere, kOnMain };

// An empty name stands for the database.
Privileges HeldOnWhole(const Caller& caller, std::string_view metadata_schema,
                       Where where = Where::kHere) {
  Privileges held = 0;
  for (const PrivilegeGrant& grant : caller.privileges) {
    if (where == Where::kOnMain && IsGrantOnRefs(grant.target.database)) continue;
    if (grant.target.metadata_schema == metadata_schema && !grant.target.object.has_value()) {
      held |= grant.privileges;
    }
  }
  return held;
}

std::optional<Role> ImpliedRole(const Caller& caller, std::string_view metadata_schema,
                                Where where) {
  const Privileges held = HeldOnWhole(caller, metadata_schema, where);
  if ((held & HeldOnWhole(caller, "", where) & privilege::kCreate) != 0) {
    return Role::kMaintainer;  // in PostgreSQL, it would create and own the lake's tables
  }
  if ((held & privilege::kOnRows) == privilege::kOnRows) return Role::kWriter;
  return (held & privilege::kSelect) != 0 ? std::optional(Role::kReader) : std::nullopt;
}

bool ReadsMain(const Caller& caller, std::string_view metadata_schema) {
  return (caller.lake_role.has_value() && !caller.has_role_by_pattern_only) ||
         ImpliedRole(caller, metadata_schema, Where::kOnMain).has_value();
}

// Whether PUBLIC has CONNECT on the database, or USAGE on a metadata schema if one is named. Of a
// grant and a revocation that both apply, the narrower one counts.
bool IsOpenToPublic(const User& everybody, std::string_view database,
                    std::string_view metadata_schema) {
  const Privileges gate = metadata_schema.empty() ? privilege::kConnect : privilege::kUsage;
  const auto applies = [&](const PrivilegeGrant& grant) {
    return (grant.privileges & gate) != 0 && GrantCovers(grant.target.database, database) &&
           grant.target.metadata_schema == metadata_schema && !grant.target.object.has_value();
  };
  const auto is_granted_within = [&](std::string_view outer) {
    return std::ranges::any_of(everybody.privileges, [&](const PrivilegeGrant& grant) {
      return applies(grant) && GrantCovers(outer, grant.target.database);
    });
  };
  for (const PrivilegeGrant& withheld : everybody.withheld) {
    if (applies(withheld) && !is_granted_within(withheld.target.database)) return false;
  }
  return metadata_schema.empty() || metadata_schema == kPublicSchema || is_granted_within("");
}

bool HasRightsIn(const Caller& caller, std::string_view metadata_schema) {
  return caller.lake_role.has_value() ||
         std::ranges::any_of(caller.privileges, [&](const PrivilegeGrant& grant) {
           return grant.target.metadata_schema == metadata_schema;
         });
}

}  // namespace

void Caller::AddGrantsOf(const User& holder, std::string_view database,
                         std::optional<Role> default_role) {
  const std::optional<Role> limit = holder.has_default_role ? default_role : Role::kAdmin;
  const std::string_view lake = DatabaseName::Split(database).lake;
  const bool has_role_on_main = (lake_role.has_value() && !has_role_by_pattern_only) ||
                                std::min(holder.RoleOn(lake), limit).has_value();
  lake_role = std::max(lake_role, std::min(holder.RoleOn(database), limit));
  has_role_by_pattern_only = lake_role.has_value() && !has_role_on_main;
  server_role = std::max(server_role, std::min(holder.RoleOn(""), limit));
  const auto is_on_refs = [&](std::string_view granted) {
    return IsGrantOnRefs(granted) && GrantCovers(DatabaseName::Split(granted).lake, lake);
  };
  for (const UserGrant& grant : holder.grants) has_grants_on_refs |= is_on_refs(grant.lake);
  for (const PrivilegeGrant& grant : holder.privileges) {
    has_grants_on_refs |= is_on_refs(grant.target.database);
    if (GrantCovers(grant.target.database, database)) privileges.push_back(grant);
  }
}

void Caller::AddGrantsOfPublic(const User& everybody, std::string_view database) {
  if (!may_connect() && !IsOpenToPublic(everybody, database, "")) return;
  const auto may_use = [&](std::string_view schema) {
    return schema.empty() || HasRightsIn(*this, schema) ||
           IsOpenToPublic(everybody, database, schema);
  };
  for (const LaterTables& tables : everybody.later_tables) {
    if (tables.AppliesIn(database) && may_use(tables.target.metadata_schema)) {
      later_tables.push_back(tables);
    }
  }
  User usable = {.privileges = everybody.privileges};
  std::erase_if(usable.privileges, [&](const PrivilegeGrant& grant) {
    return !may_use(grant.target.metadata_schema);
  });
  AddGrantsOf(usable, database);
}

bool Caller::may_create_schemas() const {
  return lake_role >= Role::kWriter || (HeldOnWhole(*this, "") & privilege::kCreate) != 0;
}

bool Caller::has_merge_privilege() const {
  return (HeldOnWhole(*this, "") & privilege::kMerge) != 0;
}

std::optional<Role> Caller::RoleIn(std::string_view metadata_schema) const {
  return std::max(lake_role, ImpliedRole(*this, metadata_schema, Where::kHere));
}

LakeRights Caller::RightsIn(std::string_view metadata_schema) const {
  const std::optional<Role> role = RoleIn(metadata_schema);
  const bool is_confined = role.has_value() && !ReadsMain(*this, metadata_schema);
  if (role >= Role::kWriter) {
    return {.everywhere = privilege::kAll,
            .may_change_history = role >= Role::kMaintainer,
            .may_drop_lake = role == Role::kAdmin,
            .is_confined_to_ref = is_confined};
  }
  LakeRights rights = {.everywhere = HeldOnWhole(*this, metadata_schema),
                       .is_confined_to_ref = is_confined};
  if (role.has_value()) rights.everywhere |= privilege::kSelect | privilege::kUsage;
  for (const PrivilegeGrant& grant : privileges) {
    if (grant.target.metadata_schema == metadata_schema && grant.target.object.has_value()) {
      rights.objects.push_back({*grant.target.object, grant.privileges});
    }
  }
  for (const LaterTables& tables : later_tables) {
    if (tables.target.metadata_schema != metadata_schema) continue;
    rights.everywhere |= privilege::kUsage;
    rights.reads_own_tables_except = tables.earlier;
  }
  return rights;
}

absl::StatusOr<Caller> LoadCaller(const Catalog& users, std::string_view name,
                                  std::string_view database, std::optional<Role> default_role) {
  Caller caller;
  std::vector<std::string> holders = {std::string(name)};
  for (size_t i = 0; i < holders.size(); ++i) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<User> holder, FindUser(users, holders[i]));
    if (!holder.has_value()) continue;
    if (i == 0) {
      caller.user = holder->name;
      caller.user_created = holder->created;
    }
    caller.AddGrantsOf(*holder, database, default_role);
    for (const std::string& group : holder->groups) {
      if (caller.groups.insert(group).second) holders.push_back(group);
    }
  }
  if (caller.user.empty()) return caller;
  VARVE_ASSIGN_OR_RETURN(const User everybody, LoadPublic(users));
  caller.AddGrantsOfPublic(everybody, database);
  return caller;
}

}  // namespace varve::admin
