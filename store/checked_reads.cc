#include "store/checked_reads.h"

#include <rocksdb/utilities/stackable_db.h>

#include <cassert>
#include <utility>

#include "base/strings.h"
#include "store/table_check.h"

namespace varve {
namespace {

// While an iterator moves, this points to its error. RocksDB reads on the caller's thread, and each
// such read is of one whole block.
// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
thread_local rocksdb::Status* error_of_moving_iterator = nullptr;

class CheckedTableFile : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  CheckedTableFile(std::unique_ptr<rocksdb::FSRandomAccessFile> table, std::string path)
      : FSRandomAccessFileOwnerWrapper(std::move(table)), path_(std::move(path)) {}

  rocksdb::IOStatus Read(uint64_t offset, size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* block, char* scratch,
                         rocksdb::IODebugContext* context) const override {
    rocksdb::IOStatus status = target()->Read(offset, size, options, block, scratch, context);
    if (error_of_moving_iterator == nullptr) return status;
    if (status.ok() && (block->size() != size || !IsIntactBlock(block->ToStringView()))) {
      status = rocksdb::IOStatus::Corruption(
          StrCat("block checksum mismatch in ", path_, " at byte ", offset));
    }
    if (!status.ok()) *error_of_moving_iterator = status;
    return status;
  }

  // This is only a hint. If it were unsupported, RocksDB would read several blocks at once instead.
  rocksdb::IOStatus Prefetch(uint64_t offset, size_t size, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* context) override {
    target()->Prefetch(offset, size, options, context).PermitUncheckedError();
    return rocksdb::IOStatus::OK();
  }

 private:
  const std::string path_;
};

class CheckedIterator : public rocksdb::Iterator {
 public:
  explicit CheckedIterator(rocksdb::Iterator* unchecked) : it_(unchecked) {}

  bool Valid() const override { return error_.ok() && it_->Valid(); }
  rocksdb::Slice key() const override { return it_->key(); }
  rocksdb::Slice value() const override { return it_->value(); }
  rocksdb::Status status() const override { return error_.ok() ? it_->status() : error_; }
  rocksdb::Status GetProperty(std::string name, std::string* value) override {
    return it_->GetProperty(std::move(name), value);
  }

  void SeekToFirst() override { Move(&Iterator::SeekToFirst); }
  void SeekToLast() override { Move(&Iterator::SeekToLast); }
  void Seek(const rocksdb::Slice& target) override { Move(&Iterator::Seek, target); }
  void SeekForPrev(const rocksdb::Slice& target) override { Move(&Iterator::SeekForPrev, target); }
  void Next() override { Move(&Iterator::Next); }
  void Prev() override { Move(&Iterator::Prev); }

 private:
  template <typename Method, typename... Arguments>
  void Move(Method method, const Arguments&... arguments) {
    if (!error_.ok()) return;
    error_of_moving_iterator = &error_;
    (*it_.*method)(arguments...);
    error_of_moving_iterator = nullptr;
  }

  const std::unique_ptr<rocksdb::Iterator> it_;
  rocksdb::Status error_;
};

class CheckedDatabase : public rocksdb::StackableDB {
 public:
  explicit CheckedDatabase(std::unique_ptr<rocksdb::DB> database)
      : StackableDB(database.release()) {}

  using StackableDB::NewIterator;
  rocksdb::Iterator* NewIterator(const rocksdb::ReadOptions& options,
                                 rocksdb::ColumnFamilyHandle* family) override {
    assert(options.readahead_size == 0 && !options.async_io);  // They would read several blocks.
    return new CheckedIterator(StackableDB::NewIterator(options, family));
  }
};

}  // namespace

std::unique_ptr<rocksdb::FSRandomAccessFile> WithCheckedReads(
    std::unique_ptr<rocksdb::FSRandomAccessFile> table, std::string path) {
  assert(table != nullptr);
  return std::make_unique<CheckedTableFile>(std::move(table), std::move(path));
}

std::unique_ptr<rocksdb::DB> WithCheckedReads(std::unique_ptr<rocksdb::DB> database) {
  assert(database != nullptr && database->GetDBOptions().max_open_files == -1);
  return std::make_unique<CheckedDatabase>(std::move(database));
}

}  // namespace varve
