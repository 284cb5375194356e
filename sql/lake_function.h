// The administrative operations (admin/operation.h) as functions and procedures of schema varve:
//
//   SELECT * FROM varve.restore('sales.orders', to_snapshot => 118)
//   COPY (SELECT snapshot FROM (SELECT * FROM varve.pin('q3')) AS q) TO STDOUT
//   CALL varve.promote()
//
// A function must be the only source of its statement, at any depth of subqueries. The session runs
// it once, before the rest of the statement, which reads its rows as a table
// (session_operations.cc). So no query plan can repeat or skip it.
//
// Thread-safety: free functions; results borrow the parse tree.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "admin/call.h"
#include "sql/dml/running_statement.h"
#include "sql/tables/constant.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/transaction/database.h"
#include "sql/transaction/temporary_table.h"

namespace varve::sql {

// Null if the call is of another function.
const admin::Operation* OperationOf(const PgQuery__FuncCall& call);

// Errors: 42883 (unknown or missing argument), 22023 (invalid value).
absl::StatusOr<admin::Call> BindLakeFunction(const PgQuery__FuncCall& call,
                                             const ParameterValues& parameters);

// A statement in which a table has replaced the call.
struct LakeFunctionQuery {
  const PgQuery__FuncCall* call = nullptr;
  const PgQuery__Node* statement = nullptr;
  const PgQuery__SelectStmt* select = nullptr;  // the statement's outermost query
  std::shared_ptr<TemporaryTable> rows;         // empty; the scope's names find it
  bool is_wrapped = false;                      // in a subquery or COPY, as postgres_query does
  bool is_filtered = false;                     // by WHERE
  bool is_probe = false;                        // LIMIT 0: the client only wants the columns
};
// nullopt if the statement does not select from an operation.
std::optional<LakeFunctionQuery> ExtractLakeFunction(const PgQuery__Node& statement,
                                                     StatementScope* scope);

// For RunOperation. A call that names its lake, or is about none, needs no choice.
absl::StatusOr<LakeRef> LakeOfCall(const admin::Call& call, const Database& database,
                                   const LakeChoice& choice);

// Runs a call on the lake that its metadata_schema names, or else on `lake`. Errors have SQLSTATEs.
absl::StatusOr<admin::Report> RunOperation(const admin::Call& call, admin::Context context,
                                           const Database& database, LakeRef lake);

// The error with the SQLSTATE that admin::WithSqlState gave it, if any.
absl::Status OperationError(const absl::Status& error);

}  // namespace varve::sql
