// A RowMerger that leaves the Parquet work to a worker, as a fold does. It makes a folder in the
// catalog's directory for its first table, and starts the worker only when it has rows to compare.
//
// Thread-safety: one thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "catalog/catalog.h"
#include "lake/row_merger.h"

namespace varve {

struct RowMergerOptions {
  std::string worker_program;
  std::string write_obstacle;  // why it may not write into the data path; empty: it may
  std::function<bool()> is_cancelled = [] { return false; };
};

// Requires: there is a worker program.
std::unique_ptr<RowMerger> MakeWorkerRowMerger(const Catalog& main, RowMergerOptions options);

}  // namespace varve
