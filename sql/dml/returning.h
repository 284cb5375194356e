// RETURNING: a query of the rows that a statement has changed, under the table's name.
//
//   UPDATE t SET a = u.x FROM u WHERE t.id = u.id RETURNING t.a, u.*
//
// What FROM or USING joined to a row is there too: a table for each of its names, whose rows have
// the ctids of the changed ones.
//
// Thread-safety: none. Ownership: borrows the statement.
#pragma once

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/dml/changed_rows.h"
#include "sql/dml/modification.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/temporary_table.h"

namespace varve::sql {

// One name of FROM or USING, and the place of its first column among those of all.
struct JoinedTable {
  std::string name;
  std::vector<ResultColumn> columns;
  size_t first = 0;
};

// Errors: 0A000 if `targets` would need more of FROM than a table for each of its names.
absl::Status CheckMayReturnJoined(std::span<PgQuery__Node* const> targets,
                                  const PgQuery__RangeVar& changed,
                                  std::span<PgQuery__Node* const> from);
// Targets that ask for all columns of what stands in FROM.
std::vector<PgQuery__Node*> TargetsOfJoined(std::span<PgQuery__Node* const> from, NodeArena* arena);
// What these targets gave.
std::vector<JoinedTable> JoinedTablesOf(std::span<const ResultColumn> columns);

class Returning {
 public:
  // Without targets nothing is wanted.
  Returning(std::span<PgQuery__Node* const> targets, const PgQuery__RangeVar& name,
            const WritableTable& table, const ModificationContext& context);

  bool is_wanted() const { return !targets_.empty(); }
  // Before the first row.
  void Join(std::vector<JoinedTable> joined);
  // `others`: the columns of joined tables.
  absl::Status Add(std::span<const Datum> row, std::span<const Datum> others = {});
  // Sets columns and rows of the result; without values of the parameters the columns alone.
  absl::Status Finish(Modification* result);
  // After Finish: the types of the parameters as its query has them.
  std::span<const Oid> parameters() const { return parameters_; }

 private:
  std::span<PgQuery__Node* const> targets_;
  const PgQuery__RangeVar& name_;
  const ModificationContext& context_;
  std::shared_ptr<TemporaryTable> rows_;
  std::vector<Oid> parameters_;
  std::vector<JoinedTable> joined_;
  std::vector<std::shared_ptr<TemporaryTable>> joined_rows_;  // by place in joined_
};

}  // namespace varve::sql
