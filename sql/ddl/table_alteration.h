// ALTER TABLE: columns that come, go, or are called something else.
//
// Thread-safety: free functions.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "sql/ddl/definition.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

absl::Status AlterTable(const PgQuery__AlterTableStmt& alter, const DefinitionContext& context);
// Of a table, a column or a view; returns the tag.
absl::StatusOr<std::string> Rename(const PgQuery__RenameStmt& rename,
                                   const DefinitionContext& context);

// The table that a statement alters or drops. nullptr: it is not there, and need not be. Errors:
// 42P01, 42809.
absl::StatusOr<std::shared_ptr<LakeTable>> FindLakeTable(const PgQuery__RangeVar& name,
                                                         bool missing_ok,
                                                         const DefinitionContext& context);

}  // namespace varve::sql
