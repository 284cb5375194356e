// DEFAULT: what a column gets that an INSERT says nothing of.
//
// Tables keep the expression as a text. It is worked out anew for every row, so that
// gen_random_uuid() and its like give each row a value of its own.
//
// Thread-safety: none. Ownership: borrow the statement's context.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/general/general_engine.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/writable_table.h"

namespace varve::sql {

// What DefaultExpression::Parse takes.
absl::StatusOr<std::string> DeparseExpression(const PgQuery__Node& expression);

// The text that a table keeps of an expression for a column. Errors: what cannot be a default
// (0A000: a column, a subquery), or is of another type (42804, 22P02).
absl::StatusOr<std::string> DefaultTextOf(const PgQuery__Node& expression,
                                          const ResultColumn& column,
                                          const StatementContext& context);

// The defaults of a table's columns while rows are inserted.
class ColumnDefaults {
 public:
  ColumnDefaults(const WritableTable& table, const StatementContext& context);
  ~ColumnDefaults();

  // Columns that a statement leaves out: all but `given`.
  absl::Status LeaveOut(std::span<const size_t> given);
  bool has_left_out() const { return !left_out_.empty(); }
  // Sets them in a row; those without a default stay as they are.
  absl::Status SetLeftOut(Row* row);
  absl::Status Set(size_t column, Row* row);

 private:
  class Source;

  const WritableTable& table_;
  const StatementContext& context_;
  std::vector<std::unique_ptr<Source>> sources_;  // by column; null: not asked for yet
  std::vector<size_t> left_out_;                  // those with a default
};

}  // namespace varve::sql
