// Adding and dropping primary keys.
//
// Thread-safety: as the session.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/ddl/definition.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

// 42P16.
absl::Status MultiplePrimaryKeys(std::string_view table);

// Copies a user's table into a new relation, which stores its rows by `key`, and returns that.
absl::StatusOr<RelationRef> RewriteWithKey(const LakeTransactionRef& lake,
                                           const RelationRef& relation,
                                           const std::vector<std::string>& key);

// Both return the relation as it is afterwards. A user's table is rewritten.
// Errors: 23505 or 23502 if its rows violate the key; 42P16 if it has another one.
absl::StatusOr<RelationRef> AddPrimaryKey(const LakeTransactionRef& lake,
                                          const RelationRef& relation,
                                          const std::vector<std::string>& key);
// Errors: 42704; 0A000 for the key of a DuckLake table.
absl::StatusOr<RelationRef> DropConstraint(const LakeTransactionRef& lake,
                                           const RelationRef& relation,
                                           const PgQuery__AlterTableCmd& command,
                                           const DefinitionContext& context);

}  // namespace varve::sql
