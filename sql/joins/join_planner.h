// Finds out whether a SELECT is a native join (join_query.h), and what it reads.
//
// Thread-safety: a free function. Ownership: see JoinPlan.
#pragma once

#include <optional>
#include <span>

#include "absl/status/statusor.h"
#include "sql/joins/join_plan.h"

namespace varve::sql {

// nullopt: it is another kind of query. Errors: those of finding and locking its tables.
absl::StatusOr<std::optional<JoinPlan>> MakeJoinPlan(const PgQuery__SelectStmt& select,
                                                     const JoinContext& context,
                                                     std::span<const Oid> parameter_types);

// The sources and conditions of any SELECT, as far as they are understood. It has no outputs.
// `withs`: the clauses whose CTEs it sees, the outermost first. Requires: it is no set operation.
absl::StatusOr<JoinPlan> MakePartialPlan(const PgQuery__SelectStmt& select,
                                         std::span<const PgQuery__WithClause* const> withs,
                                         const JoinContext& context,
                                         std::span<const Oid> parameter_types);

}  // namespace varve::sql
