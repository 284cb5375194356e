#include "refs/merge/last_merge.h"

#include <algorithm>
#include <array>
#include <cassert>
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
namespace {

void AddLaterEntry(const AuditEntry& entry, const std::string& branch, LastMerge* merge) {
  if (entry.action == kMergeAction && entry.first_snapshot.has_value()) {
    merge->later_merges.push_back(
        {.begin = *entry.first_snapshot, .end = entry.last_snapshot.value_or(0) + 1});
  }
  if (entry.action == kRetractAction) merge->stays_undone = false;
  if (!IsUndoAction(entry.action)) return;
  merge->stays_undone = entry.action == kUnmergeAction && entry.object == branch;
  if (entry.action == kRestoreAuditAction) {
    merge->may_be_restored = entry.first_snapshot.value_or(kNoEnd) < merge->first;
  } else {
    merge->was_unmerged |= entry.object == branch;
  }
  if (entry.new_snapshot.has_value()) {
    merge->later_undos.insert(*entry.new_snapshot);
  } else {
    merge->has_unnumbered_undos = true;
  }
}

}  // namespace

absl::StatusOr<LastMerge> FindLastMerge(const CatalogState& main, const std::string& branch) {
  std::optional<LastMerge> merge;
  bool has_snapshots = false;
  VARVE_RETURN_IF_ERROR(ReadAudit(main, [&](const AuditEntry& entry) {
    if (entry.action == kMergeAction && entry.object == branch) {
      has_snapshots = entry.first_snapshot.has_value();
      merge = {.first = entry.first_snapshot.value_or(0), .last = entry.last_snapshot.value_or(0)};
    } else if (merge.has_value()) {
      AddLaterEntry(entry, branch, &*merge);
    }
    return absl::OkStatus();
  }));
  if (!merge.has_value()) {
    return absl::NotFoundError(StrCat("no branch '", branch, "' was merged; see 'varve audit'"));
  }
  if (has_snapshots) return *std::move(merge);
  return absl::FailedPreconditionError(StrCat(
      "the last merge of branch '", branch,
      "' had no snapshots, and options have no history; 'varve restore' undoes earlier merges"));
}

absl::StatusOr<LaterCommits> LaterCommits::Read(const ReadView& view, SnapshotId after) {
  assert(after <= view.last_snapshot());
  const CommitView lake(view.state());
  std::string first;
  AppendIntHandle(static_cast<int64_t>(after + 1), &first);
  // An expiry keeps a snapshot's list of changes while a client may need it (conflict_history.h).
  std::set<int64_t> retained;
  const auto retain = [&](const VisitedRow& row) {
    retained.insert(retained.end(), row.Key(0));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(lake.ForEachRowInRange(CommitView::Side::kBefore, kSnapshot, first, "",
                                               VersionSet::kLive, retain));
  LaterCommits commits;
  SnapshotId listed = 0;
  const auto add = [&](const VisitedRow& row) {
    if (!retained.contains(row.Key(0))) return absl::OkStatus();
    const std::string_view text = row.Text("changes_made");
    const absl::StatusOr<std::vector<Action>> actions = ParseChangesMade(text);
    if (!actions.ok()) return absl::OkStatus();
    ++listed;
    for (const Action& action : *actions) {
      if (row.Text("author") != kFoldAuthor || text != ChangesOfFold(action.id))
        commits.operations_[action.id][action.operation].insert(row.Key(0));
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(lake.ForEachRowInRange(CommitView::Side::kBefore, kSnapshotChanges, first,
                                               "", VersionSet::kLive, add));
  commits.is_complete_ = listed == view.last_snapshot() - after;
  return commits;
}

std::vector<SnapshotId> LaterCommits::Rewrites(int64_t table) const {
  using enum Operation;
  std::set<SnapshotId> both;
  for (const Operation operation : {kDelete, kInlinedDelete}) {
    for (const SnapshotId snapshot : SnapshotsOf(table, operation)) {
      if (InsertsIn(table, {.begin = snapshot, .end = snapshot + 1})) both.insert(snapshot);
    }
  }
  return {both.begin(), both.end()};
}

std::set<SnapshotId> LaterCommits::PossibleUndos(int64_t table) const {
  std::set<SnapshotId> both = SnapshotsOf(table, Operation::kDelete);
  const std::set<SnapshotId>& inlined = SnapshotsOf(table, Operation::kInlinedDelete);
  std::erase_if(both, [&](SnapshotId snapshot) { return !inlined.contains(snapshot); });
  return both;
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
