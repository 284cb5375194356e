// The directories of the row stores that this process has open for writing.
//
// A store flushes and deletes files by their paths while it closes, which is after its last
// shared_ptr has gone. Until then, no other catalog may take the place of a removed directory.
// Another process can put one there, though, so the store checks before it changes a file.
//
// Thread-safety: any thread.
#pragma once

#include <memory>
#include <string>

#include "absl/status/status.h"

namespace varve {

class RowStore;

// Counts `path` as open until the store's destructor has returned.
std::shared_ptr<RowStore> TrackOpenStore(std::unique_ptr<RowStore> store, const std::string& path);
bool IsStoreOpen(const std::string& path);

// FailedPrecondition: `path` is, or lies below, the directory of an open store, and that has been
// moved, removed or replaced.
absl::Status CheckStoreIsInPlace(const std::string& path);

}  // namespace varve
