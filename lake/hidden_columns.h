// A data file hides a column if it has values of it, but begins at a snapshot that does not show
// it. DuckDB compacts a file with the columns of that snapshot, so a hidden column must not be
// live.
//
// In a lake of DuckLake 1.1, DuckDB also merges files from before and after an ADD COLUMN. It
// compacts the result with the columns of its newest rows, so that file hides nothing.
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
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "catalog/read_view.h"
#include "mvcc/visibility.h"

namespace varve {

// Returns whether clients merge across an ADD COLUMN in a lake of this DuckLake version.
bool MergesSpanSchemaVersions(std::string_view version);

// Of one table.
class HiddenColumns {
 public:
  struct File {
    int64_t id = 0;
    SnapshotId begin = 0;
    std::optional<SnapshotId> newest_rows;  // the partial_max of a merged or flushed file

    static File Of(const VisitedRow& data_file);
  };

  // With `live_at`, the rows that this snapshot shows count as the live ones.
  static absl::StatusOr<HiddenColumns> Read(const CommitView* lake, CommitView::Side side,
                                            int64_t table, std::optional<SnapshotId> live_at = {});

  std::set<int64_t> ShownAt(SnapshotId snapshot) const;
  // With `spans_versions`, a merged file may have columns that were added after its begin.
  absl::StatusOr<bool> IsHiddenBy(const File& file, int64_t column, bool spans_versions) const;
  absl::StatusOr<bool> IsHeldBy(int64_t file, int64_t column) const;
  // Reads the table's live files only if one of its files has one of the columns.
  absl::StatusOr<std::set<int64_t>> FindLiveFilesHiding(const std::set<int64_t>& columns,
                                                        bool spans_versions = false) const;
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
  // Returns whether the column's first version begins after the snapshot.
  bool IsAddedAfter(int64_t column, SnapshotId snapshot) const;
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
// shows, as in a lake that an earlier release has restored. `version` is the DuckLake version in
// which clients get the lake.
absl::StatusOr<std::vector<TableWithHiddenColumn>> FindTablesWithHiddenColumns(
    const ReadView& view, std::string_view version);

}  // namespace varve
