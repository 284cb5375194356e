// The rows of files that the server has written itself, in a fold or for a merge.
//
// Thread-safety: as the transaction.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/transaction.h"

namespace varve {

struct FilePartition {
  std::optional<int64_t> id;
  std::map<int64_t, std::optional<std::string>> values;  // by key index

  friend auto operator<=>(const FilePartition&, const FilePartition&) = default;
};

struct WrittenFile {
  ScheduledPath path;  // relative to its table, if it is relative
  int64_t rows = 0;
  int64_t bytes = 0;
  int64_t footer_bytes = 0;
  int64_t row_groups = 0;
  int64_t first_snapshot = 0;
  int64_t last_snapshot = 0;
  bool has_snapshots = true;  // in its rows; otherwise they are all of the first one
  std::optional<int64_t> end;
  NullableText encryption_key;
  // Of a data file, which also carries the ids of its rows.
  FilePartition partition;
  std::vector<ColumnStatistics> statistics;
};

// `rows` is a RowTransaction or a TransactionRows.
template <typename Rows>
absl::Status InsertDataFile(int64_t table, int64_t id, const WrittenFile& file, Rows* rows);
template <typename Rows>
absl::Status InsertDeleteFile(int64_t table, int64_t id, int64_t data_file, const WrittenFile& file,
                              Rows* rows);

std::vector<ColumnSchema> InlinedDeleteColumns();

// Adds the snapshot after that of the transaction's base. `changes_made`, `author`, `message`: as
// in ducklake_snapshot_changes; an empty author is NULL.
struct NextSnapshot {
  int64_t next_file_id = 0;
  std::string changes_made;
  std::string author;
  std::string message;
};
absl::Status InsertNextSnapshot(const NextSnapshot& snapshot, RowTransaction* rows);

}  // namespace varve
