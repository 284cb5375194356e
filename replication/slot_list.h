// What stands in the log of a store: the slots after which the lake can be had again.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "mvcc/visibility.h"

namespace varve {

struct LoggedSlot {
  uint64_t slot = 0;
  absl::Time time;           // by the writer's clock
  bool is_takeover = false;  // another server, or the same one after a start, writes from here on
  SnapshotId last_snapshot = 0;  // after its last commit; 0: it has none
};

// The newest `limit` up to the slot `last`, the newest first. Errors: those of OpenObjectStore;
// NotFound (there is no log).
absl::StatusOr<std::vector<LoggedSlot>> ListSlots(std::string_view url, uint64_t limit,
                                                  uint64_t last = UINT64_MAX);

// The last slot that was written at or before the time. Errors: as above; NotFound also if that
// slot is no longer retained, or the time is in the future.
absl::StatusOr<uint64_t> FindSlotAt(std::string_view url, absl::Time time);

}  // namespace varve
