// Gives the deletes of a client's commit their snapshot number, where table_changes would take
// another one (docs/maintenance.md, "The change feed").
//
// A worker writes the delete file again inside the commit, so no reader ever sees the client's.
// That one is scheduled for deletion. It is not deleted, because a client that retries sends it
// again.
//
// Thread-safety: one thread. Ownership: borrows the catalog; deletes its files unless told to keep
// them.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/client/file_checks.h"
#include "maintenance/fold.pb.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"

namespace varve {

class DatedDeletes {
 public:
  // `keep_turn` is called several times a second while it works, from any thread.
  DatedDeletes(const Catalog* catalog, std::string worker_program, std::function<void()> keep_turn)
      : catalog_(*catalog),
        worker_program_(std::move(worker_program)),
        keep_turn_(std::move(keep_turn)) {}
  DatedDeletes(const DatedDeletes&) = delete;
  DatedDeletes& operator=(const DatedDeletes&) = delete;
  ~DatedDeletes();

  // Reads nothing unless the transaction adds a delete file. A failure of storage or of the worker
  // is logged, and leaves the files to the next round of maintenance.
  absl::Status Replace(Misdating misdating, RowTransaction* rows);
  // Once the transaction may have committed.
  void Keep() { uploaded_.clear(); }

 private:
  struct Misdated {
    int64_t table = 0;
    int64_t data_file = 0;
    std::string data_path;
    // The client's, and then the one that it replaces, if that keeps its row.
    std::vector<StoredFile> delete_files;
  };

  absl::StatusOr<std::vector<Misdated>> FindMisdated(Misdating misdating,
                                                     const RowTransaction& rows);
  absl::StatusOr<proto::FoldResult> Rewrite(std::span<const Misdated> files);
  absl::Status Upload(std::span<const Misdated> files, const JobFolder& scratch,
                      const proto::FoldResult& result);
  absl::Status Stage(const Misdated& file, const proto::FoldOutput& output,
                     RowTransaction* rows) const;

  const Catalog& catalog_;
  const std::string worker_program_;
  const std::function<void()> keep_turn_;
  TableDirectories directories_;
  std::vector<std::string> uploaded_;  // or tried
};

}  // namespace varve
