#include "maintenance/client/dated_deletes.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <memory>
#include <optional>
#include <tuple>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/file_rows.h"
#include "lake/files/lake_storage.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/fold_outputs.h"
#include "maintenance/parallel_transfer.h"
#include "maintenance/retention_policy.h"
#include "maintenance/worker_process.h"
#include "relations/id_columns.h"

namespace varve {
namespace {

constexpr auto kAfter = CommitView::Side::kAfter;
// Other writers wait meanwhile.
constexpr absl::Duration kLongestStep = absl::Seconds(30);
// In the deletion queue, far above the files of discarded branches.
constexpr int64_t kFirstUndatedFileId = kFirstDiscardedFileId + (int64_t{1} << 61);

// Beside the client's.
std::string PathOfCopy(const StoredFile& original, const proto::FoldOutput& output) {
  return original.path.substr(0, original.path.rfind('/') + 1) + output.delete_name();
}

}  // namespace

DatedDeletes::~DatedDeletes() {
  if (uploaded_.empty()) return;
  const auto remove = [&](DataFolder* folder, size_t i) { return folder->Remove(uploaded_[i]); };
  // What stays is an orphan.
  TransferInParallel(directories_.data_path(), uploaded_.size(), kLongestStep, remove)
      .IgnoreError();
}

absl::StatusOr<std::vector<DatedDeletes::Misdated>> DatedDeletes::FindMisdated(
    Misdating misdating, const RowTransaction& rows) {
  const CommitView commit(&rows);
  const SnapshotId snapshot = commit.last_snapshot(kAfter);
  std::vector<Misdated> found;
  if (!commit.adds_one_snapshot()) return found;
  VARVE_ASSIGN_OR_RETURN(directories_, LoadDirectories(catalog_, rows.base()));
  std::map<std::pair<int64_t, int64_t>, Misdated> by_data_file;
  std::string obstacle;  // the worker then rejects the file
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDeleteFile, [&](const VisitedRow& row) {
    const bool is_added = row.is_live() && row.begin() == snapshot;
    if (!is_added && row.end() != snapshot) return absl::OkStatus();
    auto& files = by_data_file[{row.Key(0), row.Int("data_file_id")}].delete_files;
    files.insert(is_added ? files.begin() : files.end(),
                 StoredFileOf(row, directories_, &obstacle));
    return absl::OkStatus();
  }));
  const auto is_own = [&](const StoredFile& file) {
    return directories_.ToScheduled(file.path).is_relative && IsClientFile(file.path);
  };
  for (auto& entry : by_data_file) {
    Misdated& file = entry.second;
    const StoredFile& added = file.delete_files.front();
    if (!IsCurrent(added.end) || !std::ranges::all_of(file.delete_files, is_own)) continue;
    const bool has_numbers = added.partial_max.has_value();
    if (has_numbers != (misdating == Misdating::kOvertakenDelete)) continue;
    std::tie(file.table, file.data_file) = entry.first;
    VARVE_ASSIGN_OR_RETURN(const bool is_misdated,
                           commit.AnyRow(kAfter, kDataFile, {file.table, file.data_file},
                                         VersionSet::kLive, [&](const VisitedRow& row) {
                                           const StoredFile data =
                                               StoredFileOf(row, directories_, &obstacle);
                                           file.data_path = data.path;
                                           return has_numbers ? file.delete_files.size() > 1
                                                              : data.partial_max.has_value();
                                         }));
    if (is_misdated) found.push_back(std::move(file));
  }
  return found;
}

absl::StatusOr<proto::FoldResult> DatedDeletes::Rewrite(std::span<const Misdated> files) {
  VARVE_ASSIGN_OR_RETURN(
      const auto worker,
      WorkerProcess::Start(worker_program_, WorkerEngine::kDuckDb2, WorkerPriority::kOfServer));
  VARVE_ASSIGN_OR_RETURN(const auto scratch,
                         JobFolder::CreateInScratch(MainOf(catalog_).path(), directories_));
  proto::FoldRequest request;
  proto::FoldJob& job = *request.mutable_job();
  job.set_folder(scratch->path());
  job.set_only_deletes(true);
  job.set_encrypts(!files.front().delete_files.front().encryption_key.empty());
  std::vector<std::string> downloads;  // named by their positions
  const auto download_later = [&](const std::string& path) {
    downloads.push_back(path);
    return StrCat(downloads.size() - 1);
  };
  for (const Misdated& file : files) {
    proto::FoldDeletes& deletes = *job.add_deletes();
    deletes.set_input(job.inputs_size());
    job.add_inputs()->set_path(file.data_path);
    VARVE_RETURN_IF_ERROR(
        DescribeDeletes({.delete_files = file.delete_files}, download_later, &deletes));
  }
  VARVE_RETURN_IF_ERROR(TransferInParallel(
      directories_.data_path(), downloads.size(), kLongestStep, [&](DataFolder* folder, size_t i) {
        keep_turn_();
        return folder->Download(downloads[i], scratch->PathOf(StrCat(i)));
      }));
  const absl::Time deadline = absl::Now() + kLongestStep;
  VARVE_ASSIGN_OR_RETURN(proto::FoldResult result, worker->Ask(request, [&] {
    keep_turn_();
    return absl::Now() > deadline;
  }));
  if (!result.rejected().empty()) {
    return absl::FailedPreconditionError(result.rejected().begin()->second);
  }
  for (proto::FoldOutput& output : *result.mutable_outputs()) {
    if (output.deletes().rows() != files[output.input()].delete_files.front().rows) {
      return absl::FailedPreconditionError("a delete file has another count than its row");
    }
    output.set_delete_name(StrCat("ducklake-", TimeOrderedUuid(), kDatedDeletesSuffix));
  }
  VARVE_RETURN_IF_ERROR(Upload(files, *scratch, result));
  return result;
}

absl::Status DatedDeletes::Upload(std::span<const Misdated> files, const JobFolder& scratch,
                                  const proto::FoldResult& result) {
  assert(uploaded_.empty());
  for (const proto::FoldOutput& output : result.outputs()) {
    uploaded_.push_back(PathOfCopy(files[output.input()].delete_files.front(), output));
  }
  return TransferInParallel(
      directories_.data_path(), uploaded_.size(), kLongestStep, [&](DataFolder* folder, size_t i) {
        keep_turn_();
        const proto::FoldOutput& output = result.outputs(static_cast<int>(i));
        return folder->Upload(scratch.PathOf(output.deletes().file()), uploaded_[i],
                              files[output.input()].delete_files.front().path);
      });
}

absl::Status DatedDeletes::Stage(const Misdated& file, const proto::FoldOutput& output,
                                 RowTransaction* rows) const {
  const RelationRef relation = rows->directory()->FindById(kDeleteFile);
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  for (const StoredFile& replaced : file.delete_files) {
    VARVE_RETURN_IF_ERROR(rows->Delete(relation, {replaced.handle, replaced.begin}));
    const int64_t id = IsCurrent(replaced.end) ? kFirstUndatedFileId + replaced.id : replaced.id;
    VARVE_RETURN_IF_ERROR(rows->Insert(
        queue, ScheduledRow(*queue, id, directories_.ToScheduled(replaced.path)).values()));
  }
  const StoredFile& original = file.delete_files.front();
  return InsertDeleteFile(
      file.table, original.id, file.data_file,
      DeleteFileOf(output, directories_.ToStored(file.table, PathOfCopy(original, output))), rows);
}

absl::Status DatedDeletes::Replace(Misdating misdating, RowTransaction* rows) {
  assert(!worker_program_.empty());
  VARVE_ASSIGN_OR_RETURN(const std::vector<Misdated> files, FindMisdated(misdating, *rows));
  if (files.empty() || !CheckMayDestroy(rows->base()).ok()) return absl::OkStatus();
  const absl::StatusOr<proto::FoldResult> result = Rewrite(files);
  if (!result.ok()) {
    LogWarning(StrCat(catalog_.path(), ": table_changes misdates the deletes of snapshot ",
                      rows->last_snapshot().value_or(0),
                      " until maintenance has run: ", MessageOf(result.status())));
    return absl::OkStatus();
  }
  for (const proto::FoldOutput& output : result->outputs()) {
    VARVE_RETURN_IF_ERROR(Stage(files[output.input()], output, rows));
  }
  return absl::OkStatus();
}

}  // namespace varve
