#include "iceberg/served_folders.h"

#include <utility>

#include "base/status.h"
#include "lake/files/lake_storage.h"
#include "objects/data_bucket.h"

namespace varve::iceberg {

absl::Status ServedFolder::List(const TableDirectories& directories, const std::string& path) {
  if (!files.has_value()) {
    VARVE_ASSIGN_OR_RETURN(auto storage, DataFolder::Open(directories.data_path(), OpenDataBucket));
    files.emplace(std::move(storage), path).SetUnnamed(std::exchange(unnamed_at_closing, {}));
  }
  return files->List();
}

std::shared_ptr<ServedFolder> ServedLake::FolderAt(const std::string& path) {
  const MutexLock lock(&mutex_);
  std::shared_ptr<ServedFolder>& folder = folders_[path];
  if (folder == nullptr) folder = std::make_shared<ServedFolder>();
  return folder;
}

void ServedLake::KeepOnly(const std::set<std::string>& paths) {
  const MutexLock lock(&mutex_);
  std::erase_if(folders_, [&](const auto& entry) {
    return entry.second.use_count() == 1 && !paths.contains(entry.first);
  });
}

std::map<std::string, std::shared_ptr<ServedFolder>> ServedLake::folders() {
  const MutexLock lock(&mutex_);
  return folders_;
}

bool ServedLake::AwaitsSweep() {
  for (const auto& [path, folder] : folders()) {
    const MutexLock lock(&folder->mutex);
    if (!folder->files.has_value() || !folder->files->unnamed().empty()) return true;
  }
  return false;
}

void ServedLake::NoteClosing() {
  for (const auto& [path, folder] : folders()) {
    const MutexLock lock(&folder->mutex);
    if (folder->files.has_value()) folder->unnamed_at_closing = folder->files->unnamed();
    folder->files.reset();
    folder->facts = {};
    folder->tables.clear();
  }
}

std::string FolderOfTable(const TableDirectories& directories, int64_t table) {
  const std::string path =
      directories.Resolve(table, "_iceberg/", /*is_relative=*/true).value_or("");
  const ScheduledPath folder = directories.ToScheduled(path);
  return folder.is_relative ? folder.path : "_iceberg/";
}

}  // namespace varve::iceberg
