// What INSERT, UPDATE and DELETE share: queries made for them, and values for their columns.
// Private to sql/.
//
// Thread-safety: none.
#pragma once

#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "sql/dml/modification.h"
#include "sql/query/forwarded_names.h"
#include "sql/syntax/nodes.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/transaction/temporary_table.h"
#include "sql/values/value_format.h"

namespace varve::sql {

// The names of a statement, with a table put in the place of some references. A reference is one
// node of a tree, with its copies: another one with the same text keeps its meaning.
class OverlaidNames : public ForwardedNames {
 public:
  // For rows of the table that `name` has meant so far, whose schema it keeps.
  OverlaidNames(const QueryNames& names, const PgQuery__RangeVar& name, TableRef table)
      : ForwardedNames(&names), references_{name.relname}, table_(std::move(table)) {}
  // For the rows of a query, which are in no schema.
  OverlaidNames(const QueryNames& names, std::span<const PgQuery__RangeVar* const> references,
                TableRef table);

  absl::StatusOr<TableRef> FindTable(const PgQuery__RangeVar& name) const override;
  std::string SchemaOf(const PgQuery__RangeVar& name) const override;

 private:
  absl::flat_hash_set<const void*> references_;  // the addresses of their names
  TableRef table_;
  bool has_schema_ = true;
};

// --- Nodes that statements are made of ---

PgQuery__Node* MakeNode(NodeArena* arena, PgQuery__Node__NodeCase node_case);
PgQuery__Node* MakeString(NodeArena* arena, std::string_view text);
PgQuery__Node* MakeTarget(NodeArena* arena, PgQuery__Node* value);
PgQuery__Node* MakeTable(NodeArena* arena, const PgQuery__RangeVar& name);
PgQuery__Node* MakeInteger(NodeArena* arena, int32_t value);
PgQuery__Node* MakeColumn(NodeArena* arena, std::initializer_list<std::string_view> name);
// The system column of a table in FROM. It has the location of that table, which tells it from
// others of the same name.
PgQuery__Node* MakeCtid(NodeArena* arena, const PgQuery__RangeVar& table);
// SELECT without anything in it.
PgQuery__SelectStmt* MakeSelect(NodeArena* arena);

inline ParameterValues ParametersOf(const ModificationContext& context) {
  return {.types = context.parameter_types, .values = context.parameters};
}

// Values that a query gives, for columns of a table.
class Assignment {
 public:
  // `targets`: the expressions behind the query's columns, if they are known. Errors: 42804.
  static absl::StatusOr<Assignment> Make(std::span<const ResultColumn> from,
                                         std::span<PgQuery__Node* const> targets,
                                         const WritableTable& table,
                                         std::span<const size_t> columns,
                                         const StatementContext& context);

  // Value i of a row of the query, which is in column i of the batch, as its column has it.
  absl::Status Convert(const ColumnBatch& batch, size_t i, size_t row, Row* values, size_t place) {
    return ConvertAt(batch, i, i, row, values, place);
  }
  // … or in column `at`.
  absl::Status ConvertAt(const ColumnBatch& batch, size_t at, size_t i, size_t row, Row* values,
                         size_t place);

 private:
  std::vector<PgType> from_;
  std::vector<PgType> to_;
  const FormatSettings* format_ = nullptr;
  std::string scratch_;
};

// As EvaluateFor, but runs a query for an expression that needs one.
absl::Status EvaluateAnyFor(PgQuery__Node* expression, Oid type, const StatementContext& context,
                            const ParameterValues& parameters, Row* values, size_t place);

// All rows of a query in one batch.
absl::StatusOr<ColumnBatch> ReadWholeResult(const GeneralQuery& query, const Row& parameters,
                                            const StatementContext& context);

// Inserts the rows of a query that has the table's columns, and returns their number.
absl::StatusOr<int64_t> InsertResultOf(const GeneralQuery& query, const Row& parameters,
                                       const StatementContext& context, WritableTable* table);

}  // namespace varve::sql
