// Checks of a row store's files and disk, for a process that keeps it open for long.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "store/row_store.h"

namespace varve {

// ResourceExhausted: the disk of the catalog at `path` has next to no space left.
absl::Status CheckDiskSpace(const std::string& path);
// ResourceExhausted: opening the catalog, which flushes its write-ahead log, would fill the disk.
absl::Status CheckRoomToReopen(const std::string& path);

// As RowStore::CheckWritable, but it also finds a failure of RocksDB's own flushes and compactions.
// Requires: the store is open for writing.
absl::Status CheckWrites(RowStore* store);

// If a write-ahead log has been deleted or emptied under the open store, saves its commits from
// memory and starts a new one. Requires: the store is open for writing.
absl::Status ReplaceDeletedLog(RowStore* store);

// Whether the error says that a file of a row store is damaged or missing.
bool IsRowStoreDamage(const absl::Status& status);
// Reads all files of the row store at `path`, and compares their checksums.
absl::Status VerifyRowStoreFiles(const std::string& path);
absl::Status VerifyRowStoreFiles(const RowStore& store);

}  // namespace varve
