#include "maintenance/client/dated_deletes.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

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

namespace varve {
namespace {

constexpr auto kAfter = CommitView::Side::kAfter;

struct Misdated {
  int64_t table = 0;
  int64_t data_file = 0;
  std::string data_path;
  // The client's, and then the one that it replaces, if that keeps its row.
  std::vector<StoredFile> delete_files;
};

absl::StatusOr<std::vector<Misdated>> FindMisdated(Misdating misdating,
                                                   const TableDirectories& directories,
                                                   const RowTransaction& rows) {
  const CommitView commit(&rows);
  const SnapshotId snapshot = commit.last_snapshot(kAfter);
  std::vector<Misdated> found;
  std::map<std::pair<int64_t, int64_t>, Misdated> by_data_file;
  std::string obstacle;  // the worker then rejects the file
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDeleteFile, [&](const VisitedRow& row) {
    const bool is_added = row.is_live() && row.begin() == snapshot;
    if (!is_added && row.end() != snapshot) return absl::OkStatus();
    auto& files = by_data_file[{row.Key(0), row.Int("data_file_id")}].delete_files;
    files.insert(is_added ? files.begin() : files.end(), StoredFileOf(row, directories, &obstacle));
    return absl::OkStatus();
  }));
  const auto is_own = [&](const StoredFile& file) {
    return directories.ToScheduled(file.path).is_relative && IsClientFile(file.path);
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
                                               StoredFileOf(row, directories, &obstacle);
                                           file.data_path = data.path;
                                           return has_numbers ? file.delete_files.size() > 1
                                                              : data.partial_max.has_value();
                                         }));
    if (is_misdated) found.push_back(std::move(file));
  }
  return found;
}

absl::StatusOr<proto::FoldResult> RewriteWithDates(std::span<const Misdated> files,
                                                   const std::string& data_path,
                                                   const ReadView& base, CommitWorker* worker) {
  VARVE_ASSIGN_OR_RETURN(const JobFolder* const scratch, worker->Folder(base));
  proto::FoldRequest request;
  proto::FoldJob& job = *request.mutable_job();
  job.set_folder(scratch->path());
  job.set_only_deletes(true);
  job.set_encrypts(!files.front().delete_files.front().encryption_key.empty());
  std::vector<std::string> downloads;  // named by their positions
  const auto download_later = [&](const std::string& path) {
    downloads.push_back(path);
    return StrCat("undated-", downloads.size() - 1);
  };
  for (const Misdated& file : files) {
    proto::FoldDeletes& deletes = *job.add_deletes();
    deletes.set_input(job.inputs_size());
    job.add_inputs()->set_path(file.data_path);
    VARVE_RETURN_IF_ERROR(
        DescribeDeletes({.delete_files = file.delete_files}, download_later, &deletes));
  }
  VARVE_RETURN_IF_ERROR(TransferInParallel(
      data_path, downloads.size(), CommitWorker::kLongestStep, [&](DataFolder* folder, size_t i) {
        worker->access().keep_turn();
        return folder->Download(downloads[i], scratch->PathOf(StrCat("undated-", i)));
      }));
  VARVE_ASSIGN_OR_RETURN(proto::FoldResult result, worker->Ask(request));
  if (!result.rejected().empty()) {
    return absl::FailedPreconditionError(result.rejected().begin()->second);
  }
  std::vector<CommitWorker::Replacement> uploads;
  for (proto::FoldOutput& output : *result.mutable_outputs()) {
    const StoredFile& original = files[output.input()].delete_files.front();
    if (output.deletes().rows() != original.rows) {
      return absl::FailedPreconditionError("a delete file has another count than its row");
    }
    output.set_delete_name(StrCat("ducklake-", TimeOrderedUuid(), kDatedDeletesSuffix));
    uploads.push_back({.file = output.deletes().file(),
                       .path = PathBeside(original.path, output.delete_name()),
                       .original = original.path});
  }
  VARVE_RETURN_IF_ERROR(worker->Upload(uploads));
  return result;
}

absl::Status StageDatedFile(const Misdated& file, const proto::FoldOutput& output,
                            const TableDirectories& directories, RowTransaction* rows) {
  const RelationRef relation = rows->directory()->FindById(kDeleteFile);
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  for (const StoredFile& replaced : file.delete_files) {
    VARVE_RETURN_IF_ERROR(rows->Delete(relation, {replaced.handle, replaced.begin}));
    const Row scheduled = ScheduledRow(*queue, replaced.id, directories.ToScheduled(replaced.path));
    VARVE_RETURN_IF_ERROR(IsCurrent(replaced.end)
                              ? ScheduleReplacedNewFile(directories, replaced, rows)
                              : rows->Insert(queue, scheduled.values()));
  }
  const StoredFile& original = file.delete_files.front();
  const std::string path = PathBeside(original.path, output.delete_name());
  return InsertDeleteFile(file.table, original.id, file.data_file,
                          DeleteFileOf(output, directories.ToStored(file.table, path)), rows);
}

}  // namespace

absl::Status ReplaceMisdatedDeletes(Misdating misdating, CommitWorker* worker,
                                    RowTransaction* rows) {
  assert(worker->uses_storage());
  if (!CommitView(rows).adds_one_snapshot()) return absl::OkStatus();
  const ReadView& base = rows->base();
  VARVE_ASSIGN_OR_RETURN(const auto directories, LoadDirectories(worker->catalog(), base));
  VARVE_ASSIGN_OR_RETURN(const auto files, FindMisdated(misdating, directories, *rows));
  if (files.empty() || !CheckMayDestroy(base).ok()) return absl::OkStatus();
  const absl::StatusOr<proto::FoldResult> result =
      RewriteWithDates(files, directories.data_path(), base, worker);
  if (!result.ok()) {
    LogWarning(StrCat(worker->catalog().path(), ": table_changes misdates the deletes of snapshot ",
                      rows->last_snapshot().value_or(0),
                      " until maintenance has run: ", MessageOf(result.status())));
    return absl::OkStatus();
  }
  for (const proto::FoldOutput& output : result->outputs()) {
    VARVE_RETURN_IF_ERROR(StageDatedFile(files[output.input()], output, directories, rows));
  }
  return absl::OkStatus();
}

}  // namespace varve
