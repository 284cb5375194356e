// How the committer of a snapshot (catalog/committers.h) is stored, in the `default` family:
//
//   key                                 value
//   committer/ | snapshot, 20 digits    csn varint | actor
//
// The csn stamps the value (refs/ref_format.h): refs show the committers up to their fork, and
// main keeps nothing for them when it adds one.
//
// Thread-safety: free functions on bytes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "mvcc/visibility.h"

namespace varve {

inline constexpr std::string_view kCommitterKeyPrefix = "committer/";

std::string CommitterKey(SnapshotId snapshot);
// Nullopt if the key is malformed. Requires: it has the prefix.
std::optional<SnapshotId> ParseCommitterKey(std::string_view key);

struct StoredCommitter {
  Csn csn = 0;
  std::string_view actor;
};
std::string EncodeCommitter(const StoredCommitter& committer);
// Borrows from `value`. Nullopt if it is malformed.
std::optional<StoredCommitter> DecodeCommitter(std::string_view value);

}  // namespace varve
