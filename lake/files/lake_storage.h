// The one way to a lake's files in storage, on this machine or in a bucket.
//
// The server need not see what its clients see: it may lack the mount or the credentials. So a file
// counts as missing only where there is a sign of the lake.
//
// Thread-safety: one thread. Ownership: keeps its view and its connections.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "objects/data_folder.h"
#include "objects/file_probe.h"

namespace varve {

// Whether a file is there, by its full path.
using FileExists = std::function<absl::StatusOr<bool>(const std::string& path)>;

// What this process finds of a lake's data path.
enum class Sight : uint8_t {
  kNothing,
  kFolders,  // a folder of its files, their bucket or the owner record, but no file
  kFiles,    // one of its files or, if it has none, the data path
};

struct FileSearch {
  std::vector<std::string> missing;
  // Those that could not be asked for, and the first reason.
  std::vector<std::string> unknown;
  absl::Status obstacle;
};

class LakeStorage {
 public:
  // Called by several threads, one at a time.
  using Progress = std::function<void(uint64_t done, uint64_t total)>;

  // Sends no request.
  static absl::StatusOr<LakeStorage> Open(ReadView view);

  const TableDirectories& directories() const { return directories_; }

  // Asks for a few files of each table, but none of `except`. `exists` replaces the own requests.
  absl::StatusOr<Sight> Look(std::span<const std::string> except = {},
                             const FileExists& exists = nullptr) const;

  // Lists or asks, in parallel, and takes each answer as it is.
  FileSearch Search(std::span<const std::string> paths, const Progress& progress = nullptr) const;
  // The same, but without a sign of the lake the missing files are unknown.
  FileSearch FindMissing(std::span<const std::string> paths,
                         const Progress& progress = nullptr) const;

  // In bytes, of those that are there.
  absl::StatusOr<std::map<std::string, uint64_t>> SizesOf(std::span<const std::string> paths) const;

  // For writing and deleting. FailedPrecondition: the data path is relative, or no file of the lake
  // is found. New files would then be lost, and scheduled ones would seem to be deleted.
  absl::StatusOr<std::unique_ptr<DataFolder>> OpenFolder() const;

 private:
  LakeStorage(ReadView view, TableDirectories directories)
      : view_(std::move(view)), directories_(std::move(directories)) {}

  // Also gives the path that was looked for last.
  absl::StatusOr<Sight> LookAtSample(std::span<const std::string> except, const FileExists& given,
                                     std::string* last) const;
  // Removes the paths that a listing of their table's folder has.
  void RemoveListed(std::vector<const std::string*>* paths) const;

  ReadView view_;
  TableDirectories directories_;
  std::unique_ptr<FileProbe> probe_ = std::make_unique<FileProbe>();
};

// Whether another file may have the path of this added one by the time it is needed again.
bool HasReusableName(std::string_view path);

// The names of the files that the server puts into a client's commit end in these ways
// (maintenance/client/).
inline constexpr std::string_view kDatedDeletesSuffix = "-dated-delete.parquet";
inline constexpr std::string_view kRenewedIdsSuffix = "-renewed-ids.parquet";
inline bool IsCopyByServer(std::string_view path) {
  return path.ends_with(kDatedDeletesSuffix) || path.ends_with(kRenewedIdsSuffix);
}
// Whether the client deletes this file of its commit if it gets no answer.
inline bool IsDeletedOnRollback(std::string_view path) {
  return IsClientFile(path) && !IsCopyByServer(path);
}

// LakeStorage::OpenFolder.
absl::StatusOr<std::unique_ptr<DataFolder>> OpenLakeFolder(const ReadView& view);

// Clients resolve any other against their own directory.
bool IsAbsolutePath(std::string_view path);

}  // namespace varve
