// Notices that a row store has lost its write-ahead log.
//
// RocksDB does not record its current log, and opens without a word if that is gone. So the empty
// file rows/UNFLUSHED exists from an opening for writing until the flush at a clean close.
//
// Thread-safety: free functions. Private to store/.
#pragma once

#include <rocksdb/db.h>

#include <string>

#include "absl/status/status.h"

namespace varve {

// Requires: the database is open for writing.
absl::Status MarkLogInUse(rocksdb::DB* db);
// Requires: all that the log holds has been flushed.
void MarkLogUnused(rocksdb::DB* db);

// DataLoss: the database in the directory `rows` was not closed cleanly, and has no log.
absl::Status CheckLogExists(const std::string& rows);

}  // namespace varve
