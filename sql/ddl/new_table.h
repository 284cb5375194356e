// Tables and columns that are being made: what CREATE TABLE, SELECT … INTO and ADD COLUMN have in
// common.
//
// Thread-safety: free functions.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/ddl/definition.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/temporary_table.h"

namespace varve::sql {

// What a table is to be, whatever it is made of.
struct NewTable {
  std::string name;
  std::vector<ResultColumn> columns;
  std::vector<bool> not_null;
  std::vector<std::string> defaults;                         // by column; "": none
  std::vector<std::optional<SequenceDefinition>> sequences;  // of serial and identity columns
  std::vector<std::string> primary_key;
  TemporaryTable::OnCommit on_commit = TemporaryTable::OnCommit::kPreserveRows;
  std::map<std::string, std::string> comments;  // by column
  std::vector<UniqueIndexDefinition> indexes;
};

// Adds what a statement says of one column, or of the table. Errors: 0A000 for constraints that
// nobody would enforce.
absl::Status AddColumn(const PgQuery__ColumnDef& column, const StatementContext& context,
                       NewTable* table);
absl::Status AddConstraint(const PgQuery__Constraint& constraint, NewTable* table);
// LIKE another table.
absl::Status AddColumnsLike(const PgQuery__TableLikeClause& like, const DefinitionContext& context,
                            NewTable* table);

// As an import from PostgreSQL describes the column. Tells the client if it gets another type.
ColumnSchema StoredColumn(const ResultColumn& column, bool not_null,
                          const DefinitionContext& context);
// The default of a column, with its sequence, once its relation is there.
absl::Status KeepDefaultOf(const LakeTransactionRef& lake, std::string_view relation, size_t column,
                           const NewTable& table);

// nullptr: it is there already, and may be.
absl::StatusOr<std::shared_ptr<WritableTable>> MakeTable(const PgQuery__RangeVar& name,
                                                         NewTable table, bool if_not_exists,
                                                         const DefinitionContext& context);

// 42701 for "ctid", by which DuckDB addresses rows. PostgreSQL's other system columns are free.
absl::Status CheckColumnName(std::string_view name);

}  // namespace varve::sql
