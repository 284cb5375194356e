#include "store/committer_format.h"

#include <cassert>

#include "absl/strings/str_format.h"
#include "base/coding.h"
#include "base/strings.h"

namespace varve {

std::string CommitterKey(SnapshotId snapshot) {
  return StrCat(kCommitterKeyPrefix, absl::StrFormat("%020d", snapshot));
}

std::optional<SnapshotId> ParseCommitterKey(std::string_view key) {
  assert(key.starts_with(kCommitterKeyPrefix));
  return ParseNumber<SnapshotId>(key.substr(kCommitterKeyPrefix.size()));
}

std::string EncodeCommitter(const StoredCommitter& committer) {
  std::string value;
  PutVarint64(&value, committer.csn);
  return value.append(committer.actor);
}

std::optional<StoredCommitter> DecodeCommitter(std::string_view value) {
  uint64_t csn = 0;
  if (!GetVarint64(&value, &csn)) return std::nullopt;
  return StoredCommitter{.csn = csn, .actor = value};
}

}  // namespace varve
