// Makes every failed read of a table file an error of the iterator that caused it.
//
// RocksDB before 8.7 can lose such an error when an iterator steps into the next file of a level,
// or over a deleted range. The iterator then goes on without the rest of that level, and its status
// is OK. So the files themselves judge each block that they read for an iterator, and tell it
// directly, whatever RocksDB makes of the failure.
//
// Thread-safety: as the wrapped objects.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <memory>
#include <string>

namespace varve {

// Wraps the table file at `path`.
std::unique_ptr<rocksdb::FSRandomAccessFile> WithCheckedReads(
    std::unique_ptr<rocksdb::FSRandomAccessFile> table, std::string path);

// Wraps a database whose table files are all wrapped, and stay open (max_open_files is -1). After a
// failed read, an iterator is invalid and keeps its error for good, so a later seek cannot hide it.
std::unique_ptr<rocksdb::DB> WithCheckedReads(std::unique_ptr<rocksdb::DB> database);

}  // namespace varve
