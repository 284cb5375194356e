#include "interchange/export_statistics.h"

#include <algorithm>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/statistics/statistics_owner.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/statistics/table_census.h"

namespace varve {
namespace {

constexpr auto kStoredSide = CommitView::Side::kBefore;

// The server's files have no statistics of geometries and variants. DuckDB's next rewrite in the
// table would compute its bounds without those files.
absl::StatusOr<bool> LacksExtraStatistics(const CommitView& lake, int64_t table,
                                          const ColumnHistory& column) {
  if (column.type() != "geometry" && column.type() != "variant") return false;
  std::set<int64_t> files;
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(kStoredSide, kDataFile, {table}, VersionSet::kLive,
                                        [&](const VisitedRow& file) {
                                          files.insert(file.Int("data_file_id"));
                                          return absl::OkStatus();
                                        }));
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(kStoredSide, kFileColumnStats, {table, column.id},
                                        VersionSet::kLive, [&](const VisitedRow& row) {
                                          files.erase(row.Int("data_file_id"));
                                          return absl::OkStatus();
                                        }));
  return !files.empty();
}

// Those of `unbounded` that hold values, and whose bounds DuckDB would use.
absl::StatusOr<std::set<int64_t>> FindUnknownBounds(const CommitView& lake, int64_t table,
                                                    const std::vector<int64_t>& unbounded) {
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories columns,
                         ReadColumnHistories(lake, kStoredSide, table));
  const StatisticsScope scope = {.is_shown = [](SnapshotInterval) { return true; }};
  TableCensus census(&lake, kStoredSide, table, &columns, &scope);
  std::set<int64_t> unknown;
  std::set<int64_t> deciding;
  for (const int64_t id : unbounded) {
    const auto column = columns.find(id);
    if (column == columns.end()) continue;
    VARVE_ASSIGN_OR_RETURN(const bool is_incomplete,
                           LacksExtraStatistics(lake, table, column->second));
    if (is_incomplete) unknown.insert(id);
    if (column->second.order().has_value() && column->second.decides_filters()) deciding.insert(id);
  }
  VARVE_ASSIGN_OR_RETURN(std::set<int64_t> with_values, census.WithValues(deciding));
  unknown.merge(with_values);
  return unknown;
}

}  // namespace

absl::StatusOr<std::set<int64_t>> ExportStatistics::AssessForDuckDb15(const ReadView& view,
                                                                      bool history, int64_t table) {
  const auto is_exported = [&](SnapshotInterval rows) {
    return history || rows.end > view.snapshot();
  };
  const StatisticsScope scope = {
      .is_shown = is_exported, .duckdb15_reads = true, .duckdb15_wrote = false};
  VARVE_ASSIGN_OR_RETURN(const auto corrections,
                         AssessStatistics(CommitView(view.state()), scope, table));
  std::set<int64_t> misleading;
  for (const StatisticsCorrection& correction : corrections) {
    if (!correction.before.has_value()) continue;
    const Row& stored = *correction.before;
    if (correction.relation == kTableColumnStats) {
      misleading.insert(stored[1].int64_value());
    } else if (correction.relation == kFileColumnStats && correction.after.has_value()) {
      corrected_files_[{stored[0].int64_value(), stored[2].int64_value()}] = *correction.after;
    }
  }
  return misleading;
}

absl::StatusOr<ExportStatistics> ExportStatistics::Plan(const ReadView& view,
                                                        const Options& options,
                                                        const std::set<int64_t>& unstable) {
  const CommitView lake(view.state());
  std::map<int64_t, std::set<int64_t>> stated;
  std::map<int64_t, std::vector<int64_t>> unbounded;
  const auto add = [&](const VisitedRow& row) {
    stated[row.Key(0)].insert(row.Key(1));
    // DuckDB ignores the bounds of a column that has NaNs.
    if ((row.Value(column_stats::kMin).is_null() || row.Value(column_stats::kMax).is_null()) &&
        row.Value(column_stats::kContainsNan) != Datum::Bool(true)) {
      unbounded[row.Key(0)].push_back(row.Key(1));
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(kStoredSide, kTableColumnStats, {}, VersionSet::kLive, add));
  const bool is_of_past = !options.history && !view.is_current();
  ExportStatistics statistics;
  for (const auto& [id, columns] : stated) {
    Table& table = statistics.tables_[id];
    if (is_of_past || unstable.contains(id)) {
      table.omitted = columns;
    } else if (unbounded.contains(id)) {
      VARVE_ASSIGN_OR_RETURN(table.omitted, FindUnknownBounds(lake, id, unbounded.at(id)));
    }
    if (options.admits_duckdb15) {
      VARVE_ASSIGN_OR_RETURN(std::set<int64_t> misleading,
                             statistics.AssessForDuckDb15(view, options.history, id));
      table.omitted.merge(misleading);
    }
    table.keeps_any = table.omitted.size() < columns.size();
  }
  return statistics;
}

bool ExportStatistics::Adapt(const RelationSchema& relation, std::span<Datum> row) const {
  if (relation.id == kFileColumnStats && !row[0].is_null() && !row[2].is_null()) {
    const auto corrected = corrected_files_.find({row[0].int64_value(), row[2].int64_value()});
    if (corrected != corrected_files_.end())
      std::ranges::copy(corrected->second.values(), row.begin());
  }
  if (relation.id != kTableColumnStats || row[0].is_null() || row[1].is_null()) return true;
  const Table& table = tables_.at(row[0].int64_value());
  const int64_t column = row[1].int64_value();
  if (!table.omitted.contains(column)) return true;
  if (table.keeps_any || column != *table.omitted.rbegin()) return false;
  std::ranges::fill(row.subspan(1), Datum::Null());
  row[1] = Datum::Int64(column_stats::kPlaceholderColumn);
  return true;
}

}  // namespace varve
