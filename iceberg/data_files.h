// A table's data files as manifest entries, each with one position delete file for all its deletes.
// DuckLake's delete files cannot be passed on: they have other field ids, may spell the path in
// another way, and may hold the deletes of later snapshots.
//
// Thread-safety: one thread. Ownership: borrows the load.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "iceberg/name_mapping.h"

namespace varve::iceberg {

class DataFiles {
 public:
  // A load holds all of them in memory, ended ones too.
  static constexpr uint64_t kMaxFiles = 1'000'000;

  static absl::StatusOr<DataFiles> Read(TableLoad* load);

  absl::Status AddTo(const TableSchema& schema, TableContents* contents);

  // Of all snapshots.
  const HiveValues& hive_values() const { return hive_values_; }
  // For the files that were added so far.
  const NameMapping& name_mapping() const { return names_; }

 private:
  // What must be known of the files for a schema.
  enum class Evidence : uint8_t { kNone, kStatistics, kFooter };

  explicit DataFiles(TableLoad* load) : load_(*load), names_(&load->view) {}

  absl::StatusOr<Constants> ConstantsOf(const TableFile& file, const TableSchema& schema,
                                        Evidence evidence);
  absl::StatusOr<FileColumns> ColumnsByFooter(const TableFile& file, const TableSchema& schema);
  // nullopt: they leave it open.
  absl::StatusOr<std::optional<FileColumns>> ColumnsByStatistics(const StoredFile& file,
                                                                 const TableSchema& schema);
  absl::StatusOr<bool> HasStatistics(int64_t file, int64_t column);
  absl::Status AddDeletes(const TableFile& file, const Constants& constants,
                          TableContents* contents);
  absl::StatusOr<DerivedFile> EnsureDeletes(const TableFile& file, SnapshotId cut);

  TableLoad& load_;
  std::map<int64_t, TableFile> files_;
  NameMapping names_;
  HiveValues hive_values_;
  std::map<int64_t, absl::flat_hash_set<int64_t>> with_statistics_;  // files, by column
  std::map<std::string, std::shared_ptr<const ParquetColumns>> distinct_footers_;
};

}  // namespace varve::iceberg
