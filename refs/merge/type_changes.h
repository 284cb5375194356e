// What a change of a table's columns does to rows that were written without it.
//
// Thread-safety: pure functions.
#pragma once

#include <string>

#include "refs/merge/object_definition.h"

namespace varve {

// A column whose type in `now` may not hold all values of its type in `known`, as after a restore;
// empty if there is none. Types that are not known to widen count.
std::string FindNarrowedColumn(const ObjectDefinition& known, const ObjectDefinition& now);

// Whether rows that differ in the columns of `known` may be equal in those of `now`.
bool HidesValues(const ObjectDefinition& known, const ObjectDefinition& now);

// Whether the bounds of a file with the types of `known` may be wrong for those of `now`.
bool ChangesBounds(const ObjectDefinition& known, const ObjectDefinition& now);

}  // namespace varve
