// Undoes a merge by its effect, in one new snapshot. History and later commits stay.
//
// It is a merge too: the base is the merge's last snapshot, the source the one before the merge,
// and the target the present. What the present has as the source has it is undone already. Options
// have no history, and stay.
//
// Thread-safety: a free function, from any thread. `main` is never a ref's catalog.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/row_merger.h"

namespace varve {

struct UnmergeRequest {
  std::string branch;  // its last merge is meant
  bool dry_run = false;
  bool rows_only = false;     // what it created, altered or dropped stays so
  RowMerger* rows = nullptr;  // null: a table that needs one is a conflict
};

struct UnmergeReport {
  struct Object {
    std::string name;
    std::string_view kind;
    std::string_view action;  // "restore", "drop" or "revert rows"
    std::string conflict;
  };
  std::vector<Object> objects;    // by name; empty: it has been undone before
  SnapshotId first_snapshot = 0;  // of the merge
  SnapshotId last_snapshot = 0;
  std::vector<std::string> warnings;

  bool has_conflicts() const;
};

// A dry run reports conflicts. Errors: NotFound, FailedPrecondition (a conflict; the snapshots have
// expired), Aborted, and those of a restore. Requires: the caller does not have the commit turn.
absl::StatusOr<UnmergeReport> UndoMerge(Catalog* main, const UnmergeRequest& request);

}  // namespace varve
