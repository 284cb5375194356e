// Who still needs files that are scheduled for deletion, although no row names them.
//
// Thread-safety: free functions and value types.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/view_registry.h"

namespace varve {

// What a holder is asked about.
struct FileInQueue {
  std::optional<int64_t> id;
  std::string path;  // the full path
  std::optional<absl::Time> scheduled;
  Csn csn = 0;  // of the commit that wrote the row
};

struct FileHolder {
  Csn csn = 0;                                    // it needs no file that was scheduled by then
  std::string description;                        // "pin 'q3' on snapshot 130"
  std::string release;                            // how or when it lets go
  std::function<bool(const FileInQueue&)> needs;  // of the later ones; null: all

  bool Holds(const FileInQueue& file) const {
    return csn < file.csn && (needs == nullptr || needs(file));
  }
};

FileHolder HolderOfPin(const std::string& name, const Pin& pin);

// Those that are older than the state: pins, leases and backups by name, then the oldest reader.
std::vector<FileHolder> FindHolders(const CatalogState& state, const ViewRegistry& views,
                                    absl::Time now);
// The same for a state of `catalog`, and its point-in-time recovery.
std::vector<FileHolder> FindHolders(const Catalog& catalog, const CatalogState& state,
                                    absl::Time now);

// For a commit of main after which some files are orphans, because no row names them, not even one
// of the queue: those of a lake that a dump replaces, or added files, which the lake does not
// schedule.
void NoteForgottenFiles(Commit* commit);
// One of `holders` that may still need such files; null: there is none.
absl::StatusOr<const FileHolder*> HolderOfForgottenFiles(const CatalogState& state,
                                                         std::span<const FileHolder> holders);

}  // namespace varve
