// UNION ALL of queries that are answered natively, with ORDER BY of its columns and a LIMIT.
//
// Thread-safety: as GeneralQuery. Ownership: a query owns its arms.
#pragma once

#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "sql/general/general_engine.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

// nullptr: it is not answered natively.
using ArmPlanner =
    absl::FunctionRef<absl::StatusOr<std::unique_ptr<GeneralQuery>>(const PgQuery__SelectStmt&)>;

// nullptr: the query is not of this kind, or its arms need a cast to their common types.
// Requires: the types of all parameters are known.
absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanUnion(const PgQuery__SelectStmt& select,
                                                        ArmPlanner plan_arm);

}  // namespace varve::sql
