#include "maintenance/client/commit_worker.h"

#include <cassert>
#include <cstdint>

#include "base/status.h"
#include "base/steady_time.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/files/storage_access.h"
#include "maintenance/parallel_transfer.h"
#include "objects/cancel_requests.h"
#include "relations/id_columns.h"

namespace varve {
namespace {

// In the deletion queue, far above the files of discarded branches.
constexpr int64_t kFirstReplacedNewFileId = kFirstDiscardedFileId + (int64_t{1} << 61);

}  // namespace

CommitWorker::~CommitWorker() {
  if (uploaded_.empty()) return;
  const auto remove = [&](DataFolder* folder, size_t i) { return folder->Remove(uploaded_[i]); };
  // What stays is an orphan.
  TransferInParallel(data_path_, uploaded_.size(), kLongestStep, remove).IgnoreError();
}

std::function<bool()> CommitWorker::StartStep() const {
  assert(folder_ != nullptr && access_.keep_turn != nullptr);
  return [this, deadline = SteadyNow() + kLongestStep] {
    access_.keep_turn();
    return SteadyNow() > deadline;
  };
}

absl::StatusOr<JobFolder*> CommitWorker::Folder(const ReadView& base) {
  if (!uses_storage()) return RefuseWithoutStorage("read the files of a commit");
  if (folder_ == nullptr) {
    VARVE_ASSIGN_OR_RETURN(TableDirectories directories, LoadDirectories(catalog_, base));
    data_path_ = directories.data_path();
    VARVE_ASSIGN_OR_RETURN(
        folder_, JobFolder::CreateInScratch(MainOf(catalog_).path(), std::move(directories)));
  }
  return folder_.get();
}

absl::StatusOr<std::string> CommitWorker::Download(const std::string& path) {
  absl::StatusOr<std::string> name;
  access_.keep_turn();
  RunCancellably(StartStep(), [&] { name = folder_->Download(path); });
  return name;
}

absl::StatusOr<proto::FoldResult> CommitWorker::Ask(const proto::FoldRequest& request) {
  // A worker takes one fold, or small jobs for which its database has the same settings.
  if (process_ == nullptr || request.has_job() || request.request_case() != last_request_) {
    VARVE_ASSIGN_OR_RETURN(process_,
                           WorkerProcess::Start(access_.worker_program, WorkerEngine::kDuckDb2,
                                                WorkerPriority::kOfServer));
  }
  last_request_ = request.request_case();
  absl::StatusOr<proto::FoldResult> result = process_->Ask(request, StartStep());
  if (!result.ok()) process_.reset();  // a damaged file may have ended it
  return result;
}

absl::Status CommitWorker::Upload(std::span<const Replacement> files) {
  assert(folder_ != nullptr);
  for (const Replacement& file : files) uploaded_.push_back(file.path);
  return TransferInParallel(
      data_path_, files.size(), kLongestStep, [&](DataFolder* folder, size_t i) {
        access_.keep_turn();
        return folder->Upload(folder_->PathOf(files[i].file), files[i].path, files[i].original);
      });
}

absl::Status ScheduleReplacedNewFile(const TableDirectories& directories, const StoredFile& file,
                                     RowTransaction* rows) {
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  return rows->Insert(queue, ScheduledRow(*queue, kFirstReplacedNewFileId + file.id,
                                          directories.ToScheduled(file.path))
                                 .values());
}

}  // namespace varve
