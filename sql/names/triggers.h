// The triggers of interchange/tables/file_guard.h in a dump.
//
// pg_catalog shows them on a lake that needs them, so pg_dump copies them and a lake restored into
// PostgreSQL is guarded like an export. The server applies their rules to every lake by itself
// (lake/protect/protected_rows.h), so a restore may define or drop these triggers, and no others.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/system/stored_rows.h"

namespace varve::sql {

// The body of the trigger's function; empty: the lake needs none. Reads all file rows.
absl::StatusOr<std::string> GuardBodyOf(const ReadView& lake, const GuardTrigger& trigger);

// Errors: 0A000 unless the statement defines a guard, as a dump or an export has it.
absl::Status CheckIsGuard(const PgQuery__CreateFunctionStmt& create);
absl::Status CheckIsGuard(const PgQuery__CreateTrigStmt& create);
// The same of a DROP FUNCTION or DROP TRIGGER. Returns its tag.
absl::StatusOr<std::string> DropGuards(const PgQuery__DropStmt& drop);

}  // namespace varve::sql
