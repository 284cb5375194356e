#include "maintenance/delete_lister.h"

#include <algorithm>

#include "base/status.h"
#include "maintenance/fold_inputs.h"

namespace varve {
namespace {

constexpr int64_t kMostListedDeletes = 10'000'000;

}  // namespace

absl::Status DeleteLister::Prepare(int64_t table) {
  if (table_ == table) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, LoadDirectories(catalog_, view_));
  if (worker_ == nullptr) {
    VARVE_ASSIGN_OR_RETURN(scratch_, JobFolder::CreateTemporary(directories));
    VARVE_ASSIGN_OR_RETURN(worker_, WorkerProcess::Start(worker_program_));
  }
  VARVE_ASSIGN_OR_RETURN(files_, ReadTableFiles(view_, directories, table));
  table_ = table;
  return absl::OkStatus();
}

absl::StatusOr<std::map<int64_t, int64_t>> DeleteLister::List(int64_t table, int64_t data_file) {
  VARVE_RETURN_IF_ERROR(Prepare(table));
  const TableFile& file = files_.at(data_file);
  if (std::ranges::any_of(file.delete_files, [](const StoredFile& deletes) {
        return deletes.rows > kMostListedDeletes;
      })) {
    return absl::ResourceExhaustedError("a delete file has more than ten million rows");
  }
  proto::FoldRequest request;
  proto::ListDeletesJob& job = *request.mutable_list_deletes();
  job.set_folder(scratch_->path());
  scratch_->RemoveDownloads();
  VARVE_RETURN_IF_ERROR(DescribeDeletes(
      file, [&](const std::string& path) { return scratch_->Download(path); }, job.add_deletes()));
  VARVE_ASSIGN_OR_RETURN(const proto::FoldResult result,
                         worker_->Ask(request, [] { return false; }));
  std::map<int64_t, int64_t> snapshots;
  for (int i = 0; i < result.listed().positions_size(); ++i) {
    snapshots.emplace_hint(snapshots.end(), result.listed().positions(i),
                           result.listed().snapshots(i));
  }
  return snapshots;
}

}  // namespace varve
