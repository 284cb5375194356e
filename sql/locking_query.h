// One SELECT with FOR UPDATE, FOR NO KEY UPDATE, FOR SHARE or FOR KEY SHARE.
//
// It is run with the ctids of its locked tables as further columns, and their rows are locked in
// the order of the result.
//
// Thread-safety: a free function.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/dml/running_statement.h"
#include "sql/transaction/temporary_table.h"

namespace varve::sql {

struct LockedRows {
  std::shared_ptr<TemporaryTable> table;  // its columns have distinct names of their own
  std::vector<std::string> names;         // as the query calls them
};

// The query's WITH must list every named query that it reads. Errors: 0A000 where the rows to lock
// cannot be told; 25006, 42501; those of the query and of RowLocks.
absl::StatusOr<LockedRows> RunLockingQuery(const PgQuery__SelectStmt& select,
                                           StatementScope* scope);

}  // namespace varve::sql
