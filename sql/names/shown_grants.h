// Users, roles and privileges in the terms of pg_catalog (docs/access-control.md).
//
// Thread-safety: free functions.
#pragma once

#include "admin/users.h"
#include "sql/tables/system/grant_rows.h"

namespace varve::sql {

// Only GrantFacts::accounts. A role on a lake appears as a group, such as "reader of shop".
GrantFacts DescribeAccounts(const Users& users);

// With what they hold in the context's database.
GrantFacts DescribeGrants(const Users& users, const SystemContext& context);

}  // namespace varve::sql
