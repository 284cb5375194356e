// Which data files engines cannot read as they are, and their converted copies.
//
// A file is served as it is if its columns have the table's field ids and the physical types of the
// specification, all that it lacks are NULL, and none has the name of another.
//
// Thread-safety: one thread. Ownership: borrows the load.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "iceberg/table_load.h"
#include "iceberg/table_schema.h"

namespace varve::iceberg {

// The snapshots whose rows a copy of a merged file has.
struct CopiedSnapshots {
  std::optional<SnapshotId> after;
  std::optional<SnapshotId> until;
};

class FileCopies {
 public:
  explicit FileCopies(const TableLoad* load) : load_(*load) {}

  // Reads the footer only where the catalog cannot tell.
  absl::StatusOr<bool> IsNeeded(const TableFile& file, const TableSchema& schema);
  // Sets the entry's path, rows and bytes.
  absl::Status Ensure(const TableFile& file, const TableSchema& schema,
                      const CopiedSnapshots& snapshots, Entry* entry) const;

 private:
  absl::StatusOr<bool> HasHadAddedFiles();
  absl::StatusOr<bool> HasStatisticsOfDefaults(const StoredFile& file,
                                               const TableSchema& schema) const;
  absl::StatusOr<const ColumnTree*> ColumnsOf(const StoredFile& file);
  absl::Status DescribeAddedFile(const TableFile& file, const TableSchema& schema,
                                 proto::FoldInput* input) const;

  const TableLoad& load_;
  std::optional<bool> has_had_added_files_;
  std::map<std::string, std::shared_ptr<const ColumnTree>> distinct_footers_;
};

// Adds all that a copy takes from the schema.
void AddSchemaToKey(const TableSchema& schema, FileKey* key);

}  // namespace varve::iceberg
