// Reads a lake's data and delete files, and compares them with what the catalog says of them.
//
// A worker does the reading, one data file at a time, in a temporary folder.
//
// Thread-safety: a free function.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/files/lake_storage.h"
#include "lake/heal/heal.h"
#include "lake/verify/verify.h"

namespace varve {

// For the files of retained snapshots; missing ones are left to Verify. `view` is of the catalog.
// Counts the findings in `summary`. Errors: those of storage and of starting the worker.
absl::Status VerifyFileContents(const Catalog& catalog, const ReadView& view,
                                const std::string& worker_program,
                                const LakeStorage::Progress& progress,
                                const std::function<void(const Finding&)>& report,
                                VerifySummary* summary);

// The columns of files that have NaNs which their statistics rule out. DuckDB 1.5 asks only the
// last row group that it writes, and so did the folds of release 0.4.
//
// Unless `reads_all`, only compacted files are read, and only if their table's statistics allow
// NaNs, as they do if an input had any.
absl::StatusOr<std::vector<FileColumn>> FindUnstatedNans(const Catalog& catalog,
                                                         const std::string& worker_program,
                                                         bool reads_all,
                                                         const LakeStorage::Progress& progress);

}  // namespace varve
