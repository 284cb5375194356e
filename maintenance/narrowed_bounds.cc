#include "maintenance/narrowed_bounds.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <string>

#include "base/status.h"
#include "catalog/commit_turn.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"
#include "catalog/snapshot_counters.h"
#include "lake/commit_pipeline.h"
#include "lake/file_rows.h"
#include "lake/fold_snapshot.h"
#include "lake/guard/guard_mode.h"
#include "lake/statistics/statistics_owner.h"
#include "maintenance/job_holds.h"

namespace varve {
namespace {

constexpr int kNarrowingAttempts = 8;

absl::StatusOr<std::vector<StatisticsCorrection>> FindChanges(Catalog* catalog,
                                                              const NarrowingRequest& request) {
  const RowTransaction rows(catalog);
  const IsShownFunction is_shown = ShownAfter(*catalog, rows);
  std::vector<StatisticsCorrection> changes;
  for (const int64_t table : request.tables) {
    if (request.is_cancelled()) return absl::CancelledError("maintenance was canceled");
    VARVE_ASSIGN_OR_RETURN(auto of_table, FindForgettableBounds(CommitView(&rows), is_shown, table,
                                                                request.forgets_unordered));
    std::ranges::move(of_table, std::back_inserter(changes));
  }
  return changes;
}

// The pipeline widens the bounds again for the rows that have come since they were computed.
absl::Status CommitChanges(Catalog* catalog, const std::vector<StatisticsCorrection>& changes,
                           const NarrowingRequest& request) {
  const CommitTurn::Token turn = TakeTurnForJob(*catalog, request.is_cancelled);
  if (turn == nullptr) return absl::CancelledError("maintenance was canceled");
  RowTransaction rows(catalog, RowTransaction::Base::kWritten);
  for (const StatisticsCorrection& change : changes) {
    VARVE_ASSIGN_OR_RETURN(const auto name, FindCorrectedRow(rows, change));
    if (name.has_value()) VARVE_RETURN_IF_ERROR(ApplyCorrection(change, &rows));
  }
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                         ReadCounters(rows.base().state(), rows.base().last_snapshot()));
  VARVE_RETURN_IF_ERROR(InsertNextSnapshot({.next_file_id = counters.next_file_id,
                                            .author = std::string(kFoldAuthor),
                                            .message = "Narrow bounds"},
                                           &rows));
  VARVE_RETURN_IF_ERROR(RunCommitPipeline(
      *catalog,
      {.origin = CommitOrigin::kFold, .guard = GuardMode::kRefuse, .narrows_bounds = true}, &rows));
  return rows.Commit().status();
}

}  // namespace

absl::StatusOr<int64_t> NarrowBounds(Catalog* catalog, const NarrowingRequest& request) {
  assert(catalog->main() == nullptr && request.is_cancelled != nullptr);
  VARVE_ASSIGN_OR_RETURN(const auto changes, FindChanges(catalog, request));
  if (changes.empty()) return 0;
  for (int attempt = 0; attempt < kNarrowingAttempts; ++attempt) {
    const absl::Status status = CommitChanges(catalog, changes, request);
    if (absl::IsAlreadyExists(status) || absl::IsAborted(status)) continue;
    VARVE_RETURN_IF_ERROR(status);
    return std::ssize(changes);
  }
  return absl::AbortedError("other commits have come first");
}

}  // namespace varve
