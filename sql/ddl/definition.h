// CREATE, ALTER and DROP: relations, schemas, and what clients define beside them.
//
// What is not implemented is refused with 0A000, unless no_effect.h lists it.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "sql/dml/modification.h"
#include "sql/names/session_names.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

struct DefinitionContext {
  const StatementContext& statement;
  const SessionNames& names;
  SessionTransaction* transaction = nullptr;
  TemporaryTables* temporary = nullptr;
  std::string_view text;  // of the statement
  std::function<void(std::string_view severity, std::string_view state, std::string_view message)>
      notice;

  void Tell(std::string_view state, std::string_view message) const {
    if (notice) notice("NOTICE", state, message);
  }
};

// 0A000: "a generated column is not supported".
absl::Status NotSupported(std::string_view what);

// Whether the statement is one of these.
bool IsDefinition(const PgQuery__Node& statement);

// Runs it and returns its tag: "CREATE TABLE".
absl::StatusOr<std::string> RunDefinition(const PgQuery__Node& statement,
                                          const DefinitionContext& context);

// CREATE TABLE … AS, SELECT … INTO: makes the table for the rows of a query.
absl::StatusOr<std::shared_ptr<WritableTable>> CreateTableFor(const PgQuery__IntoClause& into,
                                                              std::span<const ResultColumn> columns,
                                                              bool if_not_exists,
                                                              const DefinitionContext& context);

// The relation that a list of names in a DROP statement means. Borrows from the list.
PgQuery__RangeVar RelationNameOf(const PgQuery__Node& list);
PgQuery__RangeVar RelationNameOf(std::span<PgQuery__Node* const> parts);
// 0A000 if the parts of a relation's name begin with another database.
absl::Status CheckSameDatabase(std::span<PgQuery__Node* const> parts,
                               const DefinitionContext& context);

}  // namespace varve::sql
