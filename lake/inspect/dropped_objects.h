// The tables, views, macros and schemas that were dropped, and that a retained snapshot still has.
//
// Thread-safety: a free function over a view, which may be shared.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/read_view.h"

namespace varve {

struct DroppedObject {
  std::string_view kind;         // "table", "view", "macro" or "schema"
  std::string path;              // at `last_snapshot`, as undrop takes it
  SnapshotId last_snapshot = 0;  // the newest retained snapshot that has it
  SnapshotId dropped_in = 0;
  // Of the snapshot `dropped_in`, unless that has expired.
  std::optional<absl::Time> time;
  std::optional<std::string> committer;
  bool is_name_in_use = false;  // undrop is refused until the other object is renamed
};

// At most `limit` of them, the last dropped first. Of several with one path, only the last is
// listed, since undrop restores that one. Requires: the view is at the latest snapshot.
absl::StatusOr<std::vector<DroppedObject>> ListDroppedObjects(const ReadView& view, size_t limit);

}  // namespace varve
