// What GRANT, REVOKE and ALTER DEFAULT PRIVILEGES do differently for PUBLIC
// (docs/access-control.md).
//
// A named grantee gets some rights that PostgreSQL would not give with the same statement, because
// privileges amount to roles here. PUBLIC gets none of those without a warning.
//
// Thread-safety: free functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/users.h"
#include "relations/relation_directory.h"

namespace varve::sql {

// For a GRANT. Adds to `warnings`. Errors: 0A000.
absl::Status CheckGrantToPublic(const PrivilegeGrant& grant, const Users& users,
                                std::vector<std::string>* warnings);

// Default privileges in a metadata schema that already has `relations`. Errors: 0A000.
absl::StatusOr<LaterTables> LaterTablesFor(const PrivilegeGrant& grant,
                                           const RelationDirectory& relations);

// Before PUBLIC is given `granted`.
void EndWithholding(const PrivilegeGrant& granted, User* everybody);
// Does what a REVOKE does beyond removing privileges. Returns those that are left to remove: unlike
// a named grantee, PUBLIC keeps what it holds inside when it loses CONNECT or USAGE.
Privileges Withhold(const PrivilegeGrant& revoked, User* everybody);

}  // namespace varve::sql
