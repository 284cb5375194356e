// How a FoldJob commits beside the table's writers.

#include <algorithm>
#include <cassert>
#include <utility>

#include "absl/time/clock.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "catalog/commit_turn.h"
#include "catalog/commit_view.h"
#include "lake/commit/writer_gate.h"
#include "lake/statistics/column_history.h"
#include "maintenance/earlier_deletes.h"
#include "maintenance/fold.h"
#include "maintenance/job_holds.h"

namespace varve {
namespace {

constexpr int kGateAttempts = 3;
constexpr absl::Duration kBetweenGateAttempts = absl::Seconds(1);
constexpr int kCommitAttempts = 8;

}  // namespace

absl::StatusOr<FoldInputs> FoldJob::Reread(const ReadView& view) const {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, LoadDirectories(catalog_, view));
  const auto directory = directories.directories().find(plan_.table);
  if (directory == directories.directories().end() ||
      directory->second != directories_.directories().at(plan_.table)) {
    return absl::AbortedError("the table has moved");
  }
  VARVE_ASSIGN_OR_RETURN(
      const ColumnHistories columns,
      ReadColumnHistories(CommitView(view.state()), CommitView::Side::kBefore, plan_.table));
  if (IsLiveTable(columns_) && !IsLiveTable(columns)) {
    return absl::AbortedError("the table has been dropped");
  }
  return RereadFoldInputs(view, directories, plan_, first_);
}

bool FoldJob::IsCarried(const FoldInputs& inputs) const {
  return inputs.files == carried_.files && inputs.inlined_rows == carried_.inlined_rows;
}

// Puts the deletes that were committed since the job began into the outputs' delete files.
absl::Status FoldJob::CarryDeletes(FoldInputs inputs) {
  if (worker_ == nullptr) return absl::AbortedError("rows were deleted while the fold waited");
  proto::FoldRequest request;
  auto* const deletes = request.mutable_carry()->mutable_deletes();
  VARVE_RETURN_IF_ERROR(AddDeletes(inputs, &first_, deletes));
  const auto is_ended = [](const proto::FoldDeletes& of_input) { return of_input.has_end(); };
  if (deletes->empty() || (plan_.only_deletes && std::ranges::any_of(*deletes, is_ended))) {
    return absl::AbortedError("another commit has replaced some of the rows");
  }
  absl::StatusOr<proto::FoldResult> result = Ask(request);
  if (!result.ok()) return absl::AbortedError(result.status().message());
  result_ = *std::move(result);
  for (const proto::FoldOutput& output : result_.outputs()) {
    if (output.has_end()) continue;
    VARVE_RETURN_IF_ERROR(folder_->Remove(outputs_.DeletePathOf(output)));
    VARVE_RETURN_IF_ERROR(Upload(output.deletes(), outputs_.DeletePathOf(output)));
  }
  carried_ = std::move(inputs);
  return absl::OkStatus();
}

// A scheduled job does not overtake the writers that the gate lets go.
bool FoldJob::MayCommit() const {
  return !plan_.is_scheduled || catalog_.listener<WriterGate>().HasTimeToCommit();
}

// false: it is too late, or another commit came first. Rows that this has deleted are carried
// over.
absl::StatusOr<bool> FoldJob::TryCommit() {
  CommitTurn::Token turn = TakeTurnForJob(catalog_, is_cancelled_);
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

absl::StatusOr<bool> FoldJob::CommitBehindGate(absl::Time spares_until) {
  // A DuckDB that asks for the job has a transaction open on another connection until it is done.
  const auto laggards =
      plan_.is_scheduled ? WriterGate::Laggards::kPrevail : WriterGate::Laggards::kIgnored;
  auto& gate = catalog_.listener<WriterGate>();
  for (int attempt = 0; attempt < kGateAttempts && !is_cancelled_(); ++attempt) {
    if (attempt > 0) absl::SleepFor(kBetweenGateAttempts);
    const WriterGate::Closure closure = gate.Close(plan_.table, laggards, spares_until);
    if (closure == nullptr && worker_ == nullptr) break;  // the next round asks again
    for (int lost = 0; closure != nullptr && MayCommit(); ++lost) {
      if (lost == kCommitAttempts) return absl::AbortedError("other commits have come first");
      VARVE_ASSIGN_OR_RETURN(const bool is_committed, TryCommit());
      if (is_committed) return true;
    }
  }
  return false;
}

absl::StatusOr<bool> FoldJob::Publish(bool is_scheduled, absl::Time spares_until,
                                      const IsCancelled& is_cancelled) {
  assert(has_outputs() && !is_committed_);
  plan_.is_scheduled = is_scheduled;
  is_cancelled_ = is_cancelled;
  absl::StatusOr<bool> is_committed = true;
  if (!plan_.recreates_deletes()) {
    is_committed = CommitBehindGate(spares_until);
  } else if (absl::Status status = RecordEarlierDeletes(&catalog_, CommitOf(first_));
             !status.ok()) {
    is_committed = std::move(status);
  }
  // After any other error the commit may have been written, so the queue has to decide.
  if (absl::IsAborted(is_committed.status())) Discard();
  is_committed_ = is_committed.value_or(false);
  if (is_committed_) VARVE_FAILPOINT("fold/committed");
  return is_committed;
}

}  // namespace varve
