// What the parts of one load of a table share.
//
// Thread-safety: one thread. Ownership: borrows all.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/status.h"
#include "catalog/read_view.h"
#include "iceberg/derived_folder.h"
#include "iceberg/parquet_worker.h"

namespace varve::iceberg {

// The columns of data files, which never change, by path and size.
using FooterCache =
    std::map<std::pair<std::string, int64_t>, std::shared_ptr<const ParquetColumns>>;

struct TableLoad {
  const ReadView& view;  // at the latest snapshot
  int64_t table = 0;
  const TableDirectories& directories;
  ParquetWorker& worker;
  DerivedFolder& folder;
  FooterCache& footers;
  DerivedFolder::Files named = {};

  absl::StatusOr<DerivedFile> Ensure(const FileKey& key,
                                     absl::FunctionRef<absl::StatusOr<NewFile>()> make) {
    VARVE_RETURN_IF_ERROR(worker.CheckNotCancelled());
    return folder.Ensure(key, make, &named);
  }
};

// The values, in Avro, of columns that a file lacks, by field id. Engines get them as identity
// partition values, because some ignore `initial-default`.
using Constants = std::map<int64_t, std::string>;

struct ManifestEntry {
  std::string location;
  int64_t rows = 0;
  int64_t bytes = 0;
  SnapshotId sequence = 0;
  std::optional<int64_t> data_file_id;  // nullopt: inlined rows
  Constants constants;
  std::string deletes_from;  // of a position delete file: the data file's location
};

// A table at one snapshot.
struct TableContents {
  SnapshotId at = 0;
  SnapshotId since = 0;  // its last change
  std::vector<ManifestEntry> entries;

  void NoteChange(SnapshotId snapshot) {
    if (snapshot <= at) since = std::max(since, snapshot);
  }
  // Returns whether the version is visible.
  bool NoteVersion(SnapshotId begin, SnapshotId end) {
    NoteChange(begin);
    NoteChange(end);
    return IsVisible(begin, end, at);
  }
};

}  // namespace varve::iceberg
