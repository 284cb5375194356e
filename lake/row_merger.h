// Compares and merges the rows of a table by reading its files, where the catalog cannot tell which
// rows differ, or where files have numbers inside that must move.
// maintenance/worker_row_merger.h implements it.
//
// Thread-safety: one thread. Ownership: removes the files that it has written, unless they are
// kept.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/catalog.h"
#include "catalog/read_view.h"
#include "lake/file_rows.h"
#include "lake/stored_rows.h"

namespace varve {

// How a row of the side is found in the target.
enum class RowIdentity : uint8_t {
  kId,
  kIdUnlessSorted,  // DuckDB's merge of a sorted table makes rows exchange their ids
};

// The side's row ids [begin, end), and how much higher they are in the target.
struct RowIdRange {
  int64_t begin = 0;
  int64_t end = 0;
  int64_t shift = 0;
};

struct RowMergeRequest {
  // The changes are those that `side` shows after the snapshot `base`.
  ReadView side;
  int64_t table = 0;
  SnapshotId base = 0;
  int64_t first_new_file = 0;  // the next file id at the earliest snapshot that counts
  // If one of these is set, only the difference between `base` and it counts, as a change of
  // `step`. The snapshot may be the earlier one, and the state that of another ref.
  std::optional<SnapshotId> net_at;
  std::optional<TableState> goal;
  std::optional<SnapshotId> columns_at;  // with a goal: rows are compared in its columns of then
  SnapshotId step = 0;
  SnapshotId until = kNoEnd;        // what happens from this snapshot on does not count
  bool only_counts = false;         // with a goal, rows are then compared by their values alone
  bool counts_by_ids = false;       // an equal row under another id then differs after all
  bool only_conflicts = false;      // gives the counts and a conflict, but no changes
  bool skips_if_unchanged = false;  // changes that were all taken back then give only counts
  bool accepts_agreement = false;   // a change that the target has made too is left out
  bool replaces_files = false;      // rows in other files differ, and emptied files always end
  std::set<int64_t> ending_files;   // with a goal and replaces_files: even if the goal has them

  std::optional<TableState> target;  // none if the table is the side's own
  RowIdentity identity = RowIdentity::kIdUnlessSorted;
  // The target has deleted rows after this snapshot. Values must not confuse them with equal ones.
  std::optional<SnapshotId> deletes_after;
  // If set: the target's last snapshot that the side knows. DuckDB repeats the temporary ids that
  // it leaves in some files, so a later row with such an id may be another one.
  std::optional<SnapshotId> known_until;
  bool have_both_restored = false;  // or may have; such ids cannot tell whether the same rows
  int64_t snapshot_shift = 0;
  // The side has given out the row ids from this one on, and they move by so much.
  int64_t first_row_id = std::numeric_limits<int64_t>::max();
  int64_t row_id_shift = 0;
  // But for these, which the target knows from another branch. They need RowIdentity::kId.
  std::vector<RowIdRange> shared_row_ids;
  // What the target can take over. Other rows of the side are written to new files.
  bool may_keep_files = false;
  std::set<std::string> keepable_inlined;  // relations
  // If set, new files have only the side's latest columns, and no partitioning from this id on.
  std::optional<int64_t> first_foreign_id;
  // If set, the changes from this snapshot to `step` count as one of `step`. Nothing may be kept
  // then, and no column may change later.
  std::optional<SnapshotId> net_from;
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
    int64_t row_id = 0;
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
  bool has_lost_steps = false;  // a change that was taken back is left out of the history
  // All new data and delete files: what the merger calls them, by their full paths.
  std::map<std::string, std::string> uploads;

  bool is_unchanged() const { return rows_added == 0 && rows_deleted == 0; }
};

class RowMerger {
 public:
  virtual ~RowMerger() = default;

  // Writes nothing into the data path. FailedPrecondition says why the rows cannot be compared.
  // Aborted: it would have to read files, and may not.
  virtual absl::StatusOr<RowMergeResult> Merge(const RowMergeRequest& request) = 0;
  // Puts the new files of one of its results into the data path. Aborted: it has no right to, so
  // its later results have no files.
  virtual absl::Status Upload(const RowMergeResult& rows) = 0;
  // A commit may name these files.
  virtual void Keep(const RowMergeResult& rows) = 0;
  // Without that, it answers only from the catalog and from what it has compared before.
  virtual void AllowReading(bool may_read) = 0;
};

inline constexpr int kMergeAttempts = 100;

// Calls `attempt` with the commit turn until it is not Aborted. After one that is, a call without
// the turn and with `commits` false reads and uploads the files, so that writers do not wait for
// that. `merger` may be null. Requires: the caller does not have the turn.
absl::Status CommitInShortTurn(const Catalog& catalog, RowMerger* merger,
                               absl::FunctionRef<absl::Status(bool commits)> attempt);

}  // namespace varve
