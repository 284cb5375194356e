// EXPLAIN: how a query is answered, and what that costs.
//
// Of every relation that is scanned: the snapshot, the path, the conditions the scan takes over,
// and the packs of columnar files it read clean, read with their versions, or passed over, and why.
// So the query is run, without giving its rows to anybody.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/dml/running_statement.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

absl::StatusOr<std::vector<std::string>> ExplainStatement(const PgQuery__ExplainStmt& explain,
                                                          const StatementScope& scope);

}  // namespace varve::sql
