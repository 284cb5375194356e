#include "lake/commit/statistics_steps.h"

#include <algorithm>
#include <cassert>
#include <set>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/row_changes.h"
#include "lake/client/client_kind.h"
#include "lake/guard/invariants.h"
#include "lake/statistics/client_caches.h"
#include "lake/statistics/statistics_owner.h"
#include "lake/step_switch.h"

namespace varve {
namespace {

// The name by which a test switches off one of the owner's four statements.
std::string_view StatementOf(const StatisticsCorrection& correction) {
  using Kind = StatisticsFault::Kind;
  if (correction.relation == kFileColumnStats) return "widened-types";
  if (correction.relation == kTableColumnStats) return "cover-bounds";
  const Kind kind = correction.faults.front().kind;
  return kind == Kind::kNextRowId || kind == Kind::kMissing ? "next-row-id" : "inexact-count";
}

// A lake that is copied relation by relation has files before it has their statistics. Bounds that
// were made unknown then would stay so.
bool IsPartOfCopy(const CommitView& commit) {
  if (ChangesBuiltinRelations(commit) || IsPieceOfSnapshot(commit)) return true;
  return !commit.adds_snapshot() &&
         std::ranges::all_of(commit.transaction().row_changes().relations(),
                             [](const auto& entry) { return entry.second.removed.empty(); });
}

StatisticsAuthor AuthorOf(const PendingCommit& pending) {
  const CommitOrigin origin = pending.origin;
  if (pending.narrows_bounds) return StatisticsAuthor::kExpiry;
  if (origin == CommitOrigin::kClient) return StatisticsAuthor::kClient;
  if (origin == CommitOrigin::kLibrary) return StatisticsAuthor::kLibrary;
  if (origin == CommitOrigin::kFold) return StatisticsAuthor::kFold;
  return origin == CommitOrigin::kMerge ? StatisticsAuthor::kBranch : StatisticsAuthor::kUndo;
}

absl::Status HealStatistics(const CommitView& lake, const IsShownFunction& is_shown,
                            const PendingCommit& pending) {
  std::set<int64_t> tables;
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(CommitView::Side::kAfter, kTable, {}, VersionSet::kBoth,
                                        [&](const VisitedRow& table) {
                                          tables.insert(table.Key(0));
                                          return absl::OkStatus();
                                        }));
  VARVE_ASSIGN_OR_RETURN(const StatisticsScope scope, ReadStatisticsScope(lake, is_shown));
  for (const int64_t table : tables) {
    VARVE_ASSIGN_OR_RETURN(const auto corrections, AssessStatistics(lake, scope, table));
    for (const StatisticsCorrection& correction : corrections) {
      VARVE_RETURN_IF_ERROR(pending.repair_statistics(correction));
    }
  }
  return absl::OkStatus();
}

// Of the tables or columns whose last version the commit erases.
absl::Status EraseOrphanedStatistics(RelationId of, RowTransaction* rows) {
  assert(of == kTable || of == kColumn);
  const CommitView commit(rows);
  const RelationRef statistics =
      rows->directory()->FindById(of == kTable ? kTableStats : kTableColumnStats);
  std::set<std::string> orphans;
  const auto add_if_gone = [&](CommitView::KeyPrefix key) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const bool stays,
                           commit.AnyRow(CommitView::Side::kAfter, of, key, VersionSet::kBoth,
                                         [](const VisitedRow&) { return true; }));
    if (stays) return absl::OkStatus();
    return commit.ForEachRow(CommitView::Side::kAfter, statistics->id, key, VersionSet::kLive,
                             [&](const VisitedRow& row) {
                               orphans.emplace(row.version().handle);
                               return absl::OkStatus();
                             });
  };
  VARVE_RETURN_IF_ERROR(commit.ForEachRemovedKey(of, [&](const VisitedRow& row) {
    return of == kTable ? add_if_gone({row.Key(0)}) : add_if_gone({row.Key(0), row.Key(1)});
  }));
  for (const std::string& handle : orphans) {
    VARVE_RETURN_IF_ERROR(rows->Delete(statistics, {.handle = handle}));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CorrectStatistics(const Catalog& catalog, const PendingCommit& pending,
                               RowTransaction* rows) {
  assert((pending.origin == CommitOrigin::kHeal) == (pending.repair_statistics != nullptr));
  const CommitView commit(rows);
  const IsShownFunction is_shown = ShownAfter(catalog, *rows);
  if (pending.origin == CommitOrigin::kHeal) return HealStatistics(commit, is_shown, pending);
  if (pending.origin == CommitOrigin::kClient && IsPartOfCopy(commit)) return absl::OkStatus();
  if (pending.origin == CommitOrigin::kRetract) {
    VARVE_RETURN_IF_ERROR(EraseOrphanedStatistics(kTable, rows));
    VARVE_RETURN_IF_ERROR(EraseOrphanedStatistics(kColumn, rows));
  }

  VARVE_ASSIGN_OR_RETURN(const auto corrections,
                         KeepStatisticsTrue(catalog, commit, is_shown, AuthorOf(pending),
                                            pending.client == ClientKind::kDuckDb15));
  for (const StatisticsCorrection& correction : corrections) {
    if (IsSwitchedOff(StatementOf(correction))) continue;
    VARVE_RETURN_IF_ERROR(ApplyCorrection(correction, rows));
    if (!commit.adds_snapshot() && pending.warn) {
      pending.warn(StrCat("the server has corrected ",
                          BuiltinRelationById(correction.relation)->name, ": ",
                          correction.faults.front().message));
    }
  }
  return absl::OkStatus();
}

// An edit by hand changes no snapshot, so its author attaches again, as with PostgreSQL.
absl::Status AnnounceStatistics(const Catalog& catalog, const PendingCommit& pending,
                                RowTransaction* rows) {
  const CommitView commit(rows);
  if (pending.origin == CommitOrigin::kClient &&
      (!commit.adds_snapshot() || IsPartOfCopy(commit))) {
    return absl::OkStatus();
  }
  return InvalidateStatisticsCaches(catalog, rows);
}

}  // namespace varve
