// The entries of the table of client faults that read or write a commit's Parquet files. They need
// the worker and the Parquet reader, so a higher layer implements them
// (maintenance/client/commit_files.h).
//
// Thread-safety: as the transaction.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

// The ways in which table_changes can give a delete the number of another snapshot.
enum class Misdating : uint8_t {
  // The first delete file of a merged file has no numbers, and DuckDB 1.5 reads those of the
  // inserts.
  kFirstDelete,
  // A later delete file has the number that another commit has taken meanwhile.
  kOvertakenDelete,
};

class ClientFileChecks {
 public:
  virtual ~ClientFileChecks() = default;

  // Replaces the new delete files that would be misdated in this way.
  virtual absl::Status DateDeletes(Misdating misdating, RowTransaction* rows) = 0;
  // Replaces the new data files whose rows have temporary ids.
  virtual absl::Status RenewRowIds(RowTransaction* rows) = 0;
  // Corrects the statistics of the new files that falsely claim to have no NaNs.
  virtual absl::Status CorrectNanFlags(RowTransaction* rows) = 0;
  // Returns a violation if the delete files of a flush name other rows than those that had ended.
  virtual absl::Status CheckFlushedDeletes(const RowTransaction& rows) = 0;
  // Returns a violation if a new NOT NULL meets a NULL that no statistic counts. A file that cannot
  // be read is one too, unless the `client_has_looked` for NULLs itself.
  virtual absl::Status CheckUncountedNulls(const RowTransaction& rows, bool client_has_looked) = 0;
};

}  // namespace varve
