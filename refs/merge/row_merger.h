// Merges the changes to a table by reading its files, where the catalog cannot tell whether two
// sides have changed the same row, or where files have numbers inside that must move.
// maintenance/worker_row_merger.h implements it.
//
// Thread-safety: one thread. Ownership: removes the files that it has written, unless they are
// kept.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/read_view.h"
#include "lake/file_rows.h"
#include "refs/merge/shifts.h"

namespace varve {

struct RowMergeRequest {
  // The changes are those that `side` shows after the snapshot `base`.
  ReadView side;
  int64_t table = 0;
  SnapshotId base = 0;
  int64_t first_new_file = 0;  // the next file id at the earliest snapshot that counts
  // If set, only the difference between `base` and this snapshot counts, as a change of `step`.
  // It may be the earlier one.
  std::optional<SnapshotId> net_at;
  SnapshotId step = 0;
  SnapshotId until = kNoEnd;  // what happens from this snapshot on does not count
  bool only_counts = false;
  bool skips_if_unchanged = false;  // changes that were all taken back then give only counts

  std::optional<ReadView> target;  // none if the table is the side's own
  int64_t snapshot_shift = 0;
  Shift row_ids;
  // What the target can take over. Other rows of the side are written to new files.
  bool may_keep_files = false;
  std::set<std::string> keepable_inlined;  // relations
  // If set, new files have only the columns of `base`, and no partitioning from this id on.
  std::optional<int64_t> first_foreign_id;
};

// All snapshots and row ids are the target's.
struct RowMergeResult {
  // The deletes that a data file gets.
  struct FileEnds {
    std::optional<int64_t> end;
    std::vector<std::pair<int64_t, int64_t>> inlined;  // position and snapshot
    std::optional<WrittenFile> deletes;                // it takes the place of a live one
  };
  struct NewFile {
    WrittenFile data;
    std::optional<WrittenFile> deletes;
  };
  struct InlinedEnd {
    std::string relation;
    std::string handle;
    SnapshotId begin = 0;  // as it is stored
    std::optional<int64_t> end;
  };

  // Net. An update counts as both.
  int64_t rows_added = 0;
  int64_t rows_deleted = 0;
  std::string conflict;  // if there is one, the rest is empty

  std::map<int64_t, FileEnds> kept_files;  // of the side, by their ids there
  std::vector<InlinedEnd> kept_rows;
  std::vector<NewFile> new_files;
  std::map<int64_t, FileEnds> target_files;
  std::vector<InlinedEnd> target_rows;

  std::map<int64_t, std::set<Operation>> operations;  // by snapshot
  // Of kept and new data, whether or not it has ended.
  int64_t stored_rows = 0;
  int64_t stored_bytes = 0;
  int64_t spare_row_ids_used = 0;  // after those that the two sides have given out
  // All new data and delete files: what the merger calls them, by their full paths.
  std::map<std::string, std::string> uploads;

  bool is_unchanged() const { return rows_added == 0 && rows_deleted == 0; }
};

class RowMerger {
 public:
  virtual ~RowMerger() = default;

  // Writes nothing into the data path. FailedPrecondition says why the rows cannot be compared.
  virtual absl::StatusOr<RowMergeResult> Merge(const RowMergeRequest& request) = 0;
  // Puts the new files of one of its results into the data path.
  virtual absl::Status Upload(const RowMergeResult& rows) = 0;
  // A commit may name these files.
  virtual void Keep(const RowMergeResult& rows) = 0;
};

}  // namespace varve
