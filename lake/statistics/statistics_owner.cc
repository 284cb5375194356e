#include "lake/statistics/statistics_owner.h"

#include <cassert>
#include <memory>
#include <utility>

#include "base/key_codec.h"
#include "base/status.h"
#include "catalog/retained_cache.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/statistics/table_corrector.h"
#include "relations/handle.h"

namespace varve {
namespace {

absl::StatusOr<std::optional<Row>> ReadTableCounts(const CommitView& commit, CommitView::Side side,
                                                   int64_t table) {
  std::optional<Row> counts;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachRow(side, kTableStats, {table}, VersionSet::kLive, [&](const VisitedRow& row) {
        counts.emplace(row.values());
        return absl::OkStatus();
      }));
  return counts;
}

}  // namespace

std::vector<size_t> StatisticsCorrection::ChangedColumns() const {
  assert(before.has_value() && after.has_value() && before->size() == after->size());
  std::vector<size_t> changed;
  for (size_t i = 0; i < after->size(); ++i) {
    if ((*after)[i] != (*before)[i]) changed.push_back(i);
  }
  return changed;
}

absl::StatusOr<std::vector<StatisticsCorrection>> AssessStatistics(const CommitView& lake,
                                                                   const StatisticsScope& scope,
                                                                   int64_t table) {
  std::vector<StatisticsCorrection> corrections;
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories columns,
                         ReadColumnHistories(lake, CommitView::Side::kAfter, table));
  if (columns.empty()) return corrections;
  VARVE_RETURN_IF_ERROR(TableCorrector(&lake, &scope, table, &columns, &corrections).FromScratch());
  return corrections;
}

absl::StatusOr<std::vector<StatisticsCorrection>> FindForgettableBounds(
    const CommitView& lake, const IsShownFunction& is_shown, int64_t table,
    bool forgets_unordered) {
  std::vector<StatisticsCorrection> corrections;
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories columns,
                         ReadColumnHistories(lake, CommitView::Side::kAfter, table));
  if (columns.empty()) return corrections;
  VARVE_ASSIGN_OR_RETURN(const StatisticsScope scope, ReadStatisticsScope(lake, is_shown));
  VARVE_RETURN_IF_ERROR(
      TableCorrector(&lake, &scope, table, &columns, &corrections).Narrow(forgets_unordered));
  return corrections;
}

absl::StatusOr<std::vector<StatisticsCorrection>> KeepStatisticsTrue(
    const Catalog& catalog, const CommitView& commit, const IsShownFunction& is_shown,
    StatisticsAuthor author, bool is_duckdb15) {
  assert(!is_duckdb15 || author == StatisticsAuthor::kClient);
  std::vector<StatisticsCorrection> corrections;
  VARVE_ASSIGN_OR_RETURN(StatisticsScope scope, ReadStatisticsScope(commit, is_shown));
  scope.duckdb15_wrote &= is_duckdb15;
  VARVE_ASSIGN_OR_RETURN(const auto changes,
                         ReadTableChanges(commit, &scope, &catalog.listener<ColumnHistoryCache>()));
  for (const auto& [table, change] : changes) {
    VARVE_RETURN_IF_ERROR(TableCorrector(&commit, &scope, table, &change.columns, &corrections)
                              .After(change, author));
  }
  return corrections;
}

absl::StatusOr<std::optional<std::string>> FindCorrectedRow(
    const RowTransaction& rows, const StatisticsCorrection& correction) {
  assert(correction.before.has_value());
  std::string key;
  VARVE_RETURN_IF_ERROR(AppendHandleOfRow(*rows.directory()->FindById(correction.relation),
                                          correction.before->values(), &key));
  std::optional<std::string> name;
  VARVE_RETURN_IF_ERROR(CommitView(&rows).ForEachRowInRange(
      CommitView::Side::kAfter, correction.relation, key, PrefixSuccessor(key), VersionSet::kLive,
      [&](const VisitedRow& row) {
        name = row.version().handle;
        return absl::OkStatus();
      }));
  return name;
}

absl::Status ApplyCorrection(const StatisticsCorrection& correction, RowTransaction* rows) {
  const RelationRef relation = rows->directory()->FindById(correction.relation);
  if (!correction.before.has_value()) return rows->Insert(relation, correction.after->values());
  VARVE_ASSIGN_OR_RETURN(const auto name, FindCorrectedRow(*rows, correction));
  assert(name.has_value());
  if (!correction.after.has_value()) return rows->Delete(relation, {.handle = *name});
  VARVE_ASSIGN_OR_RETURN(std::optional<Row> row, rows->Read(relation, {.handle = *name}));
  assert(row.has_value());
  for (const size_t column : correction.ChangedColumns())
    row->Set(column, (*correction.after)[column]);
  return rows->Update(relation, {.handle = *name}, row->values());
}

absl::StatusOr<std::optional<int64_t>> ReadNextRowId(const CommitView& commit,
                                                     CommitView::Side side, int64_t table) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> counts, ReadTableCounts(commit, side, table));
  if (!counts.has_value() || (*counts)[table_stats::kNextRowId].is_null()) return std::nullopt;
  return (*counts)[table_stats::kNextRowId].int64_value();
}

absl::Status ReserveRowIds(int64_t table, int64_t end, RowTransaction* rows) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> before,
                         ReadTableCounts(CommitView(rows), CommitView::Side::kAfter, table));
  assert(before.has_value() && !(*before)[table_stats::kNextRowId].is_null());
  if ((*before)[table_stats::kNextRowId].int64_value() >= end) return absl::OkStatus();
  Row after = *before;
  after.Set(table_stats::kNextRowId, Datum::Int64(end));
  return ApplyCorrection({.relation = kTableStats, .before = before, .after = std::move(after)},
                         rows);
}

IsShownFunction ShownAfter(const Catalog& catalog, const RowTransaction& rows) {
  using Retained = absl::StatusOr<std::shared_ptr<const RetainedSnapshots>>;
  return
      [&catalog, &rows, retained = std::optional<Retained>()](SnapshotInterval interval) mutable {
        const CatalogState& base = *rows.base().state();
        if (interval.end > base.last_snapshot) return true;
        if (!retained.has_value()) retained = catalog.listener<RetainedCache>().Find(base);
        // To take a row for shown only makes bounds wider.
        return !retained->ok() || !retained->value()->IsReclaimable(interval.begin, interval.end);
      };
}

}  // namespace varve
