// The log of a dropped lake stays recoverable for the period of --keep-log. It moves out of the
// way, so that the lake's name can be used again at once:
//
//   URL/.dropped/LAKE.UUID/     a copy of what was at URL/LAKE
//   URL/.dropped/list/LAKE.UUID the time of the drop
//
// Thread-safety: free functions, which several servers may call at once and repeat.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "objects/object_store.h"
#include "replication/log.pb.h"

namespace varve {

// Copies the logs of the lake up to their ends. `store` is at URL, and the objects pass through the
// local folder `scratch`.
absl::Status KeepDroppedLogs(ObjectStore* store, const std::string& lake,
                             const proto::DroppedLake& dropped, const std::string& scratch);

// Removes the copies of the lakes that were dropped before that time.
absl::Status RemoveDroppedLogs(ObjectStore* store, absl::Time before);

}  // namespace varve
