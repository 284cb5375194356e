// Statements at work: what RunningStatement is for each kind of result.
//
// Thread-safety and ownership: as RunningStatement. They report errors to the session, which gives
// up its transaction then.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/dml/modification.h"
#include "sql/general/general_engine.h"
#include "sql/query/statement.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/writable_table.h"
#include "sql/values/copy_format.h"

namespace varve::sql {

// What a statement needs as long as it runs: its tree, and what its names mean.
struct StatementScope {
  StatementRef statement;
  std::shared_ptr<const SyntaxTree> tree;
  std::unique_ptr<SessionNames> names;
  FormatSettings format;
  StatementContext context;
  NodeArena arena;
  std::vector<std::unique_ptr<const QueryNames>> overlaid_names;  // with tables that WITH made
  Row parameters;
  // Asked before each batch.
  std::function<absl::Status()> check_cancelled;
  // Whether reading its result may meet a lock, and so must be done before Execute returns.
  bool result_may_wait = false;
  // SessionState::RunAttempts, for what is written after Execute.
  std::function<absl::Status(absl::FunctionRef<absl::Status()> work)> run_attempts;
};

// Called once with the outcome, OK or not, of everything the statement did; may return another
// error: that of the commit, or why it was canceled.
using StatementEnd = std::function<absl::Status(const absl::Status& outcome)>;

// A tag and nothing else.
std::unique_ptr<RunningStatement> RunNothing(std::string tag, StatementEnd end);

// Rows of a query; `tag` "SELECT" gets their number.
std::unique_ptr<RunningStatement> RunRows(std::unique_ptr<StatementScope> scope,
                                          std::unique_ptr<GeneralQuery> query,
                                          std::unique_ptr<BatchReader> rows, std::string tag,
                                          StatementEnd end);

// Rows that are there already, with a tag that is settled: RETURNING, SHOW.
std::unique_ptr<RunningStatement> RunStoredRows(std::vector<ResultColumn> columns,
                                                std::unique_ptr<BatchReader> rows, std::string tag,
                                                StatementEnd end);

// COPY … TO STDOUT.
std::unique_ptr<RunningStatement> RunCopyOut(std::unique_ptr<StatementScope> scope,
                                             std::unique_ptr<GeneralQuery> query,
                                             std::unique_ptr<BatchReader> rows,
                                             const CopyOptions& options, StatementEnd end);

// COPY … FROM STDIN into these columns of a table. `filter`: its WHERE as a query for all columns
// of the table, in the scope's arena; null: none.
std::unique_ptr<RunningStatement> RunCopyIn(std::unique_ptr<StatementScope> scope,
                                            std::shared_ptr<WritableTable> table,
                                            std::vector<size_t> columns, const CopyOptions& options,
                                            const PgQuery__SelectStmt* filter, StatementEnd end);

// A few rows of text, as SHOW and EXPLAIN give them.
std::unique_ptr<BatchReader> TextRows(const std::vector<std::vector<std::string>>& rows,
                                      size_t columns);

}  // namespace varve::sql
