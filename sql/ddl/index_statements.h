// CREATE INDEX and DROP INDEX, and what ALTER TABLE does to indexes.
//
// Unique ones are enforced. Of the others only the definition is kept, if it lists plain columns.
//
// Thread-safety: as the session.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "sql/ddl/definition.h"
#include "sql/transaction/lake_table.h"
#include "sql/transaction/unique_index.h"

namespace varve::sql {

absl::Status CreateIndex(const PgQuery__IndexStmt& create, const DefinitionContext& context);
// Errors: 2BP01 for the index of a constraint, 42809 for what is no index.
absl::Status DropIndex(const PgQuery__RangeVar& name, const DefinitionContext& context);

// Names the index if it has no name. Returns the relation as it is afterwards.
// Errors: 42P07, and those of UniqueIndex::Bind and CheckExistingRows.
absl::StatusOr<RelationRef> AddUniqueIndex(const LakeTransactionRef& lake,
                                           const RelationRef& relation,
                                           UniqueIndexDefinition index);

// `relation`: as it was before. With an empty name the column is gone, and so are its indexes.
absl::Status RenameIndexedColumn(const LakeTransactionRef& lake, const RelationSchema& relation,
                                 std::string_view column, std::string_view new_name);

}  // namespace varve::sql
