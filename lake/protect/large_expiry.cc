#include "lake/protect/large_expiry.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/relation_edits.h"
#include "catalog/row_changes.h"
#include "catalog/upkeep/deferred_work.h"
#include "mvcc/retention.h"
#include "tiers/large_change.h"

namespace varve {
namespace {

bool OnlyDeletesSnapshots(const RowTransaction& rows) {
  return rows.relation_edits().empty() &&
         std::ranges::all_of(rows.row_changes().relations(), [](const auto& entry) {
           const auto& [id, changes] = entry;
           return changes.empty() ||
                  ((id == kSnapshot || id == kSnapshotChanges) && changes.added.empty() &&
                   changes.emptied == RowChanges::kNever);
         });
}

}  // namespace

absl::Status LargeExpiry::NoteScan(const RelationSchema& relation, const ScanOptions& options) {
  if (relation.id != kTable && relation.id != kDataFile && relation.id != kDeleteFile) {
    return absl::OkStatus();
  }
  const RowChanges::OfRelation* const snapshots = rows_.row_changes().Find(kSnapshot);
  const bool expires = snapshots != nullptr && !snapshots->removed.empty();
  const MutexLock lock(&mutex_);
  if (is_decided_ || (!expires && relation.id == kTable)) return absl::OkStatus();
  is_decided_ = true;
  // DuckLake asks for the tables first. A script that goes another way must find its rows.
  if (relation.id != kTable || options.with_handles || !OnlyDeletesSnapshots(rows_)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(is_taken_over_, IsLarge());
  if (is_taken_over_) rows_.HideExpiredRows();
  return absl::OkStatus();
}

absl::StatusOr<bool> LargeExpiry::IsLarge() const {
  const std::shared_ptr<const CatalogState>& base = rows_.base().state();
  if (base->ref != nullptr || base->draft_reach.has_value()) return false;
  // It would race with the excision for the rest of an earlier one, or with a drop.
  VARVE_ASSIGN_OR_RETURN(const bool follows_another, IsPending(DeferredWork::kExpiry, *base));
  const size_t least = RowsOfLargeChange();
  if (follows_another || !HasSettledRows(*base) || least == 0) return true;
  VARVE_ASSIGN_OR_RETURN(const auto retained, rows_.RetainedAfterCommit());
  size_t files = 0;
  return CommitView(base).AnyRow(
      CommitView::Side::kBefore, kDataFile, {}, VersionSet::kEnded, [&](const VisitedRow& file) {
        return retained->IsReclaimable(file.begin(), file.end()) && ++files == least;
      });
}

absl::StatusOr<std::set<std::string, std::less<>>> LargeExpiry::FindExpiredTables() const {
  assert(is_taken_over_);
  VARVE_ASSIGN_OR_RETURN(const auto retained, rows_.RetainedAfterCommit());
  std::set<int64_t> shown;
  std::multimap<int64_t, std::string> others;
  const auto sort = [&](const VisitedRow& table) {
    if (retained->IsReclaimable(table.begin(), table.end())) {
      others.emplace(table.Key(0), table.version().handle);
    } else {
      shown.insert(table.Key(0));
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(
      CommitView(rows_.base().state())
          .ForEachRow(CommitView::Side::kBefore, kTable, {}, VersionSet::kBoth, sort));
  std::set<std::string, std::less<>> expired;
  for (const auto& [table, handle] : others) {
    if (!shown.contains(table)) expired.insert(handle);
  }
  return expired;
}

}  // namespace varve
