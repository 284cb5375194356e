// What a server last knew of its commits in doubt. It is a text file in the catalog's directory,
// and each branch has another:
//
//   doubt 17
//   settled 40      all other snapshots up to this one were answered
//
// The record is a hint. Without it, all of the last commits are in doubt after a start. A
// copy in main's catalog, under the same name, tells the next writer after a failover.
//
// Thread-safety: a value type and free functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/read_view.h"
#include "catalog/ref_set.h"

namespace varve {

inline constexpr std::string_view kDoubtRecordFile = "commits-in-doubt";

struct DoubtRecord {
  SnapshotId settled_up_to = 0;
  std::set<SnapshotId> in_doubt;

  bool operator==(const DoubtRecord&) const = default;
  bool IsSettled(SnapshotId snapshot) const {
    return snapshot <= settled_up_to && !in_doubt.contains(snapshot);
  }
};

// Empty if there is none. Reading ends at a malformed line.
DoubtRecord ReadDoubtRecord(const Catalog& catalog);
// Without `syncs`, a power failure may leave an earlier one.
absl::Status WriteDoubtRecord(const Catalog& catalog, const DoubtRecord& record, bool syncs = true);
void RemoveRecordsOfDroppedBranches(const Catalog& main);

// Of main (null) or a branch.
std::string DoubtRecordName(const Ref* ref);
// Commits copies of the records, by name, and removes those of dropped branches.
absl::Status ReplicateDoubtRecords(Catalog* main,
                                   const std::map<std::string, DoubtRecord>& records);
absl::StatusOr<DoubtRecord> ReadReplicatedDoubtRecord(const Catalog& catalog);

// Those that the record has in doubt, and those of the last 256 that added a client's files.
absl::StatusOr<std::set<SnapshotId>> SuspectSnapshots(const ReadView& view,
                                                      const DoubtRecord& record);

// Whether there is a sign that the client of a commit from before this process has had no answer:
// the record says so, or the commit is not known to be settled and was among the writer's last.
// Missing files alone are none, because they may have been lost in any other way.
bool MayBeUnanswered(const ReadView& view, const DoubtRecord& record, SnapshotId snapshot);

// The suspects that may be unanswered, by `record` and by the replicated record together.
absl::StatusOr<std::set<SnapshotId>> FindUnansweredSnapshots(const Catalog& catalog,
                                                             DoubtRecord record);

}  // namespace varve
