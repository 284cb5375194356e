// Primary keys and identity columns: changing them, and the clauses that refer to them.
//
// Thread-safety: as the session.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/definition.h"
#include "sql/lake_table.h"

namespace varve::sql {

// 42P16.
absl::Status MultiplePrimaryKeys(std::string_view table);

std::string NoSuchConstraint(std::string_view name, std::string_view table);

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

// The columns that are GENERATED ALWAYS AS IDENTITY.
absl::StatusOr<std::vector<size_t>> GeneratedColumnsOf(const WritableTable& table);

// 428C9 if `column`, to which a statement assigns a value, is GENERATED ALWAYS.
absl::Status CheckAssignable(const WritableTable& table, std::span<const size_t> generated,
                             size_t column);

}  // namespace varve::sql
