#include "maintenance/worker_row_merger.h"

#include <cassert>
#include <map>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/files/lake_storage.h"
#include "lake/files/orphan_searches.h"
#include "lake/files/storage_access.h"
#include "maintenance/fold_outputs.h"
#include "maintenance/job_folder.h"
#include "maintenance/merge_answers.h"
#include "maintenance/merge_inputs.h"
#include "maintenance/policy.h"
#include "maintenance/tables_in_merge.h"
#include "maintenance/worker_process.h"
#include "refs/merge/object_changes.h"

namespace varve {
namespace {

// For one file, by a server that cannot write a delete file.
constexpr int64_t kMostInlinedDeletes = 1'000;

absl::StatusOr<ColumnHistories> ColumnsOfTable(const ReadView& view, int64_t table) {
  return ReadColumnHistories(CommitView(view.state()), CommitView::Side::kBefore, table);
}

void DescribeEpochs(const RowMergeRequest& request, const ColumnHistories& columns,
                    proto::MergeJob* job) {
  if (job->is_net()) {
    DescribeColumns(columns,
                    request.goal.has_value()
                        ? request.columns_at.value_or(request.goal->view.snapshot())
                        : std::max(request.base, *request.net_at),
                    job->add_epochs()->mutable_columns());
    return;
  }
  std::set<SnapshotId> begins = {request.base};
  for (const auto& [id, column] : columns) {
    for (const ColumnHistory::Version& version : column.versions) {
      for (const SnapshotId change : {version.interval.begin, version.interval.end}) {
        if (change <= request.base || change >= request.until) continue;
        begins.insert(change < request.net_from.value_or(kNoEnd) ? change : request.step);
      }
    }
  }
  for (const SnapshotId begin : begins) {
    proto::MergeEpoch& epoch = *job->add_epochs();
    epoch.set_begin(static_cast<int64_t>(begin));
    DescribeColumns(columns, begin, epoch.mutable_columns());
  }
}

// Requires: the request has a target.
absl::Status AllowForExchangedIds(const RowMergeRequest& request, proto::MergeJob* job) {
  assert(request.shared_row_ids.empty() || request.identity == RowIdentity::kId);
  VARVE_ASSIGN_OR_RETURN(const bool on_side, WasSorted(request.side, request.table));
  VARVE_ASSIGN_OR_RETURN(const bool on_target,
                         WasSorted(request.target->view, request.target->table));
  job->set_may_exchange_ids(on_side || on_target);
  job->set_matches_by_values(job->may_exchange_ids() && request.identity != RowIdentity::kId);
  return absl::OkStatus();
}

// Turns the worker's answer into RowMergeResult.
class MergedRowsBuilder {
 public:
  MergedRowsBuilder(const proto::MergeJob* job, const MergeInputs* inputs,
                    const ColumnHistories* columns, RowMergeResult* rows)
      : job_(*job), inputs_(*inputs), columns_(*columns), rows_(*rows) {}

  void Add(const proto::MergedInput& merged) {
    const MergeInputs::Input& input = inputs_.at(merged.input());
    const bool is_target = job_.inputs(merged.input()).is_target();
    const bool is_inlined = merged.is_kept() && !input.file.has_value();
    for (const int64_t snapshot : merged.insert_snapshots()) {
      rows_.operations[snapshot].insert(is_inlined ? Operation::kInlinedInsert
                                                   : Operation::kInsert);
    }
    for (const int64_t snapshot : merged.delete_snapshots()) {
      rows_.operations[snapshot].insert(merged.positions().empty() ? Operation::kDelete
                                                                   : Operation::kInlinedDelete);
    }
    if (!merged.is_kept()) {
      AddNewFiles(merged, input.file.has_value() ? input.file->partition : FilePartition());
    } else if (is_inlined) {
      AddInlinedRows(merged, input, is_target ? &rows_.target_rows : &rows_.kept_rows);
      if (!is_target) rows_.stored_rows += merged.positions_size();
    } else if (is_target) {
      rows_.target_files[input.file->data.id] = EndsOf(merged);
    } else {
      Keep(*input.file, EndsOf(merged));
    }
  }

  void AddAppended(const TableFile& file) {
    const int64_t begin = job_.is_net() ? job_.step() : static_cast<int64_t>(file.data.begin);
    rows_.operations[begin + job_.snapshot_shift()].insert(Operation::kInsert);
    Keep(file, {});
  }

 private:
  void Keep(const TableFile& file, RowMergeResult::FileEnds ends) {
    rows_.kept_files[file.data.id] = std::move(ends);
    rows_.stored_rows += file.data.rows;
    rows_.stored_bytes += file.data.bytes;
  }

  ScheduledPath Place(const std::string& name, const proto::FoldFile& file) {
    rows_.uploads[job_.directory() + name] = file.file();
    return {.path = name, .is_relative = true};
  }

  std::optional<WrittenFile> DeletesOf(const proto::FoldOutput& output) {
    if (!output.has_deletes()) return std::nullopt;
    return DeleteFileOf(output, Place(output.delete_name(), output.deletes()));
  }

  RowMergeResult::FileEnds EndsOf(const proto::MergedInput& merged) {
    RowMergeResult::FileEnds ends;
    if (merged.has_end()) ends.end = merged.end();
    for (int i = 0; i < merged.positions_size(); ++i) {
      ends.inlined.emplace_back(merged.positions(i), merged.ends(i));
    }
    if (!merged.outputs().empty()) ends.deletes = DeletesOf(merged.outputs(0));
    return ends;
  }

  void AddNewFiles(const proto::MergedInput& merged, const FilePartition& partition) {
    for (const proto::FoldOutput& output : merged.outputs()) {
      WrittenFile data =
          DataFileOf(output, Place(output.folder() + output.data_name(), output.data()), columns_);
      data.partition = partition;
      rows_.stored_rows += data.rows;
      rows_.stored_bytes += data.bytes;
      rows_.new_files.push_back({.data = std::move(data), .deletes = DeletesOf(output)});
    }
  }

  void AddInlinedRows(const proto::MergedInput& merged, const MergeInputs::Input& input,
                      std::vector<RowMergeResult::InlinedEnd>* rows) {
    for (int i = 0; i < merged.positions_size(); ++i) {
      const InlinedVersion& row = input.rows.at(merged.positions(i));
      rows->push_back({.relation = input.relation,
                       .handle = row.handle,
                       .row_id = job_.inputs(merged.input())
                                     .rows()
                                     .inlined_rows(static_cast<int>(merged.positions(i)))
                                     .row_id(),
                       .begin = row.begin,
                       .end = merged.ends(i) == 0 ? std::nullopt : std::optional(merged.ends(i))});
    }
  }

  const proto::MergeJob& job_;
  const MergeInputs& inputs_;
  const ColumnHistories& columns_;
  RowMergeResult& rows_;
};

class WorkerRowMerger : public RowMerger {
 public:
  WorkerRowMerger(const Catalog* catalog, RowMergerOptions options)
      : catalog_(*catalog),
        options_(std::move(options)),
        write_obstacle_(options_.write_obstacle) {}
  WorkerRowMerger(const WorkerRowMerger&) = delete;
  WorkerRowMerger& operator=(const WorkerRowMerger&) = delete;

  ~WorkerRowMerger() override {
    for (const std::string& path : uploaded_) {
      if (kept_.contains(path)) continue;
      if (const absl::Status status = folder_->Remove(path); !status.ok()) {
        LogWarning(StrCat("a merge leaves the orphaned file ", path, ": ", MessageOf(status)));
      }
    }
  }

  absl::StatusOr<RowMergeResult> Merge(const RowMergeRequest& request) override {
    const int64_t on_main = request.target.has_value() ? request.target->table : request.table;
    holds_.try_emplace(on_main, &catalog_.listener<TablesInMerge>(), on_main);
    // The state that has the rows which are written.
    const TableState source = request.goal.value_or(TableState{request.side, request.table});
    VARVE_ASSIGN_OR_RETURN(const auto columns, ColumnsOfTable(source.view, source.table));
    MergeInputs inputs(&catalog_, &request,
                       [&](const std::string& path) { return Download(request.side, path); });
    proto::FoldRequest asked;
    proto::MergeJob& job = *asked.mutable_merge();
    VARVE_RETURN_IF_ERROR(inputs.AddChanged(&job));
    if (!job.inputs().empty() && !request.only_counts)
      VARVE_RETURN_IF_ERROR(FindWriteObstacle(request.side));
    VARVE_RETURN_IF_ERROR(Describe(request, source, inputs.directories(), &job));
    // Statistics must hold for the types of both.
    ColumnHistories of_both = columns;
    if (request.target.has_value()) {
      const auto& [target, table] = *request.target;
      VARVE_ASSIGN_OR_RETURN(const auto of_target, ColumnsOfTable(target, table));
      DescribeColumns(of_target, target.last_snapshot(), job.mutable_target_columns());
      for (const auto& [id, column] : of_target) {
        if (column.was_retyped() || (columns.contains(id) && !columns.at(id).was_retyped()))
          of_both[id] = column;
      }
      VARVE_RETURN_IF_ERROR(AllowForExchangedIds(request, &job));
    }
    DescribeEpochs(request, columns, &job);
    if (request.accepts_agreement) {
      assert(request.net_at.has_value());
      DescribeColumns(columns, *request.net_at, job.mutable_goal_columns());
    }
    for (const auto& [id, column] : columns) {
      if (request.first_foreign_id.has_value() &&
          column.At(request.side.last_snapshot()) != nullptr) {
        job.add_only_columns(id);
      }
    }
    if (!inputs.appended().empty()) job.set_skips_if_unchanged(false);
    VARVE_ASSIGN_OR_RETURN(proto::MergeResult result, Ask(request, EngineFor(columns), &asked));
    if (!result.unlocated().empty()) {
      VARVE_RETURN_IF_ERROR(inputs.AddRestOfTarget(result, &job));
      job.set_has_whole_target(true);
      VARVE_ASSIGN_OR_RETURN(result, Ask(request, EngineFor(columns), &asked));
    }
    if (result.conflicts() > 0) VARVE_RETURN_IF_ERROR(CheckWereCompared(job));
    RowMergeResult rows{.rows_added = result.rows_added(),
                        .rows_deleted = result.rows_deleted(),
                        .conflict = ConflictOf(result)};
    for (const TableFile& file : inputs.appended()) rows.rows_added += file.data.rows;
    if (!rows.conflict.empty() || request.only_conflicts) return rows;
    rows.has_lost_steps = result.has_lost_steps();
    MergedRowsBuilder builder(&job, &inputs, &of_both, &rows);
    for (const proto::MergedInput& merged : result.inputs()) builder.Add(merged);
    for (const TableFile& file : inputs.appended()) builder.AddAppended(file);
    for (RowMergeResult::NewFile& file : rows.new_files) {
      if (request.first_foreign_id.has_value() &&
          file.data.partition.id >= request.first_foreign_id) {
        file.data.partition = {};
      }
    }
    return rows;
  }

  absl::Status Upload(const RowMergeResult& rows) override {
    VARVE_RETURN_IF_ERROR(AnnounceUploads(rows));
    for (const auto& [path, file] : rows.uploads) {
      if (uploaded_.contains(path)) continue;
      const absl::Status status = folder_->Upload(scratch_->PathOf(file), path, /*model=*/"");
      if (absl::IsPermissionDenied(status)) {
        write_obstacle_ = MessageOf(status);
        return absl::AbortedError(write_obstacle_);
      }
      VARVE_RETURN_IF_ERROR(status);
      uploaded_.insert(path);
    }
    return absl::OkStatus();
  }

  void Keep(const RowMergeResult& rows) override {
    for (const auto& [path, file] : rows.uploads) kept_.insert(path);
  }

  void AllowReading(bool may_read) override { may_read_ = may_read; }

 private:
  static absl::Status MayNotRead() { return absl::AbortedError("the rows have not been compared"); }

  absl::Status AnnounceUploads(const RowMergeResult& rows) {
    std::vector<std::string> paths;
    for (const auto& [path, file] : rows.uploads) {
      if (!uploaded_.contains(path)) paths.push_back(path);
    }
    if (paths.empty()) return absl::OkStatus();
    auto& searches = MainOf(catalog_).listener<OrphanSearches>();
    announcements_.push_back(searches.Announce(std::move(paths)));
    return searches.WaitForEarlier(options_.is_cancelled);
  }

  // The rows of a file that is not read can be found only in the same file.
  static absl::Status CheckWereCompared(const proto::MergeJob& job) {
    std::set<std::string_view> of_target;
    for (const proto::MergeInput& input : job.inputs()) {
      if (input.is_target()) of_target.insert(input.rows().path());
    }
    for (const proto::MergeInput& input : job.inputs()) {
      const proto::FoldInput& file = input.rows();
      if (file.has_file() || file.begin() > job.base() || of_target.contains(file.path())) continue;
      return absl::FailedPreconditionError(StrCat(
          "the added file ", file.path(),
          " cannot be compared: its path gives no certain value of a column, or the setting ",
          kReadablePathsSetting, " does not list its folder"));
    }
    return absl::OkStatus();
  }

  std::string ConflictOf(const proto::MergeResult& result) const {
    if (result.conflicts() == 1) {
      return StrCat("both sides have changed the row with rowid ", result.conflicting_row_id());
    }
    if (result.conflicts() > 1) {
      return StrCat("both sides have changed the same ", result.conflicts(),
                    " rows, the first with rowid ", result.conflicting_row_id());
    }
    if (result.is_ambiguous()) {
      return "both sides have changed rows, which cannot be told apart, because main "
             "has them under other ids";
    }
    if (!result.needs_files() || write_obstacle_.empty()) return "";
    return StrCat("its changes must be written to new files, but ", write_obstacle_);
  }

  absl::Status Describe(const RowMergeRequest& request, const TableState& source,
                        const TableDirectories& directories, proto::MergeJob* job) const {
    VARVE_ASSIGN_OR_RETURN(const auto naming, LastNaming(source.view, source.table));
    if (!naming.has_value() || !directories.directories().contains(source.table)) {
      return absl::FailedPreconditionError("the table has expired");
    }
    VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(request.side));
    VARVE_ASSIGN_OR_RETURN(const auto policy, options.PolicyOf(request.table, naming->schema));
    job->set_directory(directories.directories().at(source.table));
    job->set_is_net(request.net_at.has_value() || request.goal.has_value());
    job->set_base(job->is_net() ? kLatestInJob : static_cast<int64_t>(request.base));
    job->set_snapshot_shift(request.snapshot_shift);
    if (job->is_net()) {
      job->set_step(kLatestInJob + 1);
      job->set_snapshot_shift(static_cast<int64_t>(request.step) + request.snapshot_shift -
                              job->step());
    }
    if (request.net_from.has_value()) {
      assert(!job->is_net() && !request.may_keep_files && request.keepable_inlined.empty());
      job->set_net_from(static_cast<int64_t>(*request.net_from));
      job->set_step(static_cast<int64_t>(request.step));
    }
    if (request.until != kNoEnd) job->set_until(static_cast<int64_t>(request.until));
    job->set_first_row_id(request.first_row_id);
    job->set_row_id_shift(request.row_id_shift);
    for (const RowIdRange& range : request.shared_row_ids) {
      proto::MergeJob::RowIds& ids = *job->add_shared_row_ids();
      ids.set_begin(range.begin);
      ids.set_end(range.end);
      ids.set_shift(range.shift);
    }
    if (request.known_until.has_value())
      job->set_known_until(static_cast<int64_t>(*request.known_until));
    job->set_have_both_restored(request.have_both_restored);
    job->set_accepts_agreement(request.accepts_agreement);
    job->set_replaces_files(request.replaces_files);
    job->set_counts_by_values(request.only_counts && request.goal.has_value() &&
                              !request.counts_by_ids);
    job->set_only_counts(request.only_counts);
    job->set_only_conflicts(request.only_conflicts);
    job->set_skips_if_unchanged(request.skips_if_unchanged);
    job->set_has_whole_target(!request.target.has_value() || request.goal.has_value());
    job->set_may_write(write_obstacle_.empty());
    job->set_encrypts(policy.is_encrypted);
    job->set_most_inlined_deletes(job->may_write() || policy.inlining_limit == 0
                                      ? policy.inlining_limit
                                      : std::max(policy.inlining_limit, kMostInlinedDeletes));
    job->mutable_copy_options()->insert(policy.copy_options.begin(), policy.copy_options.end());
    job->mutable_unbounded_columns()->Add(policy.unbounded_columns.begin(),
                                          policy.unbounded_columns.end());
    return absl::OkStatus();
  }

  absl::Status OpenScratch(const ReadView& view) {
    if (scratch_ != nullptr) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(TableDirectories lake, LoadDirectories(catalog_, view));
    VARVE_ASSIGN_OR_RETURN(scratch_, JobFolder::CreateInScratch(catalog_.path(), std::move(lake)));
    return absl::OkStatus();
  }

  absl::Status OpenFolder(const ReadView& view) {
    if (folder_ != nullptr) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(folder_, OpenFolderForRows(catalog_, view));
    return absl::OkStatus();
  }

  absl::Status FindWriteObstacle(const ReadView& view) {
    if (!write_obstacle_.empty() || folder_ != nullptr) return absl::OkStatus();
    if (!may_read_) return MayNotRead();
    absl::Status status = OpenFolder(view);
    if (absl::IsUnavailable(status)) return status;
    if (!status.ok()) write_obstacle_ = MessageOf(status);
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> Download(const ReadView& view, const std::string& path) {
    if (options_.is_cancelled()) return absl::CancelledError("the merge was canceled");
    if (!may_read_ && !downloaded_.contains(path)) return MayNotRead();
    downloaded_.insert(path);
    VARVE_RETURN_IF_ERROR(OpenScratch(view));
    absl::StatusOr<std::string> name = scratch_->Download(path);
    if (!absl::IsNotFound(name.status())) return name;
    VARVE_RETURN_IF_ERROR(OpenFolder(view));  // says why, if the server sees none of the files
    return absl::FailedPreconditionError(StrCat("the file ", path, " is not in storage"));
  }

  absl::StatusOr<proto::FoldResult> AskWorker(const proto::FoldRequest& request) {
    if (worker_ == nullptr) {
      VARVE_ASSIGN_OR_RETURN(worker_, WorkerProcess::Start(options_.worker_program, engine_));
    }
    return worker_->Ask(request, options_.is_cancelled);
  }

  absl::StatusOr<proto::MergeResult> Ask(const RowMergeRequest& request, WorkerEngine engine,
                                         proto::FoldRequest* asked) {
    proto::MergeJob& job = *asked->mutable_merge();
    if (job.inputs().empty()) return proto::MergeResult();
    VARVE_RETURN_IF_ERROR(OpenScratch(request.side));
    job.set_folder(scratch_->path());
    VARVE_ASSIGN_OR_RETURN(
        std::optional<proto::MergeResult> known,
        answers_.Find(job, [&](const proto::FoldRequest& more) { return AskWorker(more); }));
    if (known.has_value()) return *std::move(known);
    if (!may_read_) return MayNotRead();
    if (std::exchange(engine_, engine) != engine) worker_.reset();
    const absl::StatusOr<proto::FoldResult> answer = AskWorker(*asked);
    if (!absl::IsFailedPrecondition(answer.status())) VARVE_RETURN_IF_ERROR(answer.status());
    using Result = absl::StatusOr<proto::MergeResult>;
    Result result = answer.ok() ? Result(answer->merge()) : Result(answer.status());
    const SnapshotId first =
        request.target.has_value() ? request.target->view.last_snapshot() + 1 : 0;
    answers_.Add(job, static_cast<int64_t>(first), result);
    return result;
  }

  const Catalog& catalog_;
  const RowMergerOptions options_;
  std::string write_obstacle_;
  bool may_read_ = true;
  std::unique_ptr<JobFolder> scratch_;
  std::unique_ptr<DataFolder> folder_;
  WorkerEngine engine_ = WorkerEngine::kDuckDb2;
  std::unique_ptr<WorkerProcess> worker_;
  MergeAnswers answers_;
  std::map<int64_t, TablesInMerge::Hold> holds_;
  std::set<std::string> downloaded_;
  std::set<std::string> uploaded_;
  std::set<std::string> kept_;
  std::vector<OrphanSearches::Token> announcements_;
};

}  // namespace

std::unique_ptr<RowMerger> MakeWorkerRowMerger(const Catalog& main, RowMergerOptions options) {
  assert(!options.worker_program.empty() && main.main() == nullptr);
  return std::make_unique<WorkerRowMerger>(&main, std::move(options));
}

}  // namespace varve
