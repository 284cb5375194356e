// Undoes a merge that has changed nothing of a table's definition but comments. Later commits do
// not build on a comment as they do on a name or a column, so they can stay.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lake/transaction.h"
#include "refs/merge/object_definition.h"

namespace varve {

struct EarlierComment {
  std::optional<int64_t> column;  // none: the table's own
  std::string key;
  NullableText value;
};

// Those that are not back yet. nullopt: the merge has changed more, or one of its comments has a
// third value or has lost its column. Requires: the definitions are a table's.
std::optional<std::vector<EarlierComment>> FindEarlierComments(const ObjectDefinition& before,
                                                               const ObjectDefinition& merged,
                                                               const ObjectDefinition& now);

absl::Status SetComments(int64_t table, std::span<const EarlierComment> comments,
                         Transaction* lake);

}  // namespace varve
