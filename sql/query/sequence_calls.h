// The general engine calls a function for many rows at once, so currval would not see the number of
// its own row.
#pragma once

#include "absl/status/status.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

// 0A000: a query over rows may both advance a sequence and ask for its current number.
absl::Status CheckSequenceCalls(const PgQuery__SelectStmt& select);

}  // namespace varve::sql
