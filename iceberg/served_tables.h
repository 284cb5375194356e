// Gives a lake's tables to engines, and keeps what an answer names for one lease period.
//
// An engine holds no transaction. So a file lease keeps the lake's files, and a sweep spares the
// derived ones (sweep.h). Loads of one table take turns; commits wait for none of them.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/name_path.h"
#include "catalog/catalog.h"
#include "iceberg/history_records.h"
#include "iceberg/parquet_worker.h"

namespace varve::iceberg {

struct ServeOptions {
  std::string worker_program;
  absl::Duration lease = absl::Hours(1);
  std::function<bool()> is_cancelled = [] { return false; };
  WarehouseName warehouse = {};
};

struct TableMetadata {
  std::string path;
  std::string json;
};

// `catalog`: main or a ref. `path`: by which the engine knows the table.
// Errors: a refusal (refusal.h), Unavailable on a follower, Aborted if the name must be looked up
// again.
absl::StatusOr<TableMetadata> LoadTable(Catalog* catalog, int64_t table, NamePathView path,
                                        const ServeOptions& options);

// In bytes of the lake's files.
struct CopyNeeds {
  int64_t copied = 0;
  int64_t budget = 0;
};

// As a load of the latest snapshot, but nothing is written to the lake, or held. After a refusal,
// `needs` has only the budget.
absl::Status CheckTable(const ReadView& view, const TableDirectories& directories, int64_t table,
                        ParquetWorker* worker, CopyNeeds* needs);

}  // namespace varve::iceberg
