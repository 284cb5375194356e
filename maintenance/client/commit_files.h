// Reads and rewrites the files of one client's commit for the table of client faults.
//
// Thread-safety: one thread. Ownership: borrows the catalog; deletes the files that it has written
// unless it is told to keep them.
#pragma once

#include <utility>

#include "lake/client/file_checks.h"
#include "maintenance/client/commit_file_access.h"
#include "maintenance/client/dated_deletes.h"
#include "maintenance/client/nan_flags.h"
#include "maintenance/client/uncounted_nulls.h"

namespace varve {

class CommitFiles final : public ClientFileChecks {
 public:
  CommitFiles(const Catalog* catalog, CommitFileAccess access)
      : catalog_(*catalog),
        access_(std::move(access)),
        dated_(catalog, access_.worker_program, access_.keep_turn) {}

  absl::Status DateDeletes(Misdating misdating, RowTransaction* rows) override {
    return access_.writes_files ? dated_.Replace(misdating, rows) : absl::OkStatus();
  }
  absl::Status CorrectNanFlags(RowTransaction* rows) override {
    return varve::CorrectNanFlags(access_, rows);
  }
  absl::Status CheckUncountedNulls(const RowTransaction& rows) override {
    return access_.worker_program.empty() ? absl::OkStatus()
                                          : varve::CheckUncountedNulls(catalog_, rows, access_);
  }

  // Call this once the transaction may have committed.
  void Keep() { dated_.Keep(); }

 private:
  const Catalog& catalog_;
  const CommitFileAccess access_;
  DatedDeletes dated_;
};

}  // namespace varve
