#include "maintenance/fold.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "absl/time/clock.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_queue.h"
#include "catalog/commit_view.h"
#include "catalog/retained_cache.h"
#include "lake/files/lake_storage.h"
#include "lake/files/orphan_searches.h"
#include "lake/files/storage_access.h"
#include "lake/table_statistics.h"
#include "maintenance/column_changes.h"
#include "maintenance/sort_order.h"
#include "refs/lifecycle.h"

namespace varve {
namespace {

constexpr absl::Duration kAfterRejection = absl::Hours(1);
constexpr absl::Duration kBetweenScratchChecks = absl::Milliseconds(200);
// Inputs, outputs and what DuckDB spills, in sizes of the inputs.
constexpr int64_t kSpaceFactor = 4;

absl::Status ScratchIsTooSmall() {
  return absl::ResourceExhaustedError("the worker needs more than --worker-scratch-mb");
}

absl::Status OutputsAreTaken() {
  return absl::AbortedError("a clean-up has taken the outputs");
}

// Those of all files that the result may get.
std::set<std::string> OutputPaths(const proto::FoldResult& result,
                                  const OutputDirectories& directories) {
  std::set<std::string> paths;
  for (const proto::FoldOutput& output : result.outputs()) {
    if (output.has_data_name()) paths.insert(directories.DataPathOf(output));
    paths.insert(directories.DeletePathOf(output));
  }
  return paths;
}

}  // namespace

FoldJob::FoldJob(Catalog* catalog, FoldPlan plan)
    : catalog_(*catalog), plan_(std::move(plan)), view_(catalog->Current()) {
  assert(catalog->main() == nullptr || plan_.cut.has_value());
  assert(plan_.inputs() > 0);
}

absl::Status FoldJob::Write(const std::string& worker_program, const IsCancelled& is_cancelled) {
  is_cancelled_ = is_cancelled;
  slot_ = AcquireFoldSlot(is_cancelled);
  if (slot_ == nullptr) return absl::CancelledError("the fold was canceled");
  VARVE_ASSIGN_OR_RETURN(directories_, LoadDirectories(catalog_, view_));
  VARVE_ASSIGN_OR_RETURN(folder_, OpenFolderForRows(catalog_, view_));
  VARVE_ASSIGN_OR_RETURN(scratch_,
                         JobFolder::CreateInScratch(MainOf(catalog_).path(), directories_));
  VARVE_ASSIGN_OR_RETURN(columns_, ReadColumnHistories(CommitView(view_.state()),
                                                       CommitView::Side::kBefore, plan_.table));
  proto::FoldRequest request;
  VARVE_RETURN_IF_ERROR(Prepare(request.mutable_job()));
  VARVE_ASSIGN_OR_RETURN(worker_, WorkerProcess::Start(worker_program, EngineFor(columns_)));
  absl::StatusOr<proto::FoldResult> result = Ask(request);
  blames_inputs_ = !result.ok() && !absl::IsCancelled(result.status());
  VARVE_ASSIGN_OR_RETURN(result_, std::move(result));
  if (result_.has_obstacle()) return absl::FailedPreconditionError(result_.obstacle());
  VARVE_RETURN_IF_ERROR(KeepTakenInputs());
  if (!has_outputs()) return absl::OkStatus();
  carried_ = first_;
  VARVE_RETURN_IF_ERROR(ScheduleOutputs());
  VARVE_FAILPOINT("fold/scheduled");
  absl::Status status = UploadOutputs();
  VARVE_FAILPOINT("fold/uploaded");
  return status;
}

void FoldJob::Suspend() {
  worker_.reset();
  scratch_.reset();
  slot_.reset();
  is_cancelled_ = nullptr;
}

void FoldJob::Discard() {
  DiscardOutputs().IgnoreError();  // they are scheduled for deletion
}

int64_t FoldJob::input_bytes() const {
  int64_t bytes = 0;
  for (const auto& [number, file] : first_.files) bytes = SaturatingSum(bytes, file.data.bytes);
  return plan_.only_deletes ? 0 : bytes;
}

// An input in the table's directory, whose folder and permissions the outputs get; empty if there
// is none.
std::string FoldJob::Sibling() const {
  if (first_.files.empty() || plan_.leaves_partition) return "";
  const TableFile& file = first_.files.begin()->second;
  const bool is_own = directories_.ToScheduled(file.data.path).is_relative &&
                      file.path_columns.empty() &&
                      (!file.mapping.has_value() ||
                       file.data.path.starts_with(directories_.directories().at(plan_.table)));
  return is_own && file.obstacle_of_data.empty() ? file.data.path : "";
}

FoldCommit FoldJob::CommitOf(const FoldInputs& inputs) const {
  return {.directories = directories_,
          .plan = plan_,
          .inputs = inputs,
          .result = result_,
          .outputs = outputs_};
}

absl::StatusOr<std::string> FoldJob::Download(const std::string& path) {
  if (is_cancelled_()) return absl::CancelledError("the fold was canceled");
  absl::StatusOr<std::string> name = scratch_->Download(path);
  // The worker then rejects this input, and folds the others.
  if (absl::IsNotFound(name.status())) name = "missing.parquet";
  blames_inputs_ = absl::IsInvalidArgument(name.status());  // its path is refused
  return name;
}

absl::Status FoldJob::CheckSpace() {
  // A single file may be larger than the planner would make a job, if it need not be sorted.
  blames_inputs_ = input_bytes() > CurrentWorkerLimits().scratch_bytes / 2;
  if (blames_inputs_) return ScratchIsTooSmall();
  const int64_t needed =
      std::min(kSpaceFactor * input_bytes(), CurrentWorkerLimits().scratch_bytes);
  std::error_code error;
  blames_inputs_ = std::cmp_less(std::filesystem::space(scratch_->path(), error).available, needed);
  if (!blames_inputs_) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      StrCat("the fold needs ", needed >> 20, " MB of free space in ",
             std::filesystem::path(scratch_->path()).parent_path().string()));
}

absl::Status FoldJob::DescribeTable(proto::FoldJob* job) const {
  VARVE_ASSIGN_OR_RETURN(const auto retained,
                         catalog_.listener<RetainedCache>().Find(*view_.state()));
  job->set_oldest_snapshot(static_cast<int64_t>(retained->AtOrAbove(0).value_or(0)));
  if (plan_.only_deletes || plan_.cut.has_value()) return absl::OkStatus();
  SnapshotId newest = plan_.inlined.has_value() ? plan_.inlined->schema_begin : 0;
  SnapshotInterval rows{.begin = plan_.inlined.has_value() ? plan_.inlined->first : kNoEnd,
                        .end = plan_.inlined.has_value() ? kNoEnd : 0};
  bool has_deletes = plan_.inlined.has_value();
  for (const auto& [number, file] : first_.files) {
    newest = std::max(newest, file.data.begin);
    rows = {.begin = std::min(rows.begin, file.data.begin),
            .end = std::max(rows.end, file.data.end)};
    has_deletes |= !file.is_live() || !file.delete_files.empty() || !file.inlined_deletes.empty();
  }
  const std::vector<SnapshotInterval>& runs = retained->runs();
  for (size_t i = 1; has_deletes && i < runs.size(); ++i) {
    if (runs[i].begin <= rows.begin) continue;
    proto::SnapshotGap& gap = *job->add_gaps();
    gap.set_begin(static_cast<int64_t>(runs[i - 1].end));
    gap.set_end(static_cast<int64_t>(runs[i].begin));
  }
  ColumnChanges(&columns_, retained.get()).Describe(rows, newest, job);
  return DescribeSortOrder(view_, plan_.table, columns_, job);
}

absl::StatusOr<bool> FoldJob::LacksPartitionColumn(const proto::FoldJob& job) const {
  if (first_.files.empty() || job.only_columns().empty()) return false;
  const std::optional<int64_t> partitioning = first_.files.begin()->second.partition.id;
  if (!partitioning.has_value()) return false;
  return CommitView(view_.state())
      .AnyRow(CommitView::Side::kBefore, kPartitionColumn, {*partitioning}, VersionSet::kLive,
              [&](const VisitedRow& key) {
                return std::ranges::count(job.only_columns(), key.Int("column_id")) == 0;
              });
}

absl::Status FoldJob::Prepare(proto::FoldJob* job) {
  if (!directories_.directories().contains(plan_.table)) {
    return absl::AbortedError("the table is gone");
  }
  VARVE_ASSIGN_OR_RETURN(first_, ReadFoldInputs(view_, directories_, plan_, job));
  VARVE_RETURN_IF_ERROR(CheckSpace());
  VARVE_RETURN_IF_ERROR(DescribeTable(job));
  VARVE_ASSIGN_OR_RETURN(plan_.leaves_partition, LacksPartitionColumn(*job));
  outputs_.of_data = outputs_.of_deletes = directories_.directories().at(plan_.table);
  if (const std::string sibling = Sibling(); !sibling.empty() && !plan_.only_deletes) {
    outputs_.of_data = sibling.substr(0, sibling.rfind('/') + 1);
    // The table's directory may then not exist.
    if (!sibling.starts_with(outputs_.of_deletes)) outputs_.of_deletes = outputs_.of_data;
  }
  job->set_folder(scratch_->path());
  job->set_encrypts(plan_.policy.is_encrypted);
  job->set_directory(outputs_.of_data);
  job->set_only_deletes(plan_.only_deletes);
  job->set_rewrites_all(plan_.erases);
  if (plan_.cut.has_value()) job->set_cut(static_cast<int64_t>(*plan_.cut));
  job->set_most_sorted_bytes(CurrentWorkerLimits().most_sorted_bytes());
  job->set_most_bytes_in_memory(CurrentWorkerLimits().most_bytes_in_memory());
  job->mutable_unbounded_columns()->Add(plan_.policy.unbounded_columns.begin(),
                                        plan_.policy.unbounded_columns.end());
  job->mutable_copy_options()->insert(plan_.policy.copy_options.begin(),
                                      plan_.policy.copy_options.end());
  for (const auto& [number, file] : first_.files) {
    if (plan_.only_deletes) continue;
    VARVE_ASSIGN_OR_RETURN(*job->mutable_inputs(number)->mutable_file(), Download(file.data.path));
    DescribePathColumns(file, job->mutable_inputs(number));
  }
  return AddDeletes(first_, nullptr, job->mutable_deletes());
}

// Those of the inputs that have any or, given `before`, that have other ones than then.
absl::Status FoldJob::AddDeletes(const FoldInputs& inputs, const FoldInputs* before, Deletes* all) {
  const auto add = [&](int32_t number, proto::FoldDeletes deletes) {
    if (before == nullptr && deletes.ByteSizeLong() == 0) return;
    deletes.set_input(number);
    all->Add(std::move(deletes));
  };
  for (const auto& [number, file] : inputs.files) {
    if (before != nullptr && file == before->files.at(number)) continue;
    proto::FoldDeletes deletes;
    VARVE_RETURN_IF_ERROR(DescribeDeletes(
        file, [&](const std::string& path) { return Download(path); }, &deletes));
    add(number, std::move(deletes));
  }
  if (before != nullptr && inputs.inlined_rows == before->inlined_rows) return absl::OkStatus();
  add(inputs.inlined_input, DescribeEnds(inputs.inlined_rows));
  return absl::OkStatus();
}

absl::StatusOr<proto::FoldResult> FoldJob::Ask(const proto::FoldRequest& request) {
  const int64_t most = CurrentWorkerLimits().scratch_bytes;
  bool is_too_large = false;
  absl::Time next_check = absl::Now() + kBetweenScratchChecks;
  absl::StatusOr<proto::FoldResult> result = worker_->Ask(request, [&] {
    if (absl::Now() >= next_check) {
      is_too_large = scratch_->CountBytes() > most;
      next_check = absl::Now() + kBetweenScratchChecks;
    }
    return is_too_large || is_cancelled_();
  });
  return is_too_large ? ScratchIsTooSmall() : result;
}

std::string FoldJob::SetAside(int32_t input, std::string_view why) {
  const bool is_inlined = input == first_.inlined_input;
  std::string reason = is_inlined
                           ? StrCat("inlined rows: ", why)
                           : StrCat("the data file ", first_.files.at(input).data.path, ": ", why);
  catalog_.listener<MaintenanceJournal>().Postpone(
      plan_.table,
      is_inlined ? first_.inlined_relation->name : StrCat(first_.files.at(input).data.id), reason,
      absl::Now() + kAfterRejection);
  return reason;
}

absl::Status FoldJob::SetAside(const absl::Status& reason) {
  assert(plan_.inputs() == 1 && blames_inputs_);
  return absl::FailedPreconditionError(SetAside(0, MessageOf(reason)));
}

absl::Status FoldJob::KeepTakenInputs() {
  std::string reason;
  for (const auto& [input, why] : result_.rejected()) reason = SetAside(input, why);
  for (const int32_t input : result_.complete()) {
    catalog_.listener<MaintenanceJournal>().Postpone(
        plan_.table, JoinOf(first_.files.at(input).data.id), "", absl::Now() + kAfterRejection);
  }
  deferred_ = plan_;
  deferred_.files.clear();
  deferred_.inlined.reset();
  bool has_deletes = false;
  for (const int32_t input : result_.deferred()) {
    if (input == first_.inlined_input) {
      deferred_.inlined = plan_.inlined;
      continue;
    }
    deferred_.files.push_back(first_.files.at(input).data.id);
    has_deletes |= first_.files.at(input).deleted_rows() > 0;
  }
  if (deferred_.inputs() == 1 && !has_deletes && !plan_.erases) deferred_.files.clear();
  for (int32_t input = 0; std::cmp_less(input, plan_.inputs()); ++input) {
    if (std::ranges::count(result_.taken(), input) == 0) first_.Remove(input);
  }
  return first_.empty() && !reason.empty() ? absl::FailedPreconditionError(reason)
                                           : absl::OkStatus();
}

// `view_` is older than this commit, so clean-ups leave the files alone while the job lives.
absl::Status FoldJob::ScheduleOutputs() {
  const std::set<std::string> outputs = OutputPaths(result_, outputs_);
  std::vector<ScheduledPath> paths;
  for (const std::string& path : outputs) {
    paths.push_back(directories_.ToScheduled(path));
    if (!paths.back().is_relative) {
      return absl::FailedPreconditionError("the table's folder is outside the data path");
    }
  }
  if (paths.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(catalog_.Commit(
      {.prepare = [&](Commit& commit) { return ScheduleDiscardedFiles(&commit, paths); }}));
  // Now, because the queue may be long, and writers wait during the commit.
  VARVE_ASSIGN_OR_RETURN(scheduled_, ReadDeletionQueue(*catalog_.LatestState(), directories_));
  std::erase_if(scheduled_, [&](const QueuedFile& file) { return !outputs.contains(file.path); });
  if (scheduled_.size() != outputs.size()) return OutputsAreTaken();
  return MainOf(catalog_).listener<OrphanSearches>().WaitForEarlier(is_cancelled_);
}

absl::Status FoldJob::Upload(const proto::FoldFile& file, const std::string& path) {
  if (!file.has_file()) return absl::OkStatus();
  ++uploaded_files_;
  uploaded_bytes_ += file.bytes();
  return folder_->Upload(scratch_->PathOf(file.file()), path, Sibling());
}

absl::Status FoldJob::UploadOutputs() {
  for (const proto::FoldOutput& output : result_.outputs()) {
    VARVE_RETURN_IF_ERROR(Upload(output.data(), outputs_.DataPathOf(output)));
    VARVE_RETURN_IF_ERROR(Upload(output.deletes(), outputs_.DeletePathOf(output)));
  }
  return absl::OkStatus();
}

absl::Status FoldJob::DiscardOutputs() {
  for (const QueuedFile& file : scheduled_) VARVE_RETURN_IF_ERROR(folder_->Remove(file.path));
  RowTransaction rows(&catalog_);
  VARVE_RETURN_IF_ERROR(UnscheduleOutputs(&rows));
  return rows.Commit().status();
}

absl::Status FoldJob::UnscheduleOutputs(RowTransaction* rows) const {
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  for (const QueuedFile& file : scheduled_) {
    VARVE_ASSIGN_OR_RETURN(const auto row, rows->Read(queue, {.handle = file.handle}));
    if (!row.has_value()) return OutputsAreTaken();
    VARVE_RETURN_IF_ERROR(rows->Delete(queue, {.handle = file.handle}));
  }
  return absl::OkStatus();
}

void FoldJob::Describe(MaintenanceEvent* event) {
  event->files_written += std::exchange(uploaded_files_, 0);
  event->bytes_written += std::exchange(uploaded_bytes_, 0);
  if (!is_committed_) return;
  size_t inlined_deletes = 0;
  for (const auto& [number, file] : carried_.files) {
    if (plan_.recreates_deletes()) continue;
    event->files_removed += (plan_.only_deletes ? 0 : 1) + std::ssize(file.delete_files);
    inlined_deletes += file.inlined_deletes.size();
  }
  event->detail = plan_.cut.has_value() ? StrCat("at snapshot ", *plan_.cut)
                                        : StrCat("inlined rows: ", carried_.inlined_rows.size(),
                                                 ", inlined deletes: ", inlined_deletes);
}

}  // namespace varve
