// The Parquet work of one load. The worker of maintenance does it, since users wrote the files. It
// starts when it is first needed.
//
// Thread-safety: one thread. Ownership: ends the process, and removes its folder.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "iceberg/derived_folder.h"
#include "iceberg/table_schema.h"
#include "maintenance/fold.pb.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"
#include "maintenance/worker_process.h"

namespace varve::iceberg {

struct WorkerOptions {
  std::string program;  // varve
  std::string catalog;  // its directory; empty: a temporary folder is used
  std::function<bool()> is_cancelled = [] { return false; };
};

class ParquetWorker {
 public:
  ParquetWorker(WorkerOptions options, const TableDirectories* lake)
      : options_(std::move(options)), lake_(*lake) {}

  // From its footer, with DuckDB's names of types. A missing id is -1.
  absl::StatusOr<ColumnTree> ReadColumns(const StoredFile& file);
  // Those at which a delete file deletes rows, ascending.
  absl::StatusOr<std::vector<SnapshotId>> ReadSnapshots(const StoredFile& deletes);
  // A position delete file, of those of the files' deletes that were made up to `cut`.
  absl::StatusOr<NewFile> WriteDeletes(std::span<const TableFile> files, SnapshotId cut);
  // Downloads the input, unless it is inlined rows.
  absl::StatusOr<NewFile> WriteCopy(proto::IcebergCopy copy);
  absl::Status CheckNotCancelled() const;

 private:
  absl::Status Start();
  absl::Status Describe(const TableFile& file, proto::FoldDeletes* deletes);
  // `subject`: for messages.
  absl::StatusOr<proto::IcebergResult> Ask(proto::IcebergJob job, std::string_view subject);
  absl::StatusOr<NewFile> Write(proto::IcebergJob job, std::string_view subject);

  const WorkerOptions options_;
  const TableDirectories& lake_;
  std::unique_ptr<JobFolder> folder_;
  std::unique_ptr<WorkerProcess> process_;
};

}  // namespace varve::iceberg
