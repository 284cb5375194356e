// The types of type names and literals, and the type that two have in common. Every planner asks
// here, so a constant means the same wherever it stands.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/values/literal.h"
#include "sql/values/pg_type.h"
#include "sql/values/value_format.h"

namespace varve::sql {

// The type with its modifier. Errors, without a position: 42704, 22023.
absl::StatusOr<PgType> ResolveTypeName(const PgQuery__TypeName& name);

struct Literal {
  Oid type = kUnknownOid;  // of NULL and of quoted text, which take the type that is expected
  Datum value;             // of a numeric, its text as written; bytes are those of the tree
};
// nullopt: a bit string.
std::optional<Literal> ReadLiteral(const PgQuery__AConst& constant);

// Reads the text of a literal as a value of the type. An explicit cast cuts a text that is too
// long, an assignment refuses it. Bytes of `result` point into `text` or `scratch`.
absl::Status ConvertLiteral(std::string_view text, const PgType& type, CastContext context,
                            const FormatSettings& format, std::string* scratch, Datum* result);

// The type of a CASE, COALESCE or UNION whose values so far have the type `first`, with one more of
// type `next`. nullopt: they cannot be matched.
std::optional<Oid> CommonTypeOf(Oid first, Oid next);

}  // namespace varve::sql
