// The worker, its folder and the uploads of one client's commit. Nothing is started before its
// first use. Other writers wait meanwhile, so each step has a limit.
//
// Thread-safety: one thread. Ownership: borrows the catalog; deletes the files that it has uploaded
// unless it is told to keep them.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"
#include "maintenance/client/commit_file_access.h"
#include "maintenance/fold.pb.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"
#include "maintenance/worker_process.h"

namespace varve {

class CommitWorker {
 public:
  static constexpr absl::Duration kLongestStep = absl::Seconds(30);

  CommitWorker(const Catalog* catalog, CommitFileAccess access)
      : catalog_(*catalog), access_(std::move(access)) {}
  CommitWorker(const CommitWorker&) = delete;
  CommitWorker& operator=(const CommitWorker&) = delete;
  ~CommitWorker();

  const Catalog& catalog() const { return catalog_; }
  const CommitFileAccess& access() const { return access_; }
  bool uses_storage() const { return !access_.worker_program.empty(); }

  // `base` is the state that the commit reads. FailedPrecondition: the lake is catalog-only.
  absl::StatusOr<JobFolder*> Folder(const ReadView& base);
  // These three require that Folder has succeeded.
  // Returns the file's name in the folder.
  absl::StatusOr<std::string> Download(const std::string& path);
  absl::StatusOr<proto::FoldResult> Ask(const proto::FoldRequest& request);

  // A file of the folder, which takes the place of one that the client has written.
  struct Replacement {
    std::string file;
    std::string path;
    std::string original;
  };
  absl::Status Upload(std::span<const Replacement> files);
  // Call this once the transaction may have committed.
  void Keep() { uploaded_.clear(); }

 private:
  // Returns a function that keeps the commit's turn, and says whether a step has taken too long.
  std::function<bool()> StartStep() const;

  const Catalog& catalog_;
  const CommitFileAccess access_;
  std::string data_path_;
  std::unique_ptr<JobFolder> folder_;
  std::unique_ptr<WorkerProcess> process_;
  proto::FoldRequest::RequestCase last_request_ = proto::FoldRequest::REQUEST_NOT_SET;
  std::vector<std::string> uploaded_;  // or tried
};

// Returns the full path of a file with this name, beside the one at `original`.
inline std::string PathBeside(const std::string& original, const std::string& name) {
  return original.substr(0, original.rfind('/') + 1) + name;
}

// Schedules a new file of the client, which the commit no longer names. It is not deleted at once,
// because a client that retries sends it again.
absl::Status ScheduleReplacedNewFile(const TableDirectories& directories, const StoredFile& file,
                                     RowTransaction* rows);

}  // namespace varve
