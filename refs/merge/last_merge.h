// The last merge of a branch, and what main has done since.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/read_view.h"

namespace varve {

struct LastMerge {
  SnapshotId first = 0;
  SnapshotId last = 0;
  bool stays_undone = false;     // by an unmerge, after which no undo can have brought it back
  bool may_be_restored = false;  // the last restore since has gone back to before it
  bool was_unmerged = false;     // at least in part
  std::vector<SnapshotInterval> later_merges;  // of other branches
  std::set<SnapshotId> later_undos;            // restores and unmerges, of any object
  bool has_unnumbered_undos = false;  // an earlier release has not recorded their snapshots
};

// Errors: NotFound; FailedPrecondition if it had no snapshots.
absl::StatusOr<LastMerge> FindLastMerge(const CatalogState& main, const std::string& branch);

// What the snapshots after one list, folds aside. An expired one may have done anything.
class LaterCommits {
 public:
  static absl::StatusOr<LaterCommits> Read(const ReadView& view, SnapshotId after);

  bool MayHaveMergedFiles(int64_t table) const {
    return MayHaveDone(table, Operation::kMergeAdjacent) ||
           MayHaveDone(table, Operation::kCompactTable);
  }
  bool MayHaveInserted(int64_t table) const {
    return MayHaveDone(table, Operation::kInsert) || MayHaveDone(table, Operation::kInlinedInsert);
  }
  bool MayHaveDeleted(int64_t table) const {
    return MayHaveDone(table, Operation::kDelete) || MayHaveDone(table, Operation::kInlinedDelete);
  }

  bool is_complete() const { return is_complete_; }
  // The retained snapshots that both insert and delete, as a restore does.
  std::vector<SnapshotId> Rewrites(int64_t table) const;
  // The retained snapshots that list both kinds of deletes. Every undo of the table is among them.
  std::set<SnapshotId> PossibleUndos(int64_t table) const;
  bool InsertsIn(int64_t table, SnapshotInterval snapshots) const;

 private:
  bool MayHaveDone(int64_t table, Operation operation) const;
  const std::set<SnapshotId>& SnapshotsOf(int64_t table, Operation operation) const;

  std::map<int64_t, std::map<Operation, std::set<SnapshotId>>> operations_;  // by object
  bool is_complete_ = false;
};

}  // namespace varve
