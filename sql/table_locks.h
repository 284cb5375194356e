// The table locks that LOCK TABLE and DDL take. Those of other statements are taken where their
// names are resolved (session_names.h).
//
// Thread-safety: free functions. Errors: those of SessionLocks::TakeTable.
#pragma once

#include "absl/status/status.h"
#include "sql/names/session_names.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

// Errors: also 42P01, 42501, and 25006 on a server that follows another.
absl::Status RunLockTable(const PgQuery__LockStmt& statement, const SessionNames& names,
                          bool is_standby);

// Locks what the statement alters, drops or truncates, if it does. Afterwards every commit of the
// tables' earlier writers is published.
absl::Status LockForDefinition(const PgQuery__Node& statement, const SessionNames& names,
                               SessionTransaction* transaction);

}  // namespace varve::sql
