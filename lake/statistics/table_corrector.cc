#include "lake/statistics/table_corrector.h"

#include <array>
#include <cassert>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "lake/statistics/statistics_rows.h"

namespace varve {

TableCorrector::TableCorrector(const CommitView* lake, const StatisticsScope* scope, int64_t table,
                               const ColumnHistories* columns,
                               std::vector<StatisticsCorrection>* corrections)
    : lake_(*lake),
      scope_(*scope),
      table_(table),
      columns_(*columns),
      corrections_(*corrections),
      census_(lake, CommitView::Side::kAfter, table, columns, scope),
      census_before_(lake, CommitView::Side::kBefore, table, columns, scope) {
  assert(!columns->empty());
}

void TableCorrector::Keep(const VisitedRow& row, Stored* stored) const {
  if (row.relation().id == kTableStats) {
    stored->counts.emplace(row.values());
  } else if (const auto column = columns_.find(row.Key(1));
             column != columns_.end() && !IsNestedType(column->second.type())) {
    stored->columns.insert_or_assign(column->first, Row(row.values()));
  }
}

absl::StatusOr<TableCorrector::Stored> TableCorrector::ReadStored() const {
  Stored stored;
  for (const RelationId relation : {kTableStats, kTableColumnStats}) {
    VARVE_RETURN_IF_ERROR(lake_.ForEachRow(CommitView::Side::kAfter, relation, {table_},
                                           VersionSet::kLive, [&](const VisitedRow& row) {
                                             Keep(row, &stored);
                                             return absl::OkStatus();
                                           }));
  }
  return stored;
}

absl::StatusOr<TableCorrector::Stored> TableCorrector::ReadStoredBefore() const {
  const ReadView& base = lake_.transaction().base();
  assert(base.state() == lake_.before());
  Stored stored;
  PointReader reader(base);
  VersionedRow row;
  VARVE_ASSIGN_OR_RETURN(const bool has_counts, reader.Get(*base.relations().FindById(kTableStats),
                                                           std::array{Datum::Int64(table_)}, &row));
  if (has_counts) stored.counts.emplace(row.values.values());
  const RelationRef bounds = base.relations().FindById(kTableColumnStats);
  for (const auto& [id, column] : columns_) {
    if (IsNestedType(column.type())) continue;
    VARVE_ASSIGN_OR_RETURN(
        const bool has_bounds,
        reader.Get(*bounds, std::array{Datum::Int64(table_), Datum::Int64(id)}, &row));
    if (has_bounds) stored.columns.emplace(id, Row(row.values.values()));
  }
  return stored;
}

absl::StatusOr<TableCorrector::Stored> TableCorrector::WithChanges(Stored stored) const {
  // Going through the changes of all tables for each of them would be quadratic.
  constexpr size_t kMostChanges = 1000;
  for (const RelationId relation : {kTableStats, kTableColumnStats}) {
    const RowChanges::OfRelation* const changes = lake_.transaction().row_changes().Find(relation);
    if (changes == nullptr) continue;
    if (lake_.Empties(relation) || changes->added.size() + changes->removed.size() > kMostChanges) {
      return ReadStored();
    }
    VARVE_RETURN_IF_ERROR(lake_.ForEachRemovedKey(relation, [&](const VisitedRow& row) {
      if (row.Key(0) != table_) return absl::OkStatus();
      if (relation == kTableStats) {
        stored.counts.reset();
      } else {
        stored.columns.erase(row.Key(1));
      }
      return absl::OkStatus();
    }));
    VARVE_RETURN_IF_ERROR(lake_.ForEachWritten(relation, [&](const VisitedRow& row) {
      if (row.Key(0) == table_) Keep(row, &stored);
      return absl::OkStatus();
    }));
  }
  return stored;
}

absl::Status TableCorrector::FromScratch() {
  VARVE_ASSIGN_OR_RETURN(stored_, ReadStored());
  std::set<int64_t> to_scan;
  for (const auto& [id, column] : columns_) {
    if (HasStatisticsToCheck(id)) to_scan.insert(id);
  }
  VARVE_RETURN_IF_ERROR(Scan(to_scan));
  for (const auto& [id, values] : scanned_) {
    CorrectFiles(values);
    if (KeepRowIfAllowed(values)) {
      CorrectColumn(values, Covering(values, values.retained(), /*fills_unknown=*/false));
    }
  }
  return CorrectCountsFromScratch();
}

absl::Status TableCorrector::Narrow(bool forgets_unordered) {
  using namespace column_stats;  // NOLINT(google-build-using-namespace)
  VARVE_ASSIGN_OR_RETURN(stored_, ReadStored());
  std::set<int64_t> to_scan;
  for (const auto& [id, row] : stored_.columns) to_scan.insert(id);
  VARVE_RETURN_IF_ERROR(Scan(to_scan));
  for (const auto& [id, values] : scanned_) {
    const Row& before = stored_.columns.at(id);
    Row after = NarrowToValues(before, values.retained());
    if (forgets_unordered && !values.column().order().has_value()) {
      for (const size_t bound : {kMin, kMax, kMinIsExact, kMaxIsExact}) after.Set(bound, Datum());
      if (values.column().type() == "variant") after.Set(kExtra, Datum());
    }
    if (after == before) continue;
    corrections_.push_back(
        {.relation = kTableColumnStats, .before = before, .after = std::move(after)});
  }
  return absl::OkStatus();
}

absl::Status TableCorrector::After(const TableChange& change, StatisticsAuthor author) {
  assert(&change.columns == &columns_);
  is_hand_edit_ = author == StatisticsAuthor::kClient && !lake_.adds_snapshot();
  follows_expiry_ = author == StatisticsAuthor::kExpiry;
  VARVE_ASSIGN_OR_RETURN(const Stored before, ReadStoredBefore());
  VARVE_ASSIGN_OR_RETURN(stored_, WithChanges(before));
  VARVE_ASSIGN_OR_RETURN(const bool keeps_exact, CorrectBounds(change, before, author));
  return CorrectCounts(change, before, author, keeps_exact);
}

}  // namespace varve
