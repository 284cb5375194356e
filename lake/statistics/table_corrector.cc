#include "lake/statistics/table_corrector.h"

#include <cassert>

#include "base/ducklake_type.h"
#include "base/status.h"

namespace varve {

TableCorrector::TableCorrector(const CommitView* lake, const IsShownFunction* is_shown,
                               int64_t table, const ColumnHistories* columns,
                               std::vector<StatisticsCorrection>* corrections)
    : lake_(*lake),
      is_shown_(*is_shown),
      table_(table),
      columns_(*columns),
      corrections_(*corrections),
      census_(lake, CommitView::Side::kAfter, table, columns, is_shown),
      census_before_(lake, CommitView::Side::kBefore, table, columns, is_shown) {
  assert(!columns->empty());
}

absl::StatusOr<TableCorrector::Stored> TableCorrector::ReadStored(CommitView::Side side) const {
  Stored stored;
  VARVE_RETURN_IF_ERROR(
      lake_.ForEachRow(side, kTableStats, {table_}, VersionSet::kLive, [&](const VisitedRow& row) {
        stored.counts.emplace(row.values());
        return absl::OkStatus();
      }));
  VARVE_RETURN_IF_ERROR(lake_.ForEachRow(
      side, kTableColumnStats, {table_}, VersionSet::kLive, [&](const VisitedRow& row) {
        const auto column = columns_.find(row.Key(1));
        if (column != columns_.end() && !IsNestedType(column->second.type())) {
          stored.columns.insert_or_assign(column->first, Row(row.values()));
        }
        return absl::OkStatus();
      }));
  return stored;
}

absl::Status TableCorrector::FromScratch() {
  VARVE_ASSIGN_OR_RETURN(stored_, ReadStored(CommitView::Side::kAfter));
  std::set<int64_t> all;
  for (const auto& [id, column] : columns_) all.insert(id);
  VARVE_RETURN_IF_ERROR(Scan(all));
  for (const auto& [id, values] : scanned_) {
    CorrectFiles(values);
    if (stored_.columns.contains(id)) {
      CorrectColumn(values, Covering(values, values.retained(), /*fills_unknown=*/false));
    }
  }
  return CorrectCountsFromScratch();
}

absl::Status TableCorrector::After(const TableChange& change, StatisticsAuthor author) {
  assert(&change.columns == &columns_);
  is_hand_edit_ = author == StatisticsAuthor::kClient && !lake_.adds_snapshot();
  VARVE_ASSIGN_OR_RETURN(const Stored before, ReadStored(CommitView::Side::kBefore));
  VARVE_ASSIGN_OR_RETURN(stored_, ReadStored(CommitView::Side::kAfter));
  VARVE_ASSIGN_OR_RETURN(const bool keeps_exact, CorrectBounds(change, before, author));
  return CorrectCounts(change, before, author, keeps_exact);
}

}  // namespace varve
