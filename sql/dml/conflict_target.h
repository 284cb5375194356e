// ON CONFLICT: which keys its target means, and which row a new one collides with.
//
// Thread-safety: as the session.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/transaction/writable_table.h"

namespace varve::sql {

// The target must be the primary key or a unique index. Errors: 42601, 42704, 42P10.
absl::Status CheckConflictTarget(const PgQuery__OnConflictClause& clause, WritableTable* table);

// For a row whose insert failed with `violation`: the ctid of the row that has its key in an index
// of the target, which is that of no row if the statement wrote it. nullopt: the clause applies,
// and to the primary key if it updates. Errors: `violation`, if the target has no part in it.
absl::StatusOr<std::optional<int64_t>> FindIndexConflict(const PgQuery__OnConflictClause& clause,
                                                         WritableTable* table, const Row& row,
                                                         const absl::Status& violation);

std::string NoSuchConstraint(std::string_view name, std::string_view table);

}  // namespace varve::sql
