#include "refs/merge/undo_progress.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <set>

#include "base/status.h"
#include "base/strings.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/row_difference.h"

namespace varve {
namespace {

// How far a merge is undone in one table. FailedPrecondition: the files cannot be read.
class UndoProgress {
 public:
  UndoProgress(const TableState* now, SnapshotId before, SnapshotId merged, RowMerger* merger)
      : now_(*now), before_(before), merged_(merged), merger_(merger) {}

  // Whether the table lacks rows from before the merge, both after it and now.
  absl::StatusOr<bool> AreRemovedRowsMissing() const {
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition merged,
                           ReadDefinition(At(merged_).view, now_.table));
    if (!merged.exists()) return false;
    for (const SnapshotId state : {merged_, now_.view.snapshot()}) {
      VARVE_ASSIGN_OR_RETURN(const int64_t removed, CountMissing(before_, state));
      if (removed == 0) return false;
    }
    return true;
  }

  // Whether an undo, perhaps a merged one, has taken back more of the merge than is undone now.
  // What another undo has done again does not count.
  absl::StatusOr<bool> WasFurther(const std::set<SnapshotId>& undos,
                                  const std::set<SnapshotId>& merges) const {
    std::set<SnapshotId> snapshots = undos;
    snapshots.insert(merges.begin(), merges.end());
    std::optional<int64_t> furthest;
    for (const SnapshotId snapshot : snapshots) {
      VARVE_ASSIGN_OR_RETURN(const int64_t after, Measure(snapshot));
      if (furthest.has_value() && undos.contains(snapshot)) {
        VARVE_ASSIGN_OR_RETURN(const int64_t before, Measure(snapshot - 1));
        *furthest += std::min<int64_t>(after - before, 0);
      }
      furthest = std::max(furthest.value_or(after), after);
    }
    VARVE_ASSIGN_OR_RETURN(const int64_t now, Measure(now_.view.snapshot()));
    return furthest > now;
  }

  absl::StatusOr<bool> IsComplete() const {
    VARVE_ASSIGN_OR_RETURN(const int64_t all, CountMissing(merged_, before_));
    VARVE_ASSIGN_OR_RETURN(const int64_t now, Measure(now_.view.snapshot()));
    return now == all;
  }

 private:
  TableState At(SnapshotId snapshot) const {
    return {ReadView(now_.view.state(), snapshot), now_.table};
  }

  // The rows that a state lacks of an earlier one.
  absl::StatusOr<int64_t> CountMissing(SnapshotId of, SnapshotId state) const {
    VARVE_ASSIGN_OR_RETURN(const std::optional<RowDifference::Counts> counts,
                           RowDifference(At(of), At(state), std::nullopt, merger_).Count());
    if (!counts.has_value()) return absl::FailedPreconditionError("the rows cannot be compared");
    return counts->deleted;
  }

  // Rises by one with each row of the merge that goes, and each that it had removed and is back.
  // Other rows do not change it.
  absl::StatusOr<int64_t> Measure(SnapshotId state) const {
    VARVE_ASSIGN_OR_RETURN(const int64_t of_merged, CountMissing(merged_, state));
    VARVE_ASSIGN_OR_RETURN(const int64_t of_before, CountMissing(before_, state));
    return of_merged - of_before;
  }

  const TableState& now_;
  const SnapshotId before_;
  const SnapshotId merged_;
  RowMerger* const merger_;
};

}  // namespace

absl::StatusOr<std::string> FindRepeatedDeletes(const TableState& now, const LastMerge& merge,
                                                const LaterCommits& later, RowMerger* merger) {
  assert(merge.first > 0 && merge.last <= now.view.snapshot());
  if (!later.MayHaveDeleted(now.table)) return "";
  std::set<SnapshotId> undos = later.PossibleUndos(now.table);
  std::set<SnapshotId> merges;  // main's audit log does not list the undos of a branch
  for (const SnapshotInterval other : merge.later_merges) {
    if (!later.InsertsIn(now.table, other)) continue;
    merges.insert(undos.lower_bound(other.begin), undos.lower_bound(other.end));
    merges.insert(other.end - 1);
  }
  std::erase_if(undos, [&](SnapshotId one) { return !merge.later_undos.contains(one); });
  const bool may_be_undone = merge.may_be_restored || merge.was_unmerged;
  const bool is_unknown = may_be_undone && (!later.is_complete() || merge.has_unnumbered_undos);
  if (undos.empty() && merges.empty() && !is_unknown) return "";
  const UndoProgress progress(&now, merge.first - 1, merge.last, merger);
  absl::StatusOr<bool> were_back = progress.AreRemovedRowsMissing();
  if (were_back.value_or(false) && !is_unknown) were_back = progress.WasFurther(undos, merges);
  if (!absl::IsFailedPrecondition(were_back.status())) VARVE_RETURN_IF_ERROR(were_back.status());
  if (!were_back.value_or(may_be_undone)) return "";
  return StrCat("rows that the merge removed ", is_unknown || !were_back.ok() ? "may " : "",
                "have been restored, and deleted again");
}

absl::StatusOr<bool> LacksChanges(const TableState& now, SnapshotId before, SnapshotId after,
                                  RowMerger* merger) {
  assert(before <= after && after <= now.view.snapshot());
  const absl::StatusOr<bool> is_undone = UndoProgress(&now, before, after, merger).IsComplete();
  return absl::IsFailedPrecondition(is_undone.status()) ? false : is_undone;
}

}  // namespace varve
