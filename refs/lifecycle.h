// Creating and dropping branches and tags. Each is one commit of main.
//
// Thread-safety: free functions, from any thread. `main` is never a ref's catalog.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/ref_set.h"
#include "refs/ancestry.h"

namespace varve {

struct ScheduledPath;

inline constexpr size_t kMaxRefs = 1'000;

struct RefRequest {
  std::string name;
  bool is_tag = false;
  std::optional<SnapshotId> snapshot;  // unset: the latest
  std::optional<absl::Duration> lifetime;
  bool replaces = false;                      // one of the same name and kind
  std::string source;                         // the branch or tag to start from; empty: main
  std::optional<std::string> source_id = {};  // that it must have (ref_id.h)
};

// Errors: InvalidArgument (the name or the lifetime), AlreadyExists, NotFound (the source; the
// snapshot is not retained), ResourceExhausted (kMaxRefs), FailedPrecondition (there is no lake;
// the files of the snapshot are gone, see tag_files.h).
absl::StatusOr<std::shared_ptr<const Ref>> CreateRef(Catalog* main, const RefRequest& request);

// Discards the ref, and schedules the files that clients wrote for it for deletion. Returns their
// number. Files that a user has added to it stay.
// NotFound: it is gone.
absl::StatusOr<uint64_t> DropRef(Catalog* main, const Ref& ref, std::string_view why = "");

// The part of a drop that a merge shares: removes the ref and its own keys with the commit, and
// leaves its files alone. Requires: the commit leads its group; WithoutCommitsOfRef. NotFound: the
// ref is gone.
absl::Status RemoveRef(Commit* commit, const Ref& ref);

// The ref expires after `lifetime` from now; without one, never. NotFound: it is gone.
absl::StatusOr<std::shared_ptr<const Ref>> SetLifetime(Catalog* main, const Ref& ref,
                                                       std::optional<absl::Duration> lifetime);

// Moves the merge base of the refs that have snapshots of this branch.
absl::Status NoteMergeInFamily(Commit* commit, const Ref& merged, const TakenPart& part);

// A branch of main as it is now, which no client can attach, and which expires unless it takes the
// place of `branch`. It replaces an earlier successor.
absl::StatusOr<std::shared_ptr<const Ref>> CreateSuccessor(Catalog* main, const Ref& branch);
// Removes `branch`, and gives its name, owner and lifetime to the successor. Returns that.
// Requires: as RemoveRef. NotFound: one of them is gone. Aborted: a relative was merged.
absl::StatusOr<std::shared_ptr<const Ref>> ReplaceBySuccessor(Commit* commit, const Ref& branch,
                                                              const Ref& successor,
                                                              const TakenPart& part);

// Puts files that only a branch has named into main's deletion queue. Once for each commit.
absl::Status ScheduleDiscardedFiles(Commit* commit, const std::vector<ScheduledPath>& paths);

// What is left to do for refs now and then: drops those whose lifetime is over, frees what main has
// kept for dropped ones, and returns the catalog to the format without refs. Cheap if there is
// nothing to do. Requires: main takes commits.
absl::Status MaintainRefs(Catalog* main, absl::Time now = absl::Now());

}  // namespace varve
