// INSERT, UPDATE and DELETE: which rows change is a query, what they become is written row by row.
//
// Thread-safety: free functions. A statement that fails may leave rows changed: the session rolls
// back to where it began.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "sql/names/session_names.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/table.h"

namespace varve::sql {

class FlushedRows;

struct Modification {
  int64_t rows = 0;
  // RETURNING; empty without.
  std::vector<ResultColumn> columns;
  std::unique_ptr<BatchReader> returned;
};

struct ModificationContext {
  const StatementContext& statement;
  const SessionNames& names;
  std::span<const Oid> parameter_types;
  // The values of parameters; nullptr: the statement is only described.
  const Row* parameters = nullptr;
  FlushedRows* flushed_rows = nullptr;  // null: a flush deletes row by row
};

absl::StatusOr<Modification> RunInsert(const PgQuery__InsertStmt& insert,
                                       const ModificationContext& context);
absl::StatusOr<Modification> RunUpdate(const PgQuery__UpdateStmt& update,
                                       const ModificationContext& context);
absl::StatusOr<Modification> RunDelete(const PgQuery__DeleteStmt& deletion,
                                       const ModificationContext& context);

// What RETURNING gives and which types parameters have, without running anything. `types` gets what
// was found out.
absl::StatusOr<std::vector<ResultColumn>> DescribeModification(const PgQuery__Node& statement,
                                                               const ModificationContext& context,
                                                               std::vector<Oid>* types);

// The columns that a list names, all of them if it names none. Errors: 42703, 42701.
absl::StatusOr<std::vector<size_t>> TargetColumns(std::span<PgQuery__Node* const> names,
                                                  const WritableTable& table,
                                                  const StatementContext& context);

}  // namespace varve::sql
