// The row store: RocksDB with the four column families, opened the way Varve needs it.
//
// Layout of a catalog directory:
//   VARVE        one line: "varve catalog, format 1"; what makes a directory a catalog
//   varve.lock   see catalog_lock.h
//   rows/        the RocksDB database
//
// A store that is open read-only shows the database as it was when it was opened. Beside a writer a
// *follower* (a RocksDB secondary instance) can be opened, too, which catches up with what the
// writer has logged since; store_follower.h says when which of the two is used, and why.
//
// Thread-safety: as RocksDB's DB: any thread; CatchUp needs the store to itself. Ownership: a
// RowStore owns the database and, when it was opened for writing, the lock; StoreSnapshots keep
// it alive.
#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/options.h>

#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "store/catalog_lock.h"
#include "store/database_mark.h"

namespace varve {

class RangeCache;
struct StoreSnapshot;

enum class Family : uint8_t { kDefault = 0, kLive = 1, kEnded = 2, kChanges = 3 };
inline constexpr std::array kFamilyNames = {"default", "live", "ended", "changes"};
inline constexpr size_t kNumFamilies = kFamilyNames.size();

// Names in a catalog's directory.
inline constexpr std::string_view kIdentityFile = "VARVE";
inline constexpr std::string_view kRowsDirectory = "rows";
// Beside them in a checkpoint (interchange/checkpoint), which is never opened for writing.
inline constexpr std::string_view kCheckpointFile = "CHECKPOINT";

struct RowStoreOptions {
  bool read_only = false;
  uint64_t block_cache_bytes = uint64_t{256} << 20;
  // What RocksDB reads and writes through; null: the default one. A wrapper over that one, since
  // some files are read past it (checked_file_system.h).
  std::shared_ptr<rocksdb::FileSystem> file_system;
};

class RowStore : public std::enable_shared_from_this<RowStore> {
 public:
  // Opens the catalog at `path`. Errors: NotFound, FailedPrecondition (a newer format, or a
  // checkpoint to be written to), Unavailable (locked), DataLoss (damaged).
  static absl::StatusOr<std::shared_ptr<RowStore>> Open(const std::string& path,
                                                        const RowStoreOptions& options);

  // Makes the directory and an empty database in it, and opens it. Requires: no database at `path`;
  // the caller holds the lock on the directory, and keeps it: it may have more to do there than to
  // fill the store.
  static absl::StatusOr<std::shared_ptr<RowStore>> Create(const std::string& path);

  // Shows `base` through `database`, which wraps base's own (refs/ref_view.h). Its path is `name`
  // within base's, where there are no files.
  static std::shared_ptr<RowStore> View(std::shared_ptr<RowStore> base, std::string_view name,
                                        std::unique_ptr<rocksdb::DB> database);
  bool IsViewOf(const RowStore& base) const { return base_.get() == &base; }

  ~RowStore();
  RowStore(const RowStore&) = delete;
  RowStore& operator=(const RowStore&) = delete;

  const std::string& path() const { return path_; }
  bool read_only() const { return read_only_; }
  const RowStoreOptions& options() const { return options_; }

  // Opens a follower of the same catalog. Requires: read_only(). Unavailable when the writer has
  // changed its files since this store was opened (or does while the follower is): then only
  // opening the catalog anew tells what there is.
  absl::StatusOr<std::shared_ptr<RowStore>> OpenFollower() const;
  bool is_follower() const { return is_follower_; }

  // Reads what the writer has logged since. Requires: is_follower(), not in_use(). Errors:
  // Unavailable as for OpenFollower, those of reading the log. After an error the store must not be
  // read any more.
  absl::Status CatchUp();

  // What the files looked like, at the latest, before this store read them. Read-only stores only.
  const DatabaseMark& mark() const { return mark_; }

  // The cache of blocks, shared with whoever keeps what it has decoded within the same budget.
  const std::shared_ptr<rocksdb::Cache>& cache() const { return cache_; }

  // Whether a StoreSnapshot is on it.
  bool in_use() const { return snapshots_.load(std::memory_order_acquire) != 0; }
  rocksdb::DB& db() const { return *db_; }
  rocksdb::ColumnFamilyHandle* family(Family family) const {
    return families_[static_cast<size_t>(family)];
  }
  // Null, except for the versions in a store that Open has opened for writing.
  RangeCache* range_cache(Family family) const {
    return range_caches_[static_cast<size_t>(family)].get();
  }

  // Writes a batch to the log, with a sync of it if `sync`, and to the memtables. A write or sync
  // that fails is the last one: what it wrote may be in the log or not, which is known only when
  // that is read again, so nothing may be built upon either. This, SyncLog and Flush then return
  // its error until the catalog is opened again.
  absl::Status Write(rocksdb::WriteBatch* batch, bool sync);

  // Syncs what was written without.
  absl::Status SyncLog();

  // Writes memtables to files, so that nothing has to be replayed at the next opening.
  absl::Status Flush();

  // OK, or that a write or sync has failed.
  absl::Status CheckWritable() const;

  // Replaces the number in the file VARVE, atomically. Requires: the commit lock.
  absl::Status SetFormat(uint32_t format);

 private:
  // Keeps the error of a write or sync; returns it.
  absl::Status KeepError(absl::Status status);

  friend StoreSnapshot TakeSnapshot(std::shared_ptr<RowStore> store);
  RowStore();

  std::shared_ptr<RowStore> base_;  // of a view
  uint32_t format_ = 0;             // 0: not read yet
  std::string path_;
  bool read_only_ = false;
  bool is_follower_ = false;
  RowStoreOptions options_;
  DatabaseMark mark_;
  std::shared_ptr<rocksdb::Cache> cache_;
  std::atomic<int> snapshots_ = 0;
  std::unique_ptr<CatalogLock> lock_;
  std::unique_ptr<rocksdb::Env> env_;  // null: CheckedEnvironment()
  std::unique_ptr<rocksdb::DB> db_;
  std::array<rocksdb::ColumnFamilyHandle*, kNumFamilies> families_{};
  std::array<std::unique_ptr<RangeCache>, kNumFamilies> range_caches_;
  // Writers seldom meet, and where they do RocksDB has one thread read the batch of the other, in
  // an order that ThreadSanitizer cannot see.
  std::mutex write_mutex_;
  mutable std::mutex write_error_mutex_;
  absl::Status write_error_;  // of the write or sync that failed
};

// The rows of a store as they are at one moment. A value: copies share the moment, which ends with
// the last of them.
struct StoreSnapshot {
  std::shared_ptr<RowStore> store;
  // Of RocksDB; null on read-only stores, which stand still.
  std::shared_ptr<const rocksdb::Snapshot> snapshot;

  rocksdb::ReadOptions read_options() const;
  // Requires: it has a snapshot of RocksDB.
  rocksdb::SequenceNumber sequence() const { return snapshot->GetSequenceNumber(); }
  // A text value of the `default` family; nullopt when absent.
  absl::StatusOr<std::optional<std::string>> GetDefault(std::string_view key) const;
};

// The rows as they are now.
StoreSnapshot TakeSnapshot(std::shared_ptr<RowStore> store);

// Options of one family, shared by the store and by files written for ingestion.
rocksdb::ColumnFamilyOptions FamilyOptions(Family family,
                                           const std::shared_ptr<rocksdb::Cache>& cache);

// RocksDB's status as ours; `what` says what was being done. Corruption becomes DataLoss.
absl::Status FromRocksDb(const rocksdb::Status& status, std::string_view what);

// Whether the directory is a catalog: OK, NotFound, or FailedPrecondition for a newer format.
absl::Status CheckIsCatalog(const std::string& path);

bool IsCheckpoint(const std::string& path);

inline rocksdb::Slice ToSlice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}
inline std::string_view ToView(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

}  // namespace varve
