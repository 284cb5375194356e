// Notices that a row store has lost its write-ahead log.
//
// RocksDB does not record its current log, and opens without a word if that is gone. So the empty
// file rows/UNFLUSHED exists from an opening for writing until the flush at a clean close.
//
// Thread-safety: free functions.
#pragma once

#include <rocksdb/db.h>

#include <string>

#include "absl/status/status.h"

namespace varve {

// Requires: the database is open for writing.
absl::Status MarkLogInUse(rocksdb::DB* db);
// Requires: all that the log holds has been flushed.
void MarkLogUnused(rocksdb::DB* db);

// Whether the database in the directory `rows` was open for writing when the machine last stopped.
bool WasLogInUseBeforeBoot(const std::string& rows);

// DataLoss: the database in the directory `rows` was not closed cleanly, and has no log.
absl::Status CheckLogExists(const std::string& rows);

}  // namespace varve
