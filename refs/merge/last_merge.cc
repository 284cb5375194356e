#include "refs/merge/last_merge.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/audit_actions.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "lake/fold_snapshot.h"

namespace varve {

absl::StatusOr<LastMerge> FindLastMerge(const CatalogState& main, const std::string& branch) {
  std::optional<AuditEntry> last;
  bool stays_undone = false;
  bool was_unmerged = false;
  std::vector<SnapshotInterval> later_merges;
  SnapshotId restored_to = kNoEnd;
  VARVE_RETURN_IF_ERROR(ReadAudit(main, [&](const AuditEntry& entry) {
    const bool is_its_merge = entry.action == kMergeAction && entry.object == branch;
    if (is_its_merge) {
      last = entry;
      restored_to = kNoEnd;
      was_unmerged = false;
      later_merges.clear();
    } else if (entry.action == kMergeAction && entry.first_snapshot.has_value()) {
      later_merges.push_back(
          {.begin = *entry.first_snapshot, .end = entry.last_snapshot.value_or(0) + 1});
    }
    was_unmerged |= entry.object == branch &&
                    (entry.action == kUnmergeAction || entry.action == kUnmergeRowsAction);
    if (entry.action == kRestoreAuditAction) restored_to = entry.first_snapshot.value_or(kNoEnd);
    if (entry.action == kUnmergeAction) {
      stays_undone = entry.object == branch;
    } else if (is_its_merge || entry.action == kRestoreAuditAction ||
               entry.action == kRetractAction || entry.action == kUnmergeRowsAction) {
      stays_undone = false;
    }
    return absl::OkStatus();
  }));
  if (!last.has_value()) {
    return absl::NotFoundError(StrCat("no branch '", branch, "' was merged; see 'varve audit'"));
  }
  if (last->first_snapshot.has_value()) {
    return LastMerge{.first = *last->first_snapshot,
                     .last = last->last_snapshot.value_or(0),
                     .stays_undone = stays_undone,
                     .may_be_restored = restored_to < *last->first_snapshot,
                     .was_unmerged = was_unmerged,
                     .later_merges = std::move(later_merges)};
  }
  return absl::FailedPreconditionError(StrCat(
      "the last merge of branch '", branch,
      "' had no snapshots, and options have no history; 'varve restore' undoes earlier merges"));
}

absl::StatusOr<LaterCommits> LaterCommits::Read(const ReadView& view, SnapshotId after) {
  assert(after <= view.last_snapshot());
  LaterCommits commits;
  SnapshotId listed = 0;
  const auto add = [&](const VisitedRow& row) {
    const std::string_view text = row.Text("changes_made");
    const absl::StatusOr<std::vector<Action>> actions = ParseChangesMade(text);
    if (!actions.ok()) return absl::OkStatus();
    ++listed;
    if (!row.Text("commit_message").empty()) commits.with_message_.insert(row.Key(0));
    for (const Action& action : *actions) {
      if (row.Text("author") != kFoldAuthor || text != ChangesOfFold(action.id))
        commits.operations_[action.id][action.operation].insert(row.Key(0));
    }
    return absl::OkStatus();
  };
  std::string first;
  AppendIntHandle(static_cast<int64_t>(after + 1), &first);
  VARVE_RETURN_IF_ERROR(CommitView(view.state())
                            .ForEachRowInRange(CommitView::Side::kBefore, kSnapshotChanges, first,
                                               "", VersionSet::kLive, add));
  commits.is_complete_ = listed == view.last_snapshot() - after;
  return commits;
}

std::vector<SnapshotId> LaterCommits::Rewrites(int64_t table) const {
  using enum Operation;
  const auto found = operations_.find(table);
  if (found == operations_.end()) return {};
  std::set<SnapshotId> inserts;
  std::set<SnapshotId> deletes;
  for (const auto& [operation, snapshots] : found->second) {
    if (operation == kInsert || operation == kInlinedInsert)
      inserts.insert(snapshots.begin(), snapshots.end());
    if (operation == kDelete || operation == kInlinedDelete)
      deletes.insert(snapshots.begin(), snapshots.end());
  }
  std::vector<SnapshotId> both;
  std::set_intersection(inserts.begin(), inserts.end(), deletes.begin(), deletes.end(),
                        std::back_inserter(both));
  return both;
}

std::set<SnapshotId> LaterCommits::Undos(int64_t table) const {
  std::set<SnapshotId> undos = SnapshotsOf(table, Operation::kDelete);
  std::erase_if(undos, [&](SnapshotId snapshot) {
    return !with_message_.contains(snapshot) ||
           !SnapshotsOf(table, Operation::kInlinedDelete).contains(snapshot);
  });
  return undos;
}

bool LaterCommits::InsertsIn(int64_t table, SnapshotInterval snapshots) const {
  return std::ranges::any_of(
      std::array{Operation::kInsert, Operation::kInlinedInsert}, [&](Operation operation) {
        const std::set<SnapshotId>& inserts = SnapshotsOf(table, operation);
        return inserts.lower_bound(snapshots.begin) != inserts.lower_bound(snapshots.end);
      });
}

const std::set<SnapshotId>& LaterCommits::SnapshotsOf(int64_t table, Operation operation) const {
  static const std::set<SnapshotId> none;
  const auto found = operations_.find(table);
  return found != operations_.end() && found->second.contains(operation)
             ? found->second.at(operation)
             : none;
}

bool LaterCommits::MayHaveDone(int64_t table, Operation operation) const {
  return !is_complete_ || !SnapshotsOf(table, operation).empty();
}

}  // namespace varve
