// The folder in which a worker finds its inputs and leaves its outputs. Only the server's user can
// open it, because it holds the rows of encrypted files in plain form.
//
// Thread-safety: one thread. Ownership: removes the folder.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "catalog/upkeep/file_paths.h"
#include "objects/data_folder.h"

namespace varve {

class JobFolder {
 public:
  // `lake` says from where files may be read.
  // A new one in the workers' scratch folder, or else in `catalog`. Removes what crashes have left.
  static absl::StatusOr<std::unique_ptr<JobFolder>> CreateInScratch(const std::string& catalog,
                                                                    TableDirectories lake);
  // A new one in the system's folder for temporary files, for commands that only read a catalog.
  static absl::StatusOr<std::unique_ptr<JobFolder>> CreateTemporary(TableDirectories lake);
  // Removes the folders that crashes have left there.
  static void RemoveAbandoned(const std::string& catalog);
  // Whether those in a scratch folder have such names.
  static bool IsScratchName(std::string_view name);
  JobFolder(const JobFolder&) = delete;
  JobFolder& operator=(const JobFolder&) = delete;
  ~JobFolder();

  const std::string& path() const { return path_; }  // absolute
  std::string PathOf(const std::string& name) const { return path_ + "/" + name; }
  int64_t CountBytes() const;

  // Fetches a file of the lake by its full path, once, and returns its name in this folder.
  // NotFound: it is not in storage.
  absl::StatusOr<std::string> Download(const std::string& path);
  // Removes the files that Download has fetched.
  void RemoveDownloads();
  // Fetches only the footer of a Parquet file of this size, as a file whose schema can be read.
  // NotFound also if no footer ends there.
  absl::StatusOr<std::string> DownloadFooter(const std::string& path, uint64_t size);

 private:
  JobFolder(std::string path, TableDirectories lake)
      : path_(std::move(path)), lake_(std::move(lake)) {}

  // Replaces whatever is at `path`.
  static absl::StatusOr<std::unique_ptr<JobFolder>> Create(const std::string& path,
                                                           TableDirectories lake);
  absl::StatusOr<DataFolder*> SourceOf(const std::string& path);

  const std::string path_;
  const TableDirectories lake_;
  int lock_ = -1;  // of one in the scratch folder, which tells it from the remains of a crash
  std::map<std::string, std::unique_ptr<DataFolder>> sources_;  // by root
  uint64_t downloads_ = 0;                    // no name comes twice, because DuckDB caches by name
  std::map<std::string, std::string> names_;  // by path
};

}  // namespace varve
