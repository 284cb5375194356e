// What the bounds of some values tell about a term.
//
// Thread-safety: free functions.
#pragma once

#include "columnar/min_max_index.h"
#include "relations/predicate.h"

namespace varve {

// Whether the term can be true for one of the values. Requires: it is a term of a Predicate.
bool MayMatch(const Term& term, const PackMinMax& pack);

// Whether it is true for all of them. Known only of integers.
bool MustMatch(const Term& term, const PackMinMax& pack);

}  // namespace varve
