// A RowMerger that leaves the Parquet work to a worker, as a fold does. It makes a folder in the
// catalog's directory for its first table, and starts the worker only when it has rows to compare.
//
// Thread-safety: one thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "catalog/catalog.h"
#include "refs/merge/row_merger.h"

namespace varve {

struct RowMergerOptions {
  std::string worker_program;
  bool may_write = false;  // into the data path
  std::function<bool()> is_cancelled = [] { return false; };
};

// Requires: there is a worker program.
std::unique_ptr<RowMerger> MakeWorkerRowMerger(const Catalog& main, RowMergerOptions options);

}  // namespace varve
