// DuckDB counts no NULLs in the files of INTERVAL, TIMETZ and VARIANT columns, and then trusts
// these counts in SET NOT NULL. So a worker reads the files for a commit that sets it. To state a
// possible NULL instead would make DuckDB 1.5.2 refuse the statement for every such column.
//
// Thread-safety: as the transaction.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"

namespace varve {

struct NullCheckOptions {
  std::string worker_program;  // varve
  bool reads_buckets = false;  // the server is known to have credentials
  // Called several times a second while files are read.
  std::function<void()> keep_turn;
  // Is told if not all files could be read, which does not fail the commit. May be null.
  std::function<void(std::string_view message)> warn;
};

// Returns the violation null-in-not-null-column (lake/guard/violation.h) if a stored file has such
// a NULL in a row that is live after the commit.
absl::Status CheckUncountedNulls(const Catalog& catalog, const RowTransaction& rows,
                                 const NullCheckOptions& options);

}  // namespace varve
