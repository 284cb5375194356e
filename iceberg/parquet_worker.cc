#include "iceberg/parquet_worker.h"

#include <cassert>
#include <cstdint>

#include "base/status.h"
#include "base/strings.h"
#include "iceberg/refusal.h"
#include "maintenance/fold_inputs.h"

namespace varve::iceberg {
namespace {

// A missing or forbidden file is a fault of the table, not of the request.
absl::StatusOr<std::string> RefuseIfUnreadable(absl::StatusOr<std::string> downloaded) {
  const absl::Status& status = downloaded.status();
  if (absl::IsNotFound(status)) return Refusal(MessageOf(status), "run 'varve verify --files'");
  if (!absl::IsInvalidArgument(status)) return downloaded;
  return Refusal(MessageOf(status),
                 StrCat("add its folder to the setting ", kReadablePathsSetting));
}

}  // namespace

absl::Status ParquetWorker::CheckNotCancelled() const {
  return options_.is_cancelled() ? absl::CancelledError("the request was canceled")
                                 : absl::OkStatus();
}

absl::Status ParquetWorker::Start() {
  if (process_ != nullptr) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(folder_, options_.catalog.empty()
                                      ? JobFolder::CreateTemporary(lake_)
                                      : JobFolder::CreateInScratch(options_.catalog, lake_));
  VARVE_ASSIGN_OR_RETURN(process_, WorkerProcess::Start(options_.program));
  return absl::OkStatus();
}

absl::StatusOr<proto::IcebergResult> ParquetWorker::Ask(proto::IcebergJob job,
                                                        std::string_view subject) {
  assert(process_ != nullptr);
  VARVE_RETURN_IF_ERROR(CheckNotCancelled());
  proto::FoldRequest request;
  job.set_folder(folder_->path());
  *request.mutable_iceberg() = std::move(job);
  const absl::StatusOr<proto::FoldResult> result = process_->Ask(request, options_.is_cancelled);
  if (result.ok()) return result->iceberg();
  if (!IsRefusal(result.status())) return result.status();
  return Refusal(StrCat(subject, ": ", MessageOf(result.status())),
                 StrCat(kCopyTable, ", replacing any such value"));
}

absl::StatusOr<NewFile> ParquetWorker::Write(proto::IcebergJob job, std::string_view subject) {
  VARVE_ASSIGN_OR_RETURN(const proto::IcebergResult result, Ask(std::move(job), subject));
  return NewFile{.local_path = folder_->PathOf(result.file().file()),
                 .local_size = result.file().bytes(),
                 .rows = result.file().rows()};
}

absl::StatusOr<ColumnTree> ParquetWorker::ReadColumns(const StoredFile& file) {
  VARVE_RETURN_IF_ERROR(Start());
  proto::IcebergJob job;
  VARVE_ASSIGN_OR_RETURN(*job.mutable_footer(),
                         RefuseIfUnreadable(folder_->DownloadFooter(file.path, file.bytes)));
  VARVE_ASSIGN_OR_RETURN(const proto::IcebergResult result, Ask(std::move(job), file.path));
  return result.columns();
}

absl::Status ParquetWorker::Describe(const TableFile& file, proto::FoldDeletes* deletes) {
  VARVE_RETURN_IF_ERROR(Start());
  return DescribeDeletes(
      file, [&](const std::string& path) { return RefuseIfUnreadable(folder_->Download(path)); },
      deletes);
}

absl::StatusOr<std::vector<SnapshotId>> ParquetWorker::ReadSnapshots(const StoredFile& deletes) {
  TableFile file{.delete_files = {deletes}};
  file.delete_files.front().end = kNoEnd;
  proto::IcebergJob job;
  VARVE_RETURN_IF_ERROR(Describe(file, job.mutable_dated()));
  VARVE_ASSIGN_OR_RETURN(const proto::IcebergResult result, Ask(std::move(job), deletes.path));
  return std::vector<SnapshotId>(result.snapshots().begin(), result.snapshots().end());
}

absl::StatusOr<NewFile> ParquetWorker::WriteDeletes(std::span<const TableFile> files,
                                                    SnapshotId cut) {
  assert(!files.empty());
  proto::IcebergJob job;
  proto::IcebergDeletes& deletes = *job.mutable_deletes();
  if (cut != kNoEnd) deletes.set_cut(static_cast<int64_t>(cut));
  for (const TableFile& file : files) {
    proto::FoldDeletes& input = *deletes.add_inputs();
    input.set_input(deletes.locations_size());
    VARVE_RETURN_IF_ERROR(Describe(file, &input));
    deletes.add_locations(LocationOf(file.data.path));
  }
  return Write(std::move(job), files.front().data.path);
}

absl::StatusOr<NewFile> ParquetWorker::WriteCopy(proto::IcebergCopy copy) {
  VARVE_RETURN_IF_ERROR(Start());
  const std::string path = copy.input().path();
  proto::IcebergJob job;
  *job.mutable_copy() = std::move(copy);
  if (path.empty()) return Write(std::move(job), "its inlined rows");
  VARVE_ASSIGN_OR_RETURN(*job.mutable_copy()->mutable_input()->mutable_file(),
                         RefuseIfUnreadable(folder_->Download(path)));
  absl::StatusOr<NewFile> written = Write(std::move(job), path);
  folder_->RemoveDownloads();
  return written;
}

}  // namespace varve::iceberg
