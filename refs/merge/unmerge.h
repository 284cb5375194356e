// Undoes a merge by its effect, in new snapshots. History and later commits stay.
//
// An object that has not changed since is restored or dropped. A table whose rows have, or that
// gets rows back, is merged by rows, from the merge's last snapshot back to the one before it.
// Options have no history, and stay.
//
// Thread-safety: a free function, from any thread. `main` is never a ref's catalog.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/guard/guard_mode.h"
#include "refs/merge/row_merger.h"

namespace varve {

struct UnmergeRequest {
  std::string branch;  // its last merge is meant
  bool dry_run = false;
  bool rows_only = false;  // what it created, altered or dropped stays so
  GuardMode guard = GuardMode::kRefuse;
  RowMerger* rows = nullptr;  // null: a table that needs one is a conflict
};

struct UnmergeReport {
  struct Object {
    std::string name;
    std::string_view kind;
    std::string_view action;  // "restore", "drop" or "revert rows"
    std::string conflict;
    int64_t id = 0;
  };
  std::vector<Object> objects;    // by name; empty: it has been undone before
  SnapshotId first_snapshot = 0;  // of the merge
  SnapshotId last_snapshot = 0;

  bool has_conflicts() const;
};

// Checks all objects first. It commits once for the tables that are merged by rows, and once for
// the other objects; after a crash in between, a second call does the rest. A dry run reports
// conflicts. Errors: NotFound, FailedPrecondition (a conflict; the snapshots have expired),
// Aborted, and those of a restore. Requires: the caller does not have the commit turn.
absl::StatusOr<UnmergeReport> UndoMerge(Catalog* main, const UnmergeRequest& request);

// Whether a retained snapshot has undone the merge with these snapshots, or its rows.
absl::StatusOr<bool> WasMergeUndone(const ReadView& main, std::string_view branch, SnapshotId first,
                                    SnapshotId last);

}  // namespace varve
