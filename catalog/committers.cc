#include "catalog/committers.h"

#include <cassert>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "store/committer_format.h"
#include "store/refs/ref_batches.h"

namespace varve {
namespace {

std::vector<SnapshotId> SnapshotsAddedBy(const Commit& commit) {
  std::vector<SnapshotId> added;
  for (const auto& group : commit.groups()) {
    if (group->relation()->id == kSnapshot && group->WasEmpty() && !group->IsEmpty()) {
      added.push_back(group->versions().front().begin);
    }
  }
  return added;
}

void PutCommitter(Commit* commit, SnapshotId snapshot, std::string_view actor) {
  commit->PutDefault(CommitterKey(snapshot),
                     EncodeCommitter({.csn = commit->csn(), .actor = actor}));
}

absl::Status MalformedCommitter(const StoreSnapshot& rows, std::string_view key) {
  return absl::DataLossError(
      StrCat("catalog ", rows.store->path(), ": the entry '", key, "' is malformed"));
}

}  // namespace

void RecordCommitter(Commit* commit, std::string_view actor) {
  assert(!actor.empty());
  const std::vector<SnapshotId> added = SnapshotsAddedBy(*commit);
  // Whoever loads a history into a new lake, such as from a dump, has not made its snapshots.
  if (commit->is_draft() && added.size() > 1) return;
  for (const SnapshotId snapshot : added) PutCommitter(commit, snapshot, actor);
}

absl::Status CarryCommitters(const StoreSnapshot& branch, SnapshotId fork,
                             absl::FunctionRef<SnapshotId(SnapshotId)> renumber, Commit* commit) {
  const auto carry = [&](std::string_view key, std::string_view value) -> absl::StatusOr<bool> {
    const std::optional<SnapshotId> snapshot = ParseCommitterKey(key);
    const std::optional<StoredCommitter> committer = DecodeCommitter(value);
    if (!snapshot.has_value() || !committer.has_value()) return MalformedCommitter(branch, key);
    PutCommitter(commit, renumber(*snapshot), committer->actor);
    return true;
  };
  return ForEachWithPrefix(branch, Family::kDefault, kCommitterKeyPrefix, carry,
                           CommitterKey(fork + 1));
}

absl::Status EraseCommitter(Commit* commit, SnapshotId snapshot) {
  std::string key = CommitterKey(snapshot);
  // A ref stores each deletion as a key of its own, so only what is there is deleted.
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored, commit->GetDefault(key));
  if (stored.has_value()) commit->PutDefault(std::move(key), std::nullopt);
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string>> ReadCommitter(const StoreSnapshot& rows,
                                                         SnapshotId snapshot) {
  const std::string key = CommitterKey(snapshot);
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored, rows.GetDefault(key));
  if (!stored.has_value()) return std::nullopt;
  const std::optional<StoredCommitter> committer = DecodeCommitter(*stored);
  if (!committer.has_value()) return MalformedCommitter(rows, key);
  return std::string(committer->actor);
}

}  // namespace varve
