#include "admin/caller.h"

#include <algorithm>

#include "base/status.h"

namespace varve::admin {
namespace {

// An empty name stands for the database.
Privileges HeldOnWhole(const Caller& caller, std::string_view metadata_schema) {
  Privileges held = 0;
  for (const PrivilegeGrant& grant : caller.privileges) {
    if (grant.target.metadata_schema == metadata_schema && !grant.target.object.has_value()) {
      held |= grant.privileges;
    }
  }
  return held;
}

}  // namespace

void Caller::AddGrantsOf(const User& holder, std::string_view database,
                         std::optional<Role> default_role) {
  const std::optional<Role> limit = holder.has_default_role ? default_role : Role::kAdmin;
  lake_role = std::max(lake_role, std::min(holder.RoleOn(database), limit));
  server_role = std::max(server_role, std::min(holder.RoleOn(""), limit));
  for (const PrivilegeGrant& grant : holder.privileges) {
    if (grant.target.database.empty() || grant.target.database == database) {
      privileges.push_back(grant);
    }
  }
}

bool Caller::may_create_schemas() const {
  return lake_role >= Role::kWriter || (HeldOnWhole(*this, "") & privilege::kCreate) != 0;
}

std::optional<Role> Caller::RoleIn(std::string_view metadata_schema) const {
  const Privileges held = HeldOnWhole(*this, metadata_schema);
  std::optional<Role> implied;
  if ((held & HeldOnWhole(*this, "") & privilege::kCreate) != 0) {
    implied = Role::kMaintainer;  // in PostgreSQL, it would create and own the lake's tables
  } else if ((held & privilege::kOnRows) == privilege::kOnRows) {
    implied = Role::kWriter;
  } else if ((held & privilege::kSelect) != 0) {
    implied = Role::kReader;
  }
  return std::max(lake_role, implied);
}

LakeRights Caller::RightsIn(std::string_view metadata_schema) const {
  const std::optional<Role> role = RoleIn(metadata_schema);
  if (role >= Role::kWriter) {
    return {.everywhere = privilege::kAll,
            .may_change_history = role >= Role::kMaintainer,
            .may_drop_lake = role == Role::kAdmin};
  }
  LakeRights rights = {.everywhere = HeldOnWhole(*this, metadata_schema)};
  if (role.has_value()) rights.everywhere |= privilege::kSelect | privilege::kUsage;
  for (const PrivilegeGrant& grant : privileges) {
    if (grant.target.metadata_schema == metadata_schema && grant.target.object.has_value()) {
      rights.objects.push_back({*grant.target.object, grant.privileges});
    }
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
  return caller;
}

}  // namespace varve::admin
