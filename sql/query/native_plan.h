// What one scan has to do to answer a query (native_query.h), and the query that does it.
//
// Thread-safety: as GeneralQuery. Ownership: a plan owns what was made for it, and borrows the
// statement's tree and context.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/general/general_engine.h"
#include "sql/query/column_names.h"
#include "sql/query/row_streams.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/table.h"

namespace varve::sql {

// A value of the result, for each row or for all of them.
struct NativeOutput {
  enum class Kind : uint8_t { kColumn, kExpression, kCount, kMin, kMax };
  Kind kind = Kind::kColumn;
  size_t column = 0;                          // in the table; kCount: of count(column)
  bool counts_rows = false;                   // count(*)
  std::optional<PgType> cast;                 // kColumn: to this type
  const PgQuery__Node* expression = nullptr;  // kExpression
};

struct NativePlan {
  const StatementContext* context = nullptr;
  TableRef table;  // null: SELECT without FROM
  TableQualifier qualifier;
  const PgQuery__Node* where = nullptr;
  std::vector<NativeOutput> outputs;
  std::vector<ResultColumn> columns;
  std::vector<SortKey> sort;
  const PgQuery__Node* limit = nullptr;
  const PgQuery__Node* offset = nullptr;
  std::vector<Oid> parameters;  // the client's, then the subqueries'
  size_t client_parameters = 0;
  std::vector<std::unique_ptr<GeneralQuery>> subqueries;
  NodeArena arena;

  std::optional<size_t> Resolve(const PgQuery__ColumnRef& reference) const {
    return ResolveColumn(reference, *table, qualifier);
  }
};

std::unique_ptr<GeneralQuery> MakeNativeQuery(std::unique_ptr<NativePlan> plan);

}  // namespace varve::sql
