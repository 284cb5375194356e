// Catalogs with commits that were acknowledged and are in no log: they are kept, under another name
// beside the directory they had.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

// Renames the directory to DIRECTORY.aside-TIME, and returns that.
absl::StatusOr<std::string> SetAside(const std::string& directory);

// Removes a directory of which nothing is needed; a crash leaves no half of it under its name.
absl::Status RemoveCopy(const std::string& directory);

// Of a catalog with commits that were not in the log when another process took over: says which
// never got there, or removes it if all did. `followed` has caught up with the log.
absl::Status SettleAside(const std::string& aside, const Catalog& followed);

struct CopyState {
  std::string uuid;
  uint64_t slot = 0;         // the next one of its log; 0: it has followed none
  std::string log = {};      // its URL
  bool is_restored = false;  // or imported, and not served since
};
// Of a catalog that is not open.
absl::StatusOr<CopyState> ReadCopyState(const std::string& directory);

// Those of a directory and of its schemas, in order.
std::vector<std::string> FindSetAside(const std::string& directory);

}  // namespace varve
