// GRANT and REVOKE of privileges, and ALTER DEFAULT PRIVILEGES (docs/access-control.md).
//
// Thread-safety: free functions.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "sql/ddl/account_statement.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/database.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

struct GrantScope {
  const Database& database;
  std::string_view database_name;  // as PrivilegeTarget has it
  const Lake& lake;                // whose schemas and tables are meant
  const Users& users;              // as the transaction would leave them
  SessionTransaction* transaction;
  bool is_lake_first_on_path = false;           // of search_path
  absl::Status lake_choice = absl::OkStatus();  // not OK: `lake` is merely the default one
};

// Requires: a GrantStmt or an AlterDefaultPrivilegesStmt. Errors: 0A000, 0LP01, 22023, 3F000,
// 42P01, 42P09.
absl::StatusOr<UserPlan> PlanGrant(const PgQuery__Node& statement, const GrantScope& scope);

}  // namespace varve::sql
