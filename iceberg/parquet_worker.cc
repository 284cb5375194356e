#include "iceberg/parquet_worker.h"

#include <cassert>
#include <cstdint>

#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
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
  VARVE_ASSIGN_OR_RETURN(
      folder_, JobFolder::Create(StrCat(options_.scratch, "/varve-", RandomUuid()), lake_));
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
  return Refusal(StrCat(subject, ": ", MessageOf(result.status())), kCopyTable);
}

absl::StatusOr<NewFile> ParquetWorker::Write(proto::IcebergJob job, std::string_view subject) {
  VARVE_ASSIGN_OR_RETURN(const proto::IcebergResult result, Ask(std::move(job), subject));
  return NewFile{.bytes = result.file(),
                 .rows = result.rows(),
                 .snapshot = static_cast<SnapshotId>(result.last_snapshot())};
}

absl::StatusOr<ParquetColumns> ParquetWorker::ReadColumns(const StoredFile& file) {
  VARVE_RETURN_IF_ERROR(Start());
  proto::IcebergJob job;
  VARVE_ASSIGN_OR_RETURN(*job.mutable_footer(),
                         RefuseIfUnreadable(folder_->DownloadFooter(file.path, file.bytes)));
  VARVE_ASSIGN_OR_RETURN(const proto::IcebergResult result, Ask(std::move(job), file.path));
  return result.columns();
}

absl::StatusOr<NewFile> ParquetWorker::WriteDeletes(const TableFile& file, SnapshotId cut) {
  VARVE_RETURN_IF_ERROR(Start());
  proto::IcebergJob job;
  job.set_data_location(LocationOf(file.data.path));
  if (cut != kNoEnd) job.set_cut(static_cast<int64_t>(cut));
  const auto download = [&](const std::string& path) {
    return RefuseIfUnreadable(folder_->Download(path));
  };
  VARVE_RETURN_IF_ERROR(DescribeDeletes(file, download, job.mutable_deletes()));
  return Write(std::move(job), file.data.path);
}

absl::StatusOr<NewFile> ParquetWorker::WriteRows(proto::FoldInput rows) {
  VARVE_RETURN_IF_ERROR(Start());
  proto::IcebergJob job;
  *job.mutable_rows() = std::move(rows);
  return Write(std::move(job), "its inlined rows");
}

}  // namespace varve::iceberg
