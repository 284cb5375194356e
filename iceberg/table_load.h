// What the parts of one load of a table share.
//
// Thread-safety: one thread. Ownership: borrows all.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/status.h"
#include "catalog/read_view.h"
#include "iceberg/derived_folder.h"
#include "iceberg/history.pb.h"
#include "iceberg/parquet_worker.h"

namespace varve::iceberg {

using Entry = proto::IcebergEntry;
using EntryRef = std::shared_ptr<const Entry>;

// What has been read of the lake's files, which never change.
struct FileFacts {
  std::map<std::pair<std::string, int64_t>, std::shared_ptr<const ColumnTree>>
      columns;  // by path and size
  // Of delete files, by path and begin.
  std::map<std::pair<std::string, SnapshotId>, std::vector<SnapshotId>> snapshots;
};

struct TableLoad {
  const ReadView& view;  // at the latest snapshot
  int64_t table = 0;
  const TableDirectories& directories;
  ParquetWorker& worker;
  DerivedFolder& folder;
  FileFacts& facts;

  // Sets the entry's path, rows and bytes.
  absl::Status Ensure(const FileKey& key, absl::FunctionRef<absl::StatusOr<NewFile>()> make,
                      Entry* entry) const {
    VARVE_RETURN_IF_ERROR(worker.CheckNotCancelled());
    VARVE_ASSIGN_OR_RETURN(const DerivedFile file, folder.Ensure(key, make));
    entry->set_path(file.path);
    entry->set_rows(file.rows);
    entry->set_bytes(file.bytes);
    return absl::OkStatus();
  }
};

}  // namespace varve::iceberg
