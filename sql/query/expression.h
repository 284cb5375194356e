// Expressions without columns: what INSERT … VALUES and SELECT now() are made of.
//
// Taken are constants, parameters, casts, signs, and functions that the session or pg_catalog
// answers. Whatever else is written is the general engine's.
//
// Thread-safety: free functions.
#pragma once

#include <span>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

// ResolveTypeName, whose errors get the position of the name.
absl::StatusOr<PgType> ResolveType(const PgQuery__TypeName& name, const StatementContext& context);

// Works an expression out, into place `place` of `row`, and sets its type (kUnknownOid: a quoted
// constant or NULL, whose datum is its text). false: it is not taken. Without values of the
// parameters only the type is right. Errors: those of the casts and functions in it.
absl::StatusOr<bool> Evaluate(const PgQuery__Node& expression, const StatementContext& context,
                              const ParameterValues& parameters, PgType* type, Row* row,
                              size_t place);

// Evaluate for a column of this type, as INSERT and UPDATE convert values. `column`: its name, for
// errors.
absl::StatusOr<bool> EvaluateFor(const PgQuery__Node& expression, const PgType& column_type,
                                 std::string_view column, const StatementContext& context,
                                 const ParameterValues& parameters, Row* row, size_t place);

}  // namespace varve::sql
