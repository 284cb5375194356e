// Infers the types of the parameters that a client has left untyped (kNoType), one part of a
// statement at a time. Those that are untyped at the end are text.
//
// Thread-safety: free functions.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

bool HasUntypedParameter(const ProtobufCMessage& part, std::span<const Oid> types);

// The highest number of a parameter that a client could give. `text`: the statement's.
size_t CountParameters(const PgQuery__Node& statement, std::string_view text);

// Errors: 42P02 if the statement reads a parameter that is not among the `count` given. The numbers
// after those are a plan's own, for the results of its subqueries.
absl::Status CheckParametersAreGiven(const PgQuery__Node& statement, std::string_view text,
                                     size_t count, const SyntaxTree& tree);

// Fills in `types` from those of a planned query. A plan also says text where it knows nothing, so
// these stay open for the other parts.
void TakeInferredTypes(std::span<const Oid> planned, std::span<Oid> types);

// Plans the query if it has untyped parameters, and takes their types. Errors: those of PlanQuery.
absl::Status InferParameterTypes(const PgQuery__SelectStmt& select, const StatementContext& context,
                                 std::span<Oid> types);

}  // namespace varve::sql
