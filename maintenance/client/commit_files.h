// Reads and rewrites the files of one client's commit for the table of client faults.
//
// Thread-safety: one thread. Ownership: borrows the catalog; deletes the files that it has written
// unless it is told to keep them.
#pragma once

#include <utility>

#include "lake/client/file_checks.h"
#include "maintenance/client/commit_worker.h"
#include "maintenance/client/dated_deletes.h"
#include "maintenance/client/nan_flags.h"
#include "maintenance/client/row_ids.h"
#include "maintenance/client/uncounted_nulls.h"

namespace varve {

// In a catalog-only lake it reads no file. The checks then refuse what only the files could clear.
class CommitFiles final : public ClientFileChecks {
 public:
  CommitFiles(const Catalog* catalog, CommitFileAccess access)
      : worker_(catalog, std::move(access)) {}

  absl::Status DateDeletes(Misdating misdating, RowTransaction* rows) override {
    return worker_.uses_storage() && worker_.access().writes_delete_files
               ? ReplaceMisdatedDeletes(misdating, &worker_, rows)
               : absl::OkStatus();
  }
  absl::Status RenewRowIds(RowTransaction* rows) override {
    return worker_.uses_storage() ? RenewTemporaryRowIds(&worker_, rows) : absl::OkStatus();
  }
  absl::Status CorrectNanFlags(RowTransaction* rows) override {
    return varve::CorrectNanFlags(worker_.access(), rows);
  }
  absl::Status CheckFlushedDeletes(const RowTransaction& rows) override {
    return CheckDeletesOfFlush(rows, &worker_);
  }
  absl::Status CheckUncountedNulls(const RowTransaction& rows, bool client_has_looked) override {
    return varve::CheckUncountedNulls(rows, client_has_looked, &worker_);
  }

  // Call this once the transaction may have committed.
  void Keep() { worker_.Keep(); }

 private:
  CommitWorker worker_;
};

}  // namespace varve
