// The options of CREATE SEQUENCE, ALTER SEQUENCE and GENERATED AS IDENTITY.
//
// Thread-safety: free functions.
#pragma once

#include <span>

#include "absl/status/status.h"
#include "sql/ddl/definition.h"
#include "sql/transaction/lake_definitions.h"

namespace varve::sql {

// All but OWNED BY and the type of a new sequence (one whose id is 0). Errors: 22023, 0A000.
absl::Status ApplySequenceOptions(std::span<PgQuery__Node* const> options,
                                  SequenceDefinition* sequence);

// OWNED BY, for a sequence of `lake`. Errors: 42P01, 42703; 55000 for a table of another schema.
absl::Status ApplySequenceOwner(std::span<PgQuery__Node* const> options,
                                const LakeTransactionRef& lake, const DefinitionContext& context,
                                SequenceDefinition* sequence);

}  // namespace varve::sql
