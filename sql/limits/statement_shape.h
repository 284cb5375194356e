// Bounds the depth and size of a statement's syntax tree from its tokens, without recursion.
//
// libpg_query walks its tree recursively and does not check the stack, so this has to come first.
// Lists and chains of AND or OR are flat in that tree; chains of other operators are deep.
//
// Thread-safety: pure functions.
#pragma once

#include <cstddef>
#include <string_view>

#include "absl/status/statusor.h"

namespace varve::sql {

// Each is the maximum over all paths from the root to a leaf.
struct StatementShape {
  size_t nesting = 0;
  size_t subqueries = 0;
  size_t set_operations = 0;
};

// `text` may hold several statements and need not be valid. Errors: 54001 beyond limits.h, 53200 if
// the tree would not fit in memory.
absl::StatusOr<StatementShape> MeasureStatement(std::string_view text);

}  // namespace varve::sql
