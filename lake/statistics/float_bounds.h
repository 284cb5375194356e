// Widens the bounds of FLOAT and DOUBLE columns by which DuckDB would skip a file that has a match.
//
// To prune files, DuckDB 1.5 prints a filter's constant and reads the text back as an SQL literal.
// A text with an exponent becomes a DOUBLE, which no FLOAT bound equals (5e-05). One without
// becomes a DECIMAL, whose cast can be off by one in the last place (0.9369999999999999).
//
// DuckLake 1.0 has no flag for an inexact bound, so a widened one is known by its spelling: its
// digits end in 000 before an exponent, which no shortest form does.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/type.h"

namespace varve {

// `bound` if every constant is compared rightly with it, or if it is no finite number. nullopt: it
// would have to be infinite. Applying it twice changes nothing more. Requires: a float kind.
std::optional<std::string> WidenMisreadBound(TypeKind kind, std::string_view bound, bool is_max);

// For `x <> c`, DuckDB skips a file whose bounds are both c, even if it has NaNs. Returns `max`,
// widened if it equals `min`. nullopt: it would have to be infinite. Requires: a float kind.
std::optional<std::string> MaxBesideNans(TypeKind kind, std::string_view min, std::string_view max);

bool IsWidenedBound(std::string_view bound);

}  // namespace varve
