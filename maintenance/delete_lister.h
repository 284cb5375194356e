// Reads which rows of a data file are deleted, and by which snapshots, from all its delete files
// and inlined deletes. A worker does the reading, in a temporary folder.
//
// Thread-safety: one thread. Ownership: borrows the catalog.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"
#include "maintenance/worker_process.h"

namespace varve {

class DeleteLister {
 public:
  DeleteLister(const Catalog* catalog, ReadView view, std::string worker_program)
      : catalog_(*catalog), view_(std::move(view)), worker_program_(std::move(worker_program)) {}

  // Snapshots by position. Quickest if the files of a table are asked for together.
  // Errors: ResourceExhausted (over ten million); those of storage and of the worker.
  // Requires: the view has the file.
  absl::StatusOr<std::map<int64_t, int64_t>> List(int64_t table, int64_t data_file);

 private:
  absl::Status Prepare(int64_t table);

  const Catalog& catalog_;
  const ReadView view_;
  const std::string worker_program_;
  std::unique_ptr<JobFolder> scratch_;
  std::unique_ptr<WorkerProcess> worker_;
  std::optional<int64_t> table_;
  std::map<int64_t, TableFile> files_;  // of that table
};

}  // namespace varve
