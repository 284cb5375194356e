#include "store/store_health.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <cassert>
#include <cstdint>
#include <memory>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "store/database_mark.h"
#include "store/log_marker.h"

namespace varve {
namespace {

constexpr uint64_t kLeastFreeBytes = uint64_t{1} << 20;
constexpr uint64_t kLeastFreeFiles = 16;

std::string RowsOf(const std::string& path) {
  return StrCat(path, "/", kRowsDirectory);
}

absl::Status CheckFreeBytes(const std::string& path, uint64_t needed) {
  struct statvfs disk {};
  // A disk that cannot be asked shows its fault in the next write.
  if (::statvfs(path.c_str(), &disk) != 0 || disk.f_blocks == 0) return absl::OkStatus();
  const bool may_use_reserve = ::geteuid() == 0;
  const uint64_t free = (may_use_reserve ? disk.f_bfree : disk.f_bavail) * disk.f_frsize;
  if (free < needed) {
    return absl::ResourceExhaustedError(
        StrCat("the disk of ", path, " has ", free >> 10, " KiB free, and needs ", needed >> 10));
  }
  if (disk.f_files > 0 && (may_use_reserve ? disk.f_ffree : disk.f_favail) < kLeastFreeFiles) {
    return absl::ResourceExhaustedError(StrCat("the disk of ", path, " has no free inodes"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckDiskSpace(const std::string& path) {
  return CheckFreeBytes(path, kLeastFreeBytes);
}

absl::Status CheckRoomToReopen(const std::string& path) {
  uint64_t needed = 2 * kLeastFreeBytes;
  for (const auto& [name, bytes] : TakeMark(RowsOf(path)).logs) needed += bytes;
  return CheckFreeBytes(path, needed);
}

absl::Status CheckWrites(RowStore* store) {
  assert(!store->read_only());
  VARVE_RETURN_IF_ERROR(store->CheckWritable());
  uint64_t errors = 0;
  store->db().GetIntProperty(rocksdb::DB::Properties::kBackgroundErrors, &errors);
  if (errors == 0) return absl::OkStatus();
  rocksdb::WriteBatch nothing;  // RocksDB names the error only to a writer
  VARVE_RETURN_IF_ERROR(store->Write(&nothing, /*sync=*/false));
  return absl::InternalError(StrCat("a flush or compaction of ", RowsOf(store->path()), " failed"));
}

absl::Status ReplaceDeletedLog(RowStore* store) {
  assert(!store->read_only());
  const std::string rows = RowsOf(store->path());
  if (!absl::IsDataLoss(CheckLogsArePresent(rows))) return absl::OkStatus();
  // Only a flush of something starts a new log, and this key does not exist.
  rocksdb::WriteBatch batch;
  batch.Delete(store->family(Family::kDefault), "no_such_key").PermitUncheckedError();
  VARVE_RETURN_IF_ERROR(store->Write(&batch, /*sync=*/false));
  VARVE_RETURN_IF_ERROR(store->Flush());
  LogWarning(StrCat("the write-ahead log in ", rows,
                    " was deleted or emptied; its commits were saved from memory. Never change "
                    "files there"));
  return absl::OkStatus();
}

bool IsRowStoreDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) && MessageOf(status).find("row store") != std::string_view::npos;
}

absl::Status VerifyRowStoreFiles(const std::string& path) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<RowStore> store,
                         RowStore::Open(path, {.read_only = true}));
  return VerifyRowStoreFiles(*store);
}

absl::Status VerifyRowStoreFiles(const RowStore& store) {
  return FromRocksDb(store.db().VerifyChecksum(), StrCat("verifying ", RowsOf(store.path())));
}

}  // namespace varve
