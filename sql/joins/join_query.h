// Queries of DuckLake's relations and of pg_catalog, answered without the general engine:
//
//   [WITH selections] SELECT [DISTINCT] values, or aggregates of all rows
//   FROM items, joined on integer keys by INNER, LEFT or RIGHT JOIN
//   WHERE conditions, with [NOT] IN and EXISTS of selections   ORDER BY values   LIMIT  OFFSET
//
// Values are columns, constants, casts, +, -, *, CASE, COALESCE and scalar subqueries that refer to
// no outer query. For selections see source_planner.h. Data files are pruned by their statistics
// first (file_pruning.h), and each scan is restricted to the keys that earlier ones have found
// (source_loader.h).
//
// Open fails with Unimplemented where the general engine has to answer after all: if the rows are
// too many to hold, or a cast fails, so that errors are the same whichever engine a query is
// planned for. A query to which neither can happen returns its rows as it finds them.
//
// Thread-safety: as GeneralQuery. Ownership: a query borrows its statement's tree and context.
#pragma once

#include <memory>
#include <span>

#include "absl/status/statusor.h"
#include "sql/general/general_engine.h"
#include "sql/joins/join_context.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

class KeptJoin;

// nullptr: the query is not of this kind. Errors: those of finding and locking its tables.
// `kept`, if not null, may have the plan already, and gets it when the query is destroyed.
absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanJoin(
    const PgQuery__SelectStmt& select, const JoinContext& context,
    std::span<const Oid> parameter_types, const std::shared_ptr<KeptJoin>& kept = nullptr);

}  // namespace varve::sql
