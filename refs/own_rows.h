// The row ids that a ref has given out itself, which a merge or an update moves.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

struct OwnRows {
  std::string table;  // its key in RefAncestry
  int64_t first_id = 0;
  int64_t count = 0;
};
using OwnRowsByTable = std::map<int64_t, OwnRows>;  // by the ref's table id

// Of the tables that have any. `base` is the merge base of the ref that `head` reads.
absl::StatusOr<OwnRowsByTable> ReadOwnRows(const ReadView& base, const ReadView& head);

}  // namespace varve
