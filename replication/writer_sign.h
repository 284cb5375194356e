// Two hints beside the log. They decide when somebody tries to write, never who succeeds.
//
//   writer     who writes, where, and that it lives
//   successor  somebody wants to take over. A busy writer has created the next slot before anybody
//              else has read the last one, so it has to pause for that.
//
// Thread-safety: free functions. Private to replication/.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "objects/object_store.h"
#include "replication/log.pb.h"

namespace varve {

// nullopt: there is none, or none that can be read.
absl::StatusOr<std::optional<proto::WriterSign>> ReadSign(ObjectStore& store);
// The same, or for a log that is led, its leader's.
absl::StatusOr<std::optional<proto::WriterSign>> ReadHeartbeat(ObjectStore& store);
absl::Status WriteSign(ObjectStore& store, const proto::WriterSign& sign);
// Nobody has to wait for signs of life from now on; if this fails, somebody will.
void RemoveSign(ObjectStore& store);

// Each time is a request of its own.
absl::Status AskForWay(ObjectStore& store);
void StopAskingForWay(ObjectStore& store);
// What tells the last request from others; nullopt: nobody asks.
absl::StatusOr<std::optional<std::string>> ReadRequestForWay(ObjectStore& store);

// What tells this process' catalog from those of others, also after it was started again.
std::string HomeOf(const std::string& directory);

}  // namespace varve
