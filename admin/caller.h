// Who is asking, and with which rights in the database of the connection. SQL, HTTP and commands
// all decide from this.
//
// Thread-safety: values and free functions.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "admin/users.h"

namespace varve::admin {

struct Caller {
  std::string user;                 // authenticated by password; otherwise empty
  std::string actor;                // for the audit log; empty: this process
  std::optional<Role> lake_role;    // on the lake of the connection
  std::optional<Role> server_role;  // on all lakes
  std::vector<PrivilegeGrant> privileges;
  std::set<std::string, std::less<>> groups;  // also indirect ones
  absl::Time user_created;                    // distinguishes it from a later user of the same name
  bool is_anonymous = false;                  // admitted only because there were no users
  bool has_role_by_pattern_only = false;      // so it has none on main
  bool has_grants_on_refs = false;            // of this lake, whichever they are
  std::vector<LaterTables> later_tables = {};

  // A process that has opened the catalog's files itself.
  static Caller ThisProcess() { return {.lake_role = Role::kAdmin, .server_role = Role::kAdmin}; }

  // Adds the grants of a user or group on LAKE or LAKE@REF. `default_role` limits a role that was
  // never chosen.
  void AddGrantsOf(const User& holder, std::string_view database,
                   std::optional<Role> default_role = Role::kWriter);

  // Adds those of PUBLIC that PostgreSQL would let it use: with CONNECT on the database and USAGE
  // on the metadata schema, its own or PUBLIC's. Requires: all its own were added.
  void AddGrantsOfPublic(const User& everybody, std::string_view database);

  bool may_connect() const {
    return lake_role.has_value() || !privileges.empty() || !later_tables.empty();
  }
  bool may_create_schemas() const;
  bool has_merge_privilege() const;
  // `lake_role`, or the higher one that the privileges on a whole metadata schema amount to.
  std::optional<Role> RoleIn(std::string_view metadata_schema) const;
  LakeRights RightsIn(std::string_view metadata_schema) const;
  // Whether it could still manage users if no admin were left.
  Lockout lockout() const {
    return user.empty() && !is_anonymous ? Lockout::kImpossible : Lockout::kPossible;
  }

  bool operator==(const Caller&) const = default;
};

// A stored user with the rights of its groups and of PUBLIC. One that does not exist has no name
// and no rights.
absl::StatusOr<Caller> LoadCaller(const Catalog& users, std::string_view name,
                                  std::string_view database,
                                  std::optional<Role> default_role = Role::kWriter);

}  // namespace varve::admin
