#include "store/log_marker.h"

#include <rocksdb/env.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cassert>
#include <cerrno>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <set>
#include <system_error>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "store/durable_file.h"
#include "store/row_store.h"

namespace varve {
namespace {

std::string MarkerIn(const std::string& rows) {
  return StrCat(rows, "/UNFLUSHED");
}

// The line is one appending write, so that two threads need no lock.
rocksdb::IOStatus AppendToMarker(std::string_view sign, const std::filesystem::path& log) {
  const std::string marker = MarkerIn(log.parent_path());
  const std::string line = StrCat(sign, log.filename().string(), "\n");
  const int file = ::open(marker.c_str(), O_WRONLY | O_APPEND | O_DSYNC | O_CLOEXEC);
  if (file < 0 && errno == ENOENT) return rocksdb::IOStatus::OK();
  const bool is_written =
      file >= 0 && std::cmp_equal(::write(file, line.data(), line.size()), line.size());
  const int error = errno;
  if (file >= 0) ::close(file);
  if (is_written) return rocksdb::IOStatus::OK();
  const std::string cause = std::generic_category().message(error);
  return error == ENOSPC ? rocksdb::IOStatus::NoSpace(marker, cause)
                         : rocksdb::IOStatus::IOError(marker, cause);
}

std::set<std::string> ReadMarkedLogs(const std::string& rows) {
  std::set<std::string> logs;
  std::ifstream marker(MarkerIn(rows));
  // A line that a crash has cut off has no newline, and was never relied on.
  for (std::string line; std::getline(marker, line) && !marker.eof();) {
    if (line.starts_with('+')) logs.insert(line.substr(1));
    if (line.starts_with('-')) logs.erase(line.substr(1));
  }
  return logs;
}

class MarkedLog : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  MarkedLog(std::unique_ptr<rocksdb::FSWritableFile> log, std::string path)
      : FSWritableFileOwnerWrapper(std::move(log)), path_(std::move(path)) {}

  // RocksDB flushes a log after each record, and never from two threads at once.
  rocksdb::IOStatus Flush(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status = target()->Flush(options, context);
    if (is_marked_ || !status.ok() || target()->GetFileSize(options, context) == 0) return status;
    is_marked_ = true;
    // A power cut must not leave the line without the log's first record, or without its name.
    status = target()->Sync(options, context);
    if (!status.ok()) return status;
    const absl::Status is_named = SyncDirectory(path_.parent_path());
    return is_named.ok() ? AppendToMarker("+", path_)
                         : rocksdb::IOStatus::IOError(std::string(MessageOf(is_named)));
  }

 private:
  const std::filesystem::path path_;
  bool is_marked_ = false;
};

}  // namespace

absl::Status MarkLogInUse(rocksdb::DB* db) {
  rocksdb::Env& env = *db->GetEnv();
  rocksdb::Status status = rocksdb::WriteStringToFile(&env, "", MarkerIn(db->GetName()));
  std::unique_ptr<rocksdb::Directory> directory;
  if (status.ok()) status = env.NewDirectory(db->GetName(), &directory);
  if (status.ok()) status = directory->Fsync();
  return FromRocksDb(status, StrCat("writing ", MarkerIn(db->GetName())));
}

void MarkLogUnused(rocksdb::DB* db) {
  // A marker that stays does no harm, because each log that it names stays too.
  db->GetEnv()->DeleteFile(MarkerIn(db->GetName())).PermitUncheckedError();
}

bool WasLogInUseBeforeBoot(const std::string& rows) {
  struct stat marker = {};
  timespec uptime = {};
  return ::stat(MarkerIn(rows).c_str(), &marker) == 0 &&
         ::clock_gettime(CLOCK_BOOTTIME, &uptime) == 0 &&
         absl::TimeFromTimespec(marker.st_mtim) < absl::Now() - absl::DurationFromTimespec(uptime);
}

std::unique_ptr<rocksdb::FSWritableFile> MarkLogAtFirstWrite(
    std::unique_ptr<rocksdb::FSWritableFile> log, std::string path) {
  assert(log != nullptr);
  return std::make_unique<MarkedLog>(std::move(log), std::move(path));
}

rocksdb::IOStatus UnmarkLog(const std::string& path) {
  return AppendToMarker("-", path);
}

absl::Status CheckLogsArePresent(const std::string& rows) {
  for (const std::string& log : ReadMarkedLogs(rows)) {
    const std::string path = StrCat(rows, "/", log);
    std::error_code error;
    const bool is_empty = std::filesystem::file_size(path, error) == 0;
    if (!error && !is_empty) continue;
    if (error && error != std::errc::no_such_file_or_directory) {
      return absl::ErrnoToStatus(error.value(), StrCat("cannot read ", path));
    }
    if (!ReadMarkedLogs(rows).contains(log)) continue;  // The writer has just deleted it.
    return absl::DataLossError(StrCat(
        "the write-ahead log of the row store (", path, ") is ", is_empty ? "empty" : "missing",
        ", and the catalog was not closed cleanly: recent commits may be lost; put the log "
        "back or restore a backup, or delete ",
        MarkerIn(rows), " to open the catalog without them"));
  }
  return absl::OkStatus();
}

}  // namespace varve
