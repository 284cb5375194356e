// How the functions of scalar_function.h are written down: all of one name that share a body in one
// line.
//
// Thread-safety: constants.
#pragma once

#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "base/column_batch.h"
#include "base/datum.h"
#include "sql/tables/scalar_function.h"
#include "sql/tables/system/system_context.h"

namespace varve::sql {

using Arguments = std::span<const Datum>;

inline Oid OidOf(const Datum& value) {
  return static_cast<Oid>(value.int64_value());
}

// The answer about objects that no lake has: partitions, triggers, rules, statistics.
absl::Status ReturnNull(const SystemContext& context, Arguments arguments, ColumnVector* result);

struct FunctionFamily {
  std::string_view name;
  // One for each function, a comma between them: its oid in pg_proc (0: PostgreSQL has no such
  // one) and the types of its arguments. "1641 oid, 2506 oid bool"
  std::string_view signatures;
  Oid result;
  absl::Status (*call)(const SystemContext& context, Arguments arguments, ColumnVector* result);
  Volatility volatility = Volatility::kStable;
  bool is_strict = true;
};

std::span<const FunctionFamily> NameFunctions();        // name_functions.cc: regclass, quotes
std::span<const FunctionFamily> DefinitionFunctions();  // definition_functions.cc: pg_get_…
std::span<const FunctionFamily> ServerFunctions();      // server_functions.cc: version, sizes
std::span<const FunctionFamily> UserFunctions();        // user_functions.cc: privileges, signals
std::span<const FunctionFamily> LockFunctions();        // lock_functions.cc: advisory locks
std::span<const FunctionFamily> ArrayFunctions();       // array_functions.cc
std::span<const FunctionFamily> HashFunctions();        // hash_functions.cc

}  // namespace varve::sql
