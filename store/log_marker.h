// Notices that a row store has lost a write-ahead log, or the contents of one.
//
// RocksDB does not record its current logs, and opens without a word if one is gone or empty. So
// the file rows/UNFLUSHED exists from an opening for writing until the flush at a clean close. It
// gets the line "+000012.log" when that log is first written to, and "-000012.log" before RocksDB
// deletes it. A log that has only the first line must exist, and must not be empty.
//
// Thread-safety: free functions.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <memory>
#include <string>

#include "absl/status/status.h"

namespace varve {

// Requires: the database is open for writing.
absl::Status MarkLogInUse(rocksdb::DB* db);
// Requires: all that the log holds has been flushed.
void MarkLogUnused(rocksdb::DB* db);

// Whether the database in the directory `rows` was open for writing when the machine last stopped.
bool WasLogInUseBeforeBoot(const std::string& rows);

// Wraps the new log at `path`, so that its first write adds it to the marker, if there is one.
std::unique_ptr<rocksdb::FSWritableFile> MarkLogAtFirstWrite(
    std::unique_ptr<rocksdb::FSWritableFile> log, std::string path);
// Call this before the log at `path` is deleted.
rocksdb::IOStatus UnmarkLog(const std::string& path);

// Returns DataLoss if a log that the marker in the directory `rows` requires is missing or empty.
absl::Status CheckLogsArePresent(const std::string& rows);

}  // namespace varve
