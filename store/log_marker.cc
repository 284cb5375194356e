#include "store/log_marker.h"

#include <rocksdb/env.h>

#include <sys/stat.h>
#include <ctime>
#include <filesystem>
#include <memory>
#include <system_error>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "store/database_mark.h"
#include "store/row_store.h"

namespace varve {
namespace {

std::string MarkerIn(const std::string& rows) {
  return StrCat(rows, "/UNFLUSHED");
}

}  // namespace

absl::Status MarkLogInUse(rocksdb::DB* db) {
  rocksdb::Env& env = *db->GetEnv();
  // The log first: a power cut must not leave the marker without it.
  rocksdb::Status status = db->SyncWAL();
  if (status.ok()) status = rocksdb::WriteStringToFile(&env, "", MarkerIn(db->GetName()));
  std::unique_ptr<rocksdb::Directory> directory;
  if (status.ok()) status = env.NewDirectory(db->GetName(), &directory);
  if (status.ok()) status = directory->Fsync();
  return FromRocksDb(status, StrCat("writing ", MarkerIn(db->GetName())));
}

void MarkLogUnused(rocksdb::DB* db) {
  // A marker that stays does no harm, because the empty log stays too.
  db->GetEnv()->DeleteFile(MarkerIn(db->GetName())).PermitUncheckedError();
}

bool WasLogInUseBeforeBoot(const std::string& rows) {
  struct stat marker = {};
  timespec uptime = {};
  return ::stat(MarkerIn(rows).c_str(), &marker) == 0 &&
         ::clock_gettime(CLOCK_BOOTTIME, &uptime) == 0 &&
         absl::TimeFromTimespec(marker.st_mtim) < absl::Now() - absl::DurationFromTimespec(uptime);
}

absl::Status CheckLogExists(const std::string& rows) {
  std::error_code error;
  if (!std::filesystem::exists(MarkerIn(rows), error) || !TakeMark(rows).logs.empty()) {
    return absl::OkStatus();
  }
  return absl::DataLossError(StrCat(
      "the write-ahead log of the row store (", rows,
      "/*.log) is missing, and the catalog was not closed cleanly: recent commits may be lost; put "
      "the log back or restore a backup, or delete ",
      MarkerIn(rows), " to open the catalog without them"));
}

}  // namespace varve
