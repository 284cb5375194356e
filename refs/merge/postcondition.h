// What must hold after a merge, an update or an unmerge, whatever has planned it:
//
//   - Each name that the source has changed means what it means there. Every other name of the
//     target means what it did.
//   - A table has the columns of the side that has changed them.
//   - Each table has grown by what the report says, and no other has.
//
// It reads the three states and the staged commit itself, and shares no code with the planners.
//
// Thread-safety: as the views.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "absl/status/status.h"
#include "catalog/commit_view.h"
#include "catalog/read_view.h"
#include "lake/guard/row_laws.h"

namespace varve {

// All ids are the source's.
struct Postcondition {
  ReadView source;
  std::function<ReadView(int64_t object)> base_of;
  std::function<std::optional<int64_t>(int64_t object)> id_on_target;
  std::set<int64_t> objects;  // whose definitions are taken, if the source has changed them
  std::map<int64_t, CountRange> growth;  // in rows, by table

  // The target is the state that the commit follows. FailedPrecondition says what does not hold.
  absl::Status Check(const CommitView& commit) const;
};

}  // namespace varve
