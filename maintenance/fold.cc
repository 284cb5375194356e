#include "maintenance/fold.h"

#include <cassert>
#include <filesystem>
#include <memory>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_queue.h"
#include "catalog/commit_turn.h"
#include "catalog/retained.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/commit/writer_gate.h"
#include "lake/files/lake_storage.h"
#include "maintenance/earlier_deletes.h"
#include "maintenance/fold_commit.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/job_folder.h"
#include "maintenance/worker_process.h"
#include "refs/lifecycle.h"
#include "refs/open_refs.h"

namespace varve {
namespace {

constexpr absl::Duration kAfterRejection = absl::Hours(1);
constexpr int kGateAttempts = 3;
constexpr absl::Duration kBetweenGateAttempts = absl::Seconds(1);
constexpr int kCommitAttempts = 8;
// Inputs, outputs and what DuckDB spills, in sizes of the inputs.
constexpr uintmax_t kSpaceFactor = 4;

absl::Status OutputsAreTaken() {
  return absl::AbortedError("a clean-up has taken the outputs");
}

// Those of all files that the result may get.
std::set<std::string> OutputPaths(const proto::FoldResult& result, const std::string& directory) {
  std::set<std::string> paths;
  for (const proto::FoldOutput& output : result.outputs()) {
    if (output.has_data_name()) paths.insert(directory + output.folder() + output.data_name());
    paths.insert(directory + output.folder() + output.delete_name());
  }
  return paths;
}

class FoldJob {
 public:
  FoldJob(Catalog* catalog, const FoldPlan* plan, const std::function<bool()>* is_cancelled)
      : catalog_(*catalog), plan_(*plan), is_cancelled_(*is_cancelled), view_(catalog->Current()) {}

  absl::Status Run(const std::string& worker_program, MaintenanceEvent* event) {
    VARVE_ASSIGN_OR_RETURN(directories_, LoadDirectories(catalog_, view_));
    VARVE_ASSIGN_OR_RETURN(folder_, OpenLakeFolder(view_));
    // Always the same folder, so that each job removes what a crash has left.
    VARVE_ASSIGN_OR_RETURN(scratch_,
                           JobFolder::Create(MainOf(catalog_).path() + "/fold.tmp", directories_));
    proto::FoldRequest request;
    VARVE_RETURN_IF_ERROR(Prepare(request.mutable_job()));
    VARVE_ASSIGN_OR_RETURN(worker_, WorkerProcess::Start(worker_program));
    VARVE_ASSIGN_OR_RETURN(result_, worker_->Ask(request, is_cancelled_));
    event->rejected_inputs = result_.rejected_size();
    VARVE_RETURN_IF_ERROR(PostponeRejected());
    carried_ = first_;
    VARVE_RETURN_IF_ERROR(ScheduleOutputs());
    VARVE_FAILPOINT("fold/scheduled");
    absl::Status status = UploadOutputs();
    VARVE_FAILPOINT("fold/uploaded");
    if (status.ok()) {
      status =
          plan_.recreates_deletes() ? RecordEarlierDeletes(&catalog_, CommitOf(first_)) : Publish();
    }
    // After any other error the commit may have been written, so the queue has to decide.
    if (absl::IsAborted(status)) DiscardOutputs().IgnoreError();
    VARVE_RETURN_IF_ERROR(status);
    VARVE_FAILPOINT("fold/committed");
    Describe(event);
    return absl::OkStatus();
  }

 private:
  // An input in the data path, whose folder and permissions the outputs get; empty if there is
  // none.
  std::string Sibling() const {
    if (first_.files.empty()) return "";
    const TableFile& file = first_.files.begin()->second;
    const bool is_own = directories_.ToScheduled(file.data.path).is_relative;
    return is_own && file.obstacle_of_data.empty() ? file.data.path : "";
  }

  FoldCommit CommitOf(const FoldInputs& inputs) const {
    return {.directories = directories_,
            .plan = plan_,
            .inputs = inputs,
            .result = result_,
            .directory = directory_};
  }

  absl::StatusOr<std::string> Download(const std::string& path) {
    if (is_cancelled_()) return absl::CancelledError("the fold was canceled");
    absl::StatusOr<std::string> name = scratch_->Download(path);
    // The worker then rejects this input, and folds the others.
    if (absl::IsNotFound(name.status())) name = "missing.parquet";
    return name;
  }

  absl::Status CheckSpace() const {
    uintmax_t needed = 0;
    for (const auto& [number, file] : first_.files) needed += kSpaceFactor * file.data.bytes;
    std::error_code error;
    if (plan_.only_deletes || std::filesystem::space(scratch_->path(), error).available >= needed) {
      return absl::OkStatus();
    }
    return absl::ResourceExhaustedError(
        StrCat("the fold needs ", needed >> 20, " MB of free space in ", scratch_->path()));
  }

  absl::Status Prepare(proto::FoldJob* job) {
    if (!directories_.directories().contains(plan_.table)) {
      return absl::AbortedError("the table is gone");
    }
    VARVE_ASSIGN_OR_RETURN(first_, ReadFoldInputs(view_, directories_, plan_, job));
    VARVE_RETURN_IF_ERROR(CheckSpace());
    directory_ = directories_.directories().at(plan_.table);
    if (const std::string sibling = Sibling(); !sibling.empty() && !plan_.only_deletes) {
      directory_ = sibling.substr(0, sibling.rfind('/') + 1);
    }
    VARVE_ASSIGN_OR_RETURN(const NearestSnapshots oldest,
                           NearestRetained(*view_.state(), 0, absl::Now()));
    job->set_folder(scratch_->path());
    job->set_encrypts(plan_.policy.is_encrypted);
    job->set_directory(directory_);
    job->set_only_deletes(plan_.only_deletes);
    job->set_oldest_snapshot(static_cast<int64_t>(oldest.above.value_or(0)));
    if (plan_.cut.has_value()) job->set_cut(static_cast<int64_t>(*plan_.cut));
    if (!plan_.only_deletes && !plan_.cut.has_value()) {
      VARVE_ASSIGN_OR_RETURN(const auto sort_keys, ReadSortKeys(view_, plan_.table));
      job->mutable_sort_keys()->Add(sort_keys.begin(), sort_keys.end());
      VARVE_ASSIGN_OR_RETURN(
          const ColumnHistories columns,
          ReadColumnHistories(CommitView(view_.state()), CommitView::Side::kBefore, plan_.table));
      DescribeColumns(columns, view_.last_snapshot(), job->mutable_sorted_columns());
    }
    job->mutable_copy_options()->insert(plan_.policy.copy_options.begin(),
                                        plan_.policy.copy_options.end());
    for (const auto& [number, file] : first_.files) {
      if (plan_.only_deletes) continue;
      VARVE_ASSIGN_OR_RETURN(*job->mutable_inputs(number)->mutable_file(),
                             Download(file.data.path));
    }
    return AddDeletes(first_, nullptr, job->mutable_deletes());
  }

  // Those of the inputs that have any or, given `before`, that have other ones than then.
  absl::Status AddDeletes(const FoldInputs& inputs, const FoldInputs* before,
                          google::protobuf::RepeatedPtrField<proto::FoldDeletes>* all) {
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

  absl::Status PostponeRejected() {
    std::string reason;
    for (const auto& [number, why] : result_.rejected()) {
      const bool is_inlined = number == first_.inlined_input;
      reason = is_inlined ? StrCat("inlined rows: ", why) : StrCat("a data file: ", why);
      catalog_.listener<MaintenanceJournal>().Postpone(
          plan_.table,
          is_inlined ? first_.inlined_relation->name : StrCat(first_.files.at(number).data.id),
          reason, absl::Now() + kAfterRejection);
      first_.Remove(number);
    }
    return first_.empty() ? absl::FailedPreconditionError(reason) : absl::OkStatus();
  }

  // `view_` is older than this commit, so clean-ups leave the files alone while the job lives.
  absl::Status ScheduleOutputs() {
    const std::set<std::string> outputs = OutputPaths(result_, directory_);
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
    return scheduled_.size() == outputs.size() ? absl::OkStatus() : OutputsAreTaken();
  }

  absl::Status Upload(const proto::FoldOutput& output, const proto::FoldFile& file,
                      const std::string& name) {
    if (!file.has_file()) return absl::OkStatus();
    return folder_->Upload(scratch_->PathOf(file.file()), directory_ + output.folder() + name,
                           Sibling());
  }

  absl::Status UploadOutputs() {
    for (const proto::FoldOutput& output : result_.outputs()) {
      VARVE_RETURN_IF_ERROR(Upload(output, output.data(), output.data_name()));
      VARVE_RETURN_IF_ERROR(Upload(output, output.deletes(), output.delete_name()));
    }
    return absl::OkStatus();
  }

  absl::Status DiscardOutputs() {
    for (const QueuedFile& file : scheduled_) VARVE_RETURN_IF_ERROR(folder_->Remove(file.path));
    RowTransaction rows(&catalog_);
    VARVE_RETURN_IF_ERROR(UnscheduleOutputs(&rows));
    return rows.Commit().status();
  }

  absl::Status UnscheduleOutputs(RowTransaction* rows) const {
    const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
    for (const QueuedFile& file : scheduled_) {
      VARVE_ASSIGN_OR_RETURN(const auto row, rows->Read(queue, {.handle = file.handle}));
      if (!row.has_value()) return OutputsAreTaken();
      VARVE_RETURN_IF_ERROR(rows->Delete(queue, {.handle = file.handle}));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<FoldInputs> Reread(const ReadView& view) const {
    VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, LoadDirectories(catalog_, view));
    const auto directory = directories.directories().find(plan_.table);
    if (directory == directories.directories().end() ||
        directory->second != directories_.directories().at(plan_.table)) {
      return absl::AbortedError("the table has moved");
    }
    return RereadFoldInputs(view, directories, plan_, first_);
  }

  bool IsCarried(const FoldInputs& inputs) const {
    return inputs.files == carried_.files && inputs.inlined_rows == carried_.inlined_rows;
  }

  // Puts the deletes that were committed since the job began into the outputs' delete files.
  absl::Status CarryDeletes(FoldInputs inputs) {
    proto::FoldRequest request;
    auto* const deletes = request.mutable_carry()->mutable_deletes();
    VARVE_RETURN_IF_ERROR(AddDeletes(inputs, &first_, deletes));
    const auto is_ended = [](const proto::FoldDeletes& of_input) { return of_input.has_end(); };
    if (deletes->empty() || (plan_.only_deletes && std::ranges::any_of(*deletes, is_ended))) {
      return absl::AbortedError("another commit has replaced some of the rows");
    }
    absl::StatusOr<proto::FoldResult> result = worker_->Ask(request, is_cancelled_);
    if (!result.ok()) return absl::AbortedError(result.status().message());
    result_ = *std::move(result);
    for (const proto::FoldOutput& output : result_.outputs()) {
      if (output.has_end()) continue;
      VARVE_RETURN_IF_ERROR(folder_->Remove(directory_ + output.folder() + output.delete_name()));
      VARVE_RETURN_IF_ERROR(Upload(output, output.deletes(), output.delete_name()));
    }
    carried_ = std::move(inputs);
    return absl::OkStatus();
  }

  // A scheduled job does not overtake the writers that the gate lets go.
  bool MayCommit() const {
    return !plan_.is_scheduled || catalog_.listener<WriterGate>().HasTimeToCommit();
  }

  // false: it is too late, or another commit came first. Rows that this has deleted are carried
  // over.
  absl::StatusOr<bool> TryCommit() {
    CommitTurn::Token turn =
        catalog_.listener<CommitTurn>().Take(CommitTurn::kLongestTurn, is_cancelled_);
    if (turn == nullptr) return absl::AbortedError("the fold was canceled");
    RowTransaction rows(&catalog_, RowTransaction::Base::kWritten);
    VARVE_ASSIGN_OR_RETURN(FoldInputs inputs, Reread(rows.base()));
    if (!IsCarried(inputs)) {
      turn.reset();
      VARVE_RETURN_IF_ERROR(CarryDeletes(std::move(inputs)));
      return false;
    }
    if (!MayCommit()) return false;
    VARVE_RETURN_IF_ERROR(UnscheduleOutputs(&rows));
    const absl::Status status = CommitFold(catalog_, CommitOf(inputs), &rows);
    if (absl::IsAlreadyExists(status) || absl::IsAborted(status)) return false;
    VARVE_RETURN_IF_ERROR(status);
    return true;
  }

  absl::Status Publish() {
    // A DuckDB that asks for the job has a transaction open on another connection until it is done.
    const auto laggards =
        plan_.is_scheduled ? WriterGate::Laggards::kPrevail : WriterGate::Laggards::kIgnored;
    for (int attempt = 0; attempt < kGateAttempts && !is_cancelled_(); ++attempt) {
      if (attempt > 0) absl::SleepFor(kBetweenGateAttempts);
      const WriterGate::Closure closure =
          catalog_.listener<WriterGate>().Close(plan_.table, laggards);
      for (int lost = 0; closure != nullptr && MayCommit(); ++lost) {
        if (lost == kCommitAttempts) return absl::AbortedError("other commits have come first");
        VARVE_ASSIGN_OR_RETURN(const bool is_committed, TryCommit());
        if (is_committed) return absl::OkStatus();
      }
    }
    return absl::AbortedError("a writer of the table stays in a transaction");
  }

  void Describe(MaintenanceEvent* event) const {
    size_t inlined_deletes = 0;
    for (const auto& [number, file] : carried_.files) {
      if (plan_.recreates_deletes()) continue;
      event->files_removed += (plan_.only_deletes ? 0 : 1) + std::ssize(file.delete_files);
      inlined_deletes += file.inlined_deletes.size();
    }
    for (const proto::FoldOutput& output : result_.outputs()) {
      event->files_written += (output.has_data() ? 1 : 0) + (output.has_deletes() ? 1 : 0);
      event->bytes_written += output.data().bytes() + output.deletes().bytes();
    }
    event->detail = plan_.cut.has_value() ? StrCat("at snapshot ", *plan_.cut)
                                          : StrCat("inlined rows: ", carried_.inlined_rows.size(),
                                                   ", inlined deletes: ", inlined_deletes);
  }

  Catalog& catalog_;
  const FoldPlan& plan_;
  const std::function<bool()>& is_cancelled_;
  const ReadView view_;
  TableDirectories directories_;
  std::unique_ptr<DataFolder> folder_;
  std::unique_ptr<JobFolder> scratch_;
  std::unique_ptr<WorkerProcess> worker_;
  std::string directory_;  // of the outputs
  FoldInputs first_;       // as in `view_`
  FoldInputs carried_;     // with the deletes that the outputs have
  proto::FoldResult result_;
  std::vector<QueuedFile> scheduled_;  // the outputs
};

}  // namespace

absl::Status RunFold(Catalog* catalog, const FoldPlan& plan, const std::string& worker_program,
                     const std::function<bool()>& is_cancelled, MaintenanceEvent* event) {
  assert(catalog->main() == nullptr || plan.cut.has_value());
  assert(!plan.files.empty() || plan.inlined.has_value());
  return FoldJob(catalog, &plan, &is_cancelled).Run(worker_program, event);
}

}  // namespace varve
