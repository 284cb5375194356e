// Starts writing a log's record to the disk before it is synced, so that the disk works while
// RocksDB and the MemRowSets take the commit in. It makes nothing durable.
//
// Only the first record after a sync is written early: others would share its sync, or have none.
//
// Thread-safety: as the wrapped file. Ownership: owns it.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <memory>
#include <utility>

namespace varve {

class EarlyWritebackFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  explicit EarlyWritebackFile(std::unique_ptr<rocksdb::FSWritableFile> log)
      : FSWritableFileOwnerWrapper(std::move(log)) {}

  rocksdb::IOStatus Flush(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status = target()->Flush(options, context);
    if (!status.ok() || !follows_sync_.exchange(false)) return status;
    return target()->RangeSync(/*offset=*/0, /*nbytes=*/0, options, context);  // up to the end
  }

  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* context) override {
    follows_sync_ = false;
    rocksdb::IOStatus status = target()->Sync(options, context);
    follows_sync_ = true;
    return status;
  }

 private:
  std::atomic<bool> follows_sync_ = false;
};

}  // namespace varve
