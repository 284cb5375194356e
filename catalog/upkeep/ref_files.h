// The data and delete files that refs name and main may not. Everything else that a ref names, main
// still has a row for.
//
// Cost: the file rows that refs have written, and those that main has changed since the oldest
// fork.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"

namespace varve {

struct RefFile {
  std::optional<int64_t> id;
  std::string path;         // the full path
  int64_t bytes = 0;        // 0: not known
  Csn fork = 0;             // of a ref that names it
  bool is_foreign = false;  // not written for this ref: added, or brought by a table that moved
};

// The files that clients have written for the ref, also those that it has scheduled for deletion.
// Those that another ref of its family names are left to that one.
absl::StatusOr<std::vector<RefFile>> OwnFilesOf(const CatalogState& main, const Ref& ref);

// Whether it has a row of a file from ducklake_add_data_files.
absl::StatusOr<bool> HasAddedFiles(const CatalogState& main, const Ref& ref);

// Those of all refs. A path may come more than once.
absl::StatusOr<std::vector<RefFile>> FilesOfRefs(const CatalogState& main);

}  // namespace varve
