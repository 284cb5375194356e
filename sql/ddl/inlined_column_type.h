// ALTER COLUMN … TYPE, with which clients convert inlined rows of DuckLake 0.3 when they migrate.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/statusor.h"
#include "sql/ddl/definition.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

// Rewrites the table, which `name` names, and returns the new relation.
// Errors: 0A000 for any but a user's column of inlined rows; those of the conversion.
absl::StatusOr<RelationRef> AlterInlinedColumnType(const LakeTable& table,
                                                   const PgQuery__RangeVar& name,
                                                   const PgQuery__AlterTableCmd& command,
                                                   const DefinitionContext& context);

}  // namespace varve::sql
