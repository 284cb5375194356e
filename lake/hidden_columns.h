// A data file hides a column if it has values of it, but begins at a snapshot that does not show
// it. DuckDB compacts a file with the columns of that snapshot, so a hidden column must not be
// live.
//
// A file is taken to have the columns for which it has statistics.
//
// Thread-safety: as the view. Ownership: borrows it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "catalog/read_view.h"
#include "mvcc/visibility.h"

namespace varve {

// Of one table.
class HiddenColumns {
 public:
  // With `live_at`, the rows that this snapshot shows count as the live ones.
  static absl::StatusOr<HiddenColumns> Read(const CommitView* lake, CommitView::Side side,
                                            int64_t table, std::optional<SnapshotId> live_at = {});

  std::set<int64_t> ShownAt(SnapshotId snapshot) const;
  // For a version of the file that begins at `begin`.
  absl::StatusOr<bool> IsHiddenBy(int64_t file, SnapshotId begin, int64_t column) const;
  absl::StatusOr<bool> IsHeldBy(int64_t file, int64_t column) const;
  // Reads the table's live files only if one of its files has one of the columns.
  absl::StatusOr<std::set<int64_t>> FindLiveFilesHiding(const std::set<int64_t>& columns) const;
  // The begins of the live inlined rows that would hide one of them after a flush, by relation.
  // Requires: the side is kAfter, or the view has no changes.
  absl::StatusOr<std::map<std::string, std::set<SnapshotId>>> FindInlinedRowsHiding(
      const std::set<int64_t>& columns) const;

 private:
  HiddenColumns(const CommitView* lake, CommitView::Side side, int64_t table)
      : lake_(lake), side_(side), table_(table) {}
  absl::Status ForEachLiveRow(RelationId relation, CommitView::KeyPrefix key,
                              CommitView::Visitor visit) const;
  bool IsShown(int64_t column, SnapshotId snapshot) const;
  absl::StatusOr<bool> HasStatistics(CommitView::KeyPrefix table_column_file) const;

  const CommitView* lake_;
  CommitView::Side side_;
  int64_t table_;
  std::optional<SnapshotId> live_at_;
  std::map<int64_t, std::vector<SnapshotInterval>> versions_;  // by column
};

struct TableWithHiddenColumn {
  int64_t id = 0;
  std::string name;
  std::string place;  // of some such rows: a data file, or a relation of inlined rows
};

// The tables in which DuckDB's flush and compaction would lose values of a column that the view
// shows, as in a lake that an earlier release has restored.
absl::StatusOr<std::vector<TableWithHiddenColumn>> FindTablesWithHiddenColumns(
    const ReadView& view);

}  // namespace varve
