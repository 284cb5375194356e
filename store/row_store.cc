#include "store/row_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdarg>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <span>
#include <thread>

#include "base/io_error.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "store/checked_file_system.h"
#include "store/checked_reads.h"
#include "store/durable_file.h"
#include "store/log_check.h"
#include "store/log_marker.h"
#include "store/open_stores.h"
#include "store/range_cache.h"
#include "store/shared_memory.h"
#include "store/snapshot_holder.h"
#include "store/store_format.h"

namespace varve {
namespace {

constexpr std::string_view kIdentityText = "varve catalog, format ";

constexpr size_t kTableBlockSize = 16 << 10;
constexpr double kBloomBitsPerKey = 10;
constexpr int kFastZstdLevel = -1;
constexpr uint64_t kWriteBufferBytes = uint64_t{64} << 20;
constexpr uint64_t kFileBytes = uint64_t{64} << 20;

// When a full disk has room again RocksDB would write to the log whose last write failed, which
// ends the process.
class NoRecovery : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* auto_recovery) override {
    *auto_recovery = false;
  }
};

// What RocksDB has to say, at level debug. A file of its own would end the process when a full disk
// has kept it from being written, and a read-only opening writes nothing.
class RocksDbLogger : public rocksdb::Logger {
 public:
  using rocksdb::Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    std::array<char, 1'000> text{};
    std::vsnprintf(text.data(), text.size(), format, arguments);
    LogDebug(StrCat("RocksDB: ", text.data()));
  }
};

// `env` null: CheckedEnvironment().
rocksdb::DBOptions DatabaseOptions(rocksdb::Env* env = nullptr) {
  rocksdb::DBOptions options;
  options.env = env != nullptr ? env : CheckedEnvironment();
  options.max_open_files = -1;
  options.write_buffer_manager = SharedStoreMemory::OfProcess().write_buffers;
  options.info_log = std::make_shared<RocksDbLogger>();
  options.info_log->SetInfoLogLevel(rocksdb::InfoLogLevel::WARN_LEVEL);
  options.max_background_jobs = 2;
  options.paranoid_checks = true;
  // Before 7.10, with SyncWAL this can report a log as missing that is not, and refuse to open.
  options.track_and_verify_wals_in_manifest = ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 710;
  // A log that ends in the middle of a record is a crash; any other damage to it is corruption and
  // must be reported, not read around.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  // The log may hold a commit that failed. Opening replays it for the families that were not
  // flushed since: for all or for none of them, or there would be half a commit.
  options.atomic_flush = true;
  // After an error RocksDB must not go on by itself: see RowStore::Write.
  options.max_bgerror_resume_count = 0;
  options.listeners.push_back(std::make_shared<NoRecovery>());
  options.wal_bytes_per_sync = 1 << 20;
  options.bytes_per_sync = 1 << 20;
  // It would take 70 MB of disk for the log of every open catalog, however small, and not one sync
  // less.
  options.allow_fallocate = false;
  return options;
}

std::vector<rocksdb::ColumnFamilyDescriptor> FamilyDescriptors(
    const std::shared_ptr<rocksdb::Cache>& cache) {
  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  for (size_t i = 0; i < kNumFamilies; ++i) {
    descriptors.emplace_back(kFamilyNames[i], FamilyOptions(static_cast<Family>(i), cache));
  }
  return descriptors;
}

// RocksDB starts all of these threads each time, whatever there is to open: for a few files that
// takes longer than to open them.
int FileOpeningThreads(const std::string& rows) {
  constexpr int kFewFiles = 32;
  constexpr int kThreads = 16;
  int files = 0;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(rows, error)) {
    files += entry.path().extension() == ".sst" ? 1 : 0;
  }
  return files > kFewFiles ? kThreads : 1;
}

struct OpenDatabase {
  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> families;
};

enum class OpenMode : uint8_t { kWrite, kReadOnly, kFollow };

absl::StatusOr<OpenDatabase> OpenRows(const std::string& rows, OpenMode mode,
                                      const std::shared_ptr<rocksdb::Cache>& cache,
                                      rocksdb::Env* env) {
  VARVE_RETURN_IF_ERROR(CheckLogsArePresent(rows));
  VARVE_RETURN_IF_ERROR(CheckLogs(rows));
  rocksdb::DBOptions db_options = DatabaseOptions(env);
  db_options.max_file_opening_threads = FileOpeningThreads(rows);
  const auto families = FamilyDescriptors(cache);
  OpenDatabase open;
  rocksdb::DB* db = nullptr;
  rocksdb::Status status;
  switch (mode) {
    case OpenMode::kWrite:
      status = rocksdb::DB::Open(db_options, rows, families, &open.families, &db);
      break;
    case OpenMode::kReadOnly:
      status = rocksdb::DB::OpenForReadOnly(db_options, rows, families, &open.families, &db);
      break;
    case OpenMode::kFollow:
      // Nothing goes to the secondary path: it is there for a log of RocksDB's own.
      status = rocksdb::DB::OpenAsSecondary(db_options, rows, /*secondary_path=*/rows, families,
                                            &open.families, &db);
      break;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, StrCat("opening ", rows)));
  open.db = WithCheckedReads(std::unique_ptr<rocksdb::DB>(db));
  return open;
}

void CloseDatabase(rocksdb::DB* db, std::span<rocksdb::ColumnFamilyHandle* const> families) {
  for (rocksdb::ColumnFamilyHandle* handle : families) {
    if (handle != nullptr) {
      db->DestroyColumnFamilyHandle(handle).PermitUncheckedError();
    }
  }
  // There is no one to report to here; what was acknowledged is in the log either way.
  db->Close().PermitUncheckedError();
}

absl::Status CheckIsNoCheckpoint(const std::string& path) {
  return IsCheckpoint(path)
             ? absl::FailedPreconditionError(
                   StrCat(path,
                          " is a checkpoint and stays as it is; write to a catalog made of it: "
                          "`varve checkpoint restore ",
                          path, " --to=PATH`"))
             : absl::OkStatus();
}

// Beside a writer, files and logs may be replaced and removed between being listed and being
// opened: the opening fails then, or misses what went from a log into a file meanwhile. Every such
// change is in the manifest before anything is removed, so an opening during which the manifest
// stayed as it was, and no log went, is a whole one.
absl::StatusOr<OpenDatabase> OpenRowsBesideWriter(const std::string& rows,
                                                  const std::shared_ptr<rocksdb::Cache>& cache,
                                                  rocksdb::Env* env, DatabaseMark* mark) {
  constexpr int kAttempts = 100;  // with the pauses between them about five seconds
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    std::this_thread::sleep_for(std::chrono::milliseconds(attempt));
    *mark = TakeMark(rows);
    absl::StatusOr<OpenDatabase> open = OpenRows(rows, OpenMode::kReadOnly, cache, env);
    if (SameFiles(TakeMark(rows), *mark)) {
      return open;
    }
    if (open.ok()) {
      CloseDatabase(open->db.get(), open->families);
    }
  }
  return absl::UnavailableError(
      StrCat("opening ", rows, ": the writer changes its files too fast; try again"));
}

absl::Status WriterChangedFiles(const std::string& rows) {
  return absl::UnavailableError(
      StrCat(rows, ": the writer has changed its files meanwhile; open the catalog anew"));
}

std::optional<uint32_t> ReadFormat(const std::string& path) {
  std::ifstream file(StrCat(path, "/", kIdentityFile));
  std::string line;
  if (!file.is_open() || !std::getline(file, line) || !line.starts_with(kIdentityText)) {
    return std::nullopt;
  }
  return ParseNumber<uint32_t>(std::string_view(line).substr(kIdentityText.size()));
}

// The table files a database is made of, by family, with their sizes.
std::vector<std::string> TableFiles(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db->GetLiveFilesMetaData(&files);
  std::vector<std::string> names;
  for (const rocksdb::LiveFileMetaData& file : files) {
    names.push_back(StrCat(file.column_family_name, " ", file.name, " ", file.size));
  }
  std::sort(names.begin(), names.end());
  return names;
}

}  // namespace

absl::Status FromRocksDb(const rocksdb::Status& status, std::string_view what) {
  if (status.ok()) {
    return absl::OkStatus();
  }
  const std::string message = StrCat(what, ": ", status.ToString());
  if (status.IsCorruption()) {
    return absl::DataLossError(
        StrCat(message, "; the row store is damaged: restore it from a copy, or import it again"));
  }
  if (status.IsNotFound()) {
    return absl::NotFoundError(message);
  }
  if (status.IsNoSpace()) {
    return absl::ResourceExhaustedError(message);
  }
  if (status.IsIOError() && message.find("No such file") != std::string::npos) {
    return absl::DataLossError(
        StrCat(message,
               "; a file of the row store is missing: restore it from a copy, or import it again"));
  }
  const absl::Status error = absl::InternalError(message);
  return status.IsIOError() ? AsIoError(error) : error;
}

rocksdb::ColumnFamilyOptions FamilyOptions(Family family,
                                           const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.block_size = kTableBlockSize;
  table.format_version = 5;
  table.checksum = rocksdb::kXXH3;
  table.cache_index_and_filter_blocks = false;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBitsPerKey));
  if (family == Family::kLive) {
    table.data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinaryAndHash;
    table.data_block_hash_table_util_ratio = 0.75;
  }
  rocksdb::ColumnFamilyOptions options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  // Files above the last level are soon rewritten, so they are compressed for speed.
  options.compression = rocksdb::kZSTD;
  options.compression_opts.level = kFastZstdLevel;
  options.bottommost_compression = rocksdb::kZSTD;
  options.bottommost_compression_opts.enabled = true;
  options.write_buffer_size = kWriteBufferBytes;
  options.max_write_buffer_number = 3;  // with two, commits stall behind a large change's flushes
  options.target_file_size_base = kFileBytes;
  options.level_compaction_dynamic_level_bytes = true;
  // A large excision flushes dozens of small files during one compaction. A stall would hold the
  // commit lock.
  options.level0_slowdown_writes_trigger = 100;
  options.level0_stop_writes_trigger = 150;
  // A key is either written once or, like a table's statistics, with every commit.
  options.max_sequential_skip_in_iterations = 2;
  return options;
}

bool IsCheckpoint(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(StrCat(path, "/", kCheckpointFile), error);
}

absl::Status CheckIsCatalog(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) {
    return absl::NotFoundError(
        StrCat(path, " does not exist; make a catalog there with `varve init` or `varve import`"));
  }
  const std::optional<uint32_t> format = ReadFormat(path);
  if (!format.has_value() &&
      std::filesystem::exists(StrCat(path, "/", kRowsDirectory, "/CURRENT"), error)) {
    return absl::DataLossError(StrCat(
        path,
        ": the file VARVE is missing or damaged, though a row store is there; it holds the line '",
        kIdentityText, kFormatVersion, "'; restore it from a copy"));
  }
  if (!format.has_value()) {
    return absl::NotFoundError(
        StrCat(path,
               " is not a Varve catalog (it has no valid VARVE file); give --catalog the "
               "directory that `varve init` or `varve import` made"));
  }
  if (*format > kFormatWithDerivedRefs) {
    return absl::FailedPreconditionError(StrCat(path, " has format ", *format,
                                                ", this program reads up to format ",
                                                kFormatWithDerivedRefs, "; use a newer varve"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<RowStore>> RowStore::Open(const std::string& path,
                                                         const RowStoreOptions& options) {
  VARVE_RETURN_IF_ERROR(CheckIsCatalog(path));
  std::unique_ptr<RowStore> blank(new RowStore());
  std::shared_ptr<RowStore> store =
      options.read_only ? std::move(blank) : TrackOpenStore(std::move(blank), path);
  store->path_ = path;
  store->read_only_ = options.read_only;
  if (!options.read_only) {
    VARVE_RETURN_IF_ERROR(CheckIsNoCheckpoint(path));
    VARVE_ASSIGN_OR_RETURN(store->lock_, CatalogLock::Acquire(path));
  }
  if (options.file_system != nullptr) {
    store->env_ = MakeCheckedEnvironment(options.file_system);
  }
  store->options_ = options;
  store->cache_ = SharedStoreMemory::OfProcess().cache;
  if (store->cache_ == nullptr) store->cache_ = rocksdb::NewLRUCache(options.block_cache_bytes);
  rocksdb::Env* const env = store->env_.get();
  const std::string rows = StrCat(path, "/", kRowsDirectory);
  VARVE_ASSIGN_OR_RETURN(OpenDatabase open,
                         options.read_only
                             ? OpenRowsBesideWriter(rows, store->cache_, env, &store->mark_)
                             : OpenRows(rows, OpenMode::kWrite, store->cache_, env));
  store->db_ = std::move(open.db);
  std::copy(open.families.begin(), open.families.end(), store->families_.begin());
  if (!options.read_only) {
    VARVE_RETURN_IF_ERROR(store->KeepError(MarkLogInUse(store->db_.get())));
    for (const Family family : {Family::kLive, Family::kEnded}) {
      store->range_caches_[static_cast<size_t>(family)] =
          std::make_unique<RangeCache>(store->family(family)->GetID());
    }
  }
  return store;
}

absl::StatusOr<std::shared_ptr<RowStore>> RowStore::OpenFollower() const {
  const std::string rows = StrCat(path_, "/", kRowsDirectory);
  std::shared_ptr<RowStore> store(new RowStore());
  store->path_ = path_;
  store->read_only_ = true;
  store->is_follower_ = true;
  store->options_ = options_;
  store->cache_ = cache_;
  store->mark_ = TakeMark(rows);
  if (store->mark_.manifest != mark_.manifest) {
    return WriterChangedFiles(rows);
  }
  if (options_.file_system != nullptr) {
    store->env_ = MakeCheckedEnvironment(options_.file_system);
  }
  VARVE_ASSIGN_OR_RETURN(OpenDatabase open,
                         OpenRows(rows, OpenMode::kFollow, cache_, store->env_.get()));
  store->db_ = std::move(open.db);
  std::copy(open.families.begin(), open.families.end(), store->families_.begin());
  // A secondary instance takes a damaged or missing file for one it need not know and shows an
  // earlier state: this store, which was opened with the same manifest, says what belongs.
  if (!SameFiles(TakeMark(rows), store->mark_) || TableFiles(&store->db()) != TableFiles(&db())) {
    return WriterChangedFiles(rows);
  }
  return store;
}

absl::Status RowStore::CatchUp() {
  const std::string rows = StrCat(path_, "/", kRowsDirectory);
  DatabaseMark mark = TakeMark(rows);
  if (mark.manifest != mark_.manifest) {
    return WriterChangedFiles(rows);
  }
  VARVE_RETURN_IF_ERROR(
      FromRocksDb(db_->TryCatchUpWithPrimary(), StrCat("reading the log of ", rows)));
  if (ManifestMark(rows) != mark.manifest) {
    return WriterChangedFiles(rows);
  }
  mark_ = std::move(mark);
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<RowStore>> RowStore::Create(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) {
    return absl::InternalError(StrCat("cannot make ", path, ": ", error.message()));
  }
  std::shared_ptr<RowStore> store(new RowStore());
  store->path_ = path;
  rocksdb::DBOptions db_options = DatabaseOptions();
  db_options.create_if_missing = true;
  db_options.create_missing_column_families = true;
  db_options.error_if_exists = true;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* db = nullptr;
  const RowStoreOptions defaults;
  VARVE_RETURN_IF_ERROR(FromRocksDb(
      rocksdb::DB::Open(db_options, StrCat(path, "/", kRowsDirectory),
                        FamilyDescriptors(rocksdb::NewLRUCache(defaults.block_cache_bytes)),
                        &handles, &db),
      StrCat("making a row store in ", path)));
  store->db_ = WithCheckedReads(std::unique_ptr<rocksdb::DB>(db));
  std::copy(handles.begin(), handles.end(), store->families_.begin());
  VARVE_RETURN_IF_ERROR(WriteDurableFile(StrCat(path, "/", kIdentityFile),
                                         StrCat(kIdentityText, kFormatVersion, "\n")));
  return store;
}

std::shared_ptr<RowStore> RowStore::View(std::shared_ptr<RowStore> base, std::string_view name,
                                         std::unique_ptr<rocksdb::DB> database) {
  std::shared_ptr<RowStore> view(new RowStore());
  view->path_ = StrCat(base->path_, "/", name);
  view->read_only_ = base->read_only_;
  view->options_ = base->options_;
  view->cache_ = base->cache_;
  view->families_ = base->families_;
  view->db_ = std::move(database);
  view->base_ = std::move(base);
  return view;
}

absl::Status RowStore::SetFormat(uint32_t format) {
  if (format_ == 0) {
    format_ = ReadFormat(path_).value_or(0);
  }
  if (format_ == format) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(CheckStoreIsInPlace(path_));
  format_ = 0;
  const std::string file = StrCat(path_, "/", kIdentityFile);
  const std::string working = StrCat(file, ".new");
  VARVE_RETURN_IF_ERROR(WriteDurableFile(working, StrCat(kIdentityText, format, "\n")));
  return PublishDirectory(working, file);
}

RowStore::RowStore() = default;

RowStore::~RowStore() {
  if (db_ == nullptr || base_ != nullptr) {
    return;
  }
  if (!read_only_) {
    // So that the next opening has no log to replay. A failure costs that opening time, nothing
    // else.
    if (Flush().ok()) MarkLogUnused(db_.get());
  }
  CloseDatabase(db_.get(), families_);
}

StoreSnapshot TakeSnapshot(std::shared_ptr<RowStore> store) {
  if (store->base_ != nullptr) {
    return {.store = store, .snapshot = TakeSnapshot(store->base_).snapshot};
  }
  const rocksdb::Snapshot* const snapshot =
      store->read_only() ? nullptr : store->db().GetSnapshot();
  store->snapshots_.fetch_add(1, std::memory_order_relaxed);
  const auto release = [store](const rocksdb::Snapshot* held) {
    if (held != nullptr) {
      store->db().ReleaseSnapshot(held);
    }
    store->snapshots_.fetch_sub(1, std::memory_order_release);
  };
  SnapshotHolder holder = {.store = store.get(), .release = release};
  return {.store = std::move(store), .snapshot = {snapshot, std::move(holder)}};
}

rocksdb::ReadOptions StoreSnapshot::read_options() const {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.get();
  return options;
}

absl::StatusOr<std::optional<std::string>> StoreSnapshot::GetDefault(std::string_view key) const {
  std::string value;
  const rocksdb::Status status =
      store->db().Get(read_options(), store->family(Family::kDefault), ToSlice(key), &value);
  if (status.IsNotFound()) {
    return std::nullopt;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, StrCat("reading '", key, "'")));
  return value;
}

absl::Status RowStore::CheckWritable() const {
  VARVE_RETURN_IF_ERROR(CheckStoreIsInPlace(path_));
  const std::lock_guard<std::mutex> lock(write_error_mutex_);
  if (write_error_.ok()) {
    return absl::OkStatus();
  }
  const absl::Status error(write_error_.code(), StrCat("an earlier write to ", path_, " failed (",
                                                       MessageOf(write_error_),
                                                       "); open the catalog again to write to it"));
  return IsIoError(write_error_) ? AsIoError(error) : error;
}

absl::Status RowStore::KeepError(absl::Status status) {
  if (!status.ok()) {
    const std::lock_guard<std::mutex> lock(write_error_mutex_);
    write_error_.Update(status);
  }
  return status;
}

absl::Status RowStore::Write(rocksdb::WriteBatch* batch, bool sync) {
  const std::lock_guard<std::mutex> lock(write_mutex_);
  VARVE_RETURN_IF_ERROR(CheckWritable());
  rocksdb::WriteOptions options;
  options.sync = sync;
  const rocksdb::SequenceNumber before = db_->GetLatestSequenceNumber();
  VARVE_RETURN_IF_ERROR(
      KeepError(FromRocksDb(db_->Write(options, batch), StrCat("writing to the log of ", path_))));
  for (const std::unique_ptr<RangeCache>& cache : range_caches_) {
    if (cache != nullptr) cache->Apply(*batch, before, db_->GetLatestSequenceNumber());
  }
  return absl::OkStatus();
}

absl::Status RowStore::SyncLog() {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  return KeepError(FromRocksDb(db_->SyncWAL(), StrCat("syncing the log of ", path_)));
}

absl::Status RowStore::Flush() {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  return FromRocksDb(db_->Flush(rocksdb::FlushOptions(), {families_.begin(), families_.end()}),
                     StrCat("flushing ", path_));
}

}  // namespace varve
