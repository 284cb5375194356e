// Writes a copy of a delete file in which the snapshot numbers of a branch are shifted.
// It never changes or replaces a file.
//
// Thread-safety: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "mvcc/visibility.h"

namespace varve {

class DeleteFileRewriter {
 public:
  struct Request {
    std::string from;  // the full path of a Parquet delete file
    std::string to;    // the full path of the copy; nothing is there
    // Snapshot numbers above `fork` move by `shift`.
    SnapshotId fork = 0;
    int64_t shift = 0;
    // Main's data path. Clients chose the two paths, so both must lie below it.
    std::string data_path;
  };
  struct Written {
    int64_t bytes = 0;
    int64_t footer_size = 0;
  };

  virtual ~DeleteFileRewriter() = default;

  // The copy has the same field ids and is durable. nullopt: the file has no snapshot numbers, and
  // nothing was written.
  virtual absl::StatusOr<std::optional<Written>> Rewrite(const Request& request) const = 0;
  // Removes a copy that no commit names.
  virtual absl::Status Discard(const std::string& copy) const = 0;
};

}  // namespace varve
