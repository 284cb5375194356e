// One job of a FoldPlan: download, worker, upload, commit (docs/maintenance.md, "The fold").
//
// The outputs are scheduled for deletion before they are written, and unscheduled by the commit. So
// a crash at any point leaves no file that the catalog does not know.
//
// Thread-safety: one thread at a time. Ownership: borrows the catalog, and holds its files.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/deletion_queue.h"
#include "maintenance/fold_commit.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/fold_plan.h"
#include "maintenance/job_folder.h"
#include "maintenance/journal.h"
#include "maintenance/worker_limits.h"
#include "maintenance/worker_process.h"

namespace varve {

class FoldJob {
 public:
  using IsCancelled = std::function<bool()>;

  // Requires: the plan has inputs, which no other job has; on a branch, it is a cut.
  FoldJob(Catalog* catalog, FoldPlan plan);

  // Writes and uploads the outputs, and sets aside the inputs that the worker rejects.
  // Errors: Aborted (an input has changed), Cancelled, and those of files and worker.
  absl::Status Write(const std::string& worker_program, const IsCancelled& is_cancelled);
  // After it has succeeded: whether there is anything to commit.
  bool has_outputs() const { return !first_.empty(); }
  // After it has failed: whether a job with fewer of the inputs might succeed.
  bool blames_inputs() const { return blames_inputs_; }
  bool has_rejected_inputs() const { return !result_.rejected().empty(); }
  // Sets aside the job's only input for this reason, which it returns with the input's name.
  absl::Status SetAside(const absl::Status& reason);
  int64_t input_bytes() const;
  // For the inputs that the worker has left to another job; it may have none.
  const FoldPlan& deferred() const { return deferred_; }
  const FoldPlan& plan() const { return plan_; }

  // Commits the outputs. false: a writer stays in its transaction; call it again, or Discard.
  // `spares_until`: transactions that begin later are waited for only if their sessions have
  // written the table. Errors: Aborted (a writer has replaced an input), and those of the commit.
  absl::StatusOr<bool> Publish(bool is_scheduled, absl::Time spares_until,
                               const IsCancelled& is_cancelled);
  // Ends the worker and frees the scratch space. Later deletes then abort the job.
  void Suspend();
  void Discard();

  // Adds what it has written since the last call and, after the commit, what it has replaced.
  void Describe(MaintenanceEvent* event);

 private:
  using Deletes = google::protobuf::RepeatedPtrField<proto::FoldDeletes>;

  std::string Sibling() const;
  FoldCommit CommitOf(const FoldInputs& inputs) const;
  absl::StatusOr<std::string> Download(const std::string& path);
  absl::Status CheckSpace();
  absl::Status DescribeTable(proto::FoldJob* job) const;
  absl::StatusOr<bool> LacksPartitionColumn(const proto::FoldJob& job) const;
  absl::Status Prepare(proto::FoldJob* job);
  absl::Status AddDeletes(const FoldInputs& inputs, const FoldInputs* before, Deletes* all);
  absl::StatusOr<proto::FoldResult> Ask(const proto::FoldRequest& request);
  std::string SetAside(int32_t input, std::string_view why);
  absl::Status KeepTakenInputs();
  absl::Status ScheduleOutputs();
  absl::Status Upload(const proto::FoldFile& file, const std::string& path);
  absl::Status UploadOutputs();
  absl::Status DiscardOutputs();
  absl::Status UnscheduleOutputs(RowTransaction* rows) const;
  absl::StatusOr<FoldInputs> Reread(const ReadView& view) const;
  bool IsCarried(const FoldInputs& inputs) const;
  absl::Status CarryDeletes(FoldInputs inputs);
  bool MayCommit() const;
  absl::StatusOr<bool> TryCommit();
  absl::StatusOr<bool> CommitBehindGate(absl::Time spares_until);

  Catalog& catalog_;
  FoldPlan plan_;
  const ReadView view_;
  IsCancelled is_cancelled_;  // of the call under way
  TableDirectories directories_;
  ColumnHistories columns_;
  std::unique_ptr<DataFolder> folder_;
  FoldSlot slot_;
  std::unique_ptr<JobFolder> scratch_;
  std::unique_ptr<WorkerProcess> worker_;
  OutputDirectories outputs_;
  FoldInputs first_;    // as in `view_`
  FoldInputs carried_;  // with the deletes that the outputs have
  proto::FoldResult result_;
  FoldPlan deferred_;
  std::vector<QueuedFile> scheduled_;  // the outputs
  bool blames_inputs_ = false;
  bool is_committed_ = false;
  int64_t uploaded_files_ = 0;  // since Describe
  int64_t uploaded_bytes_ = 0;
};

}  // namespace varve
