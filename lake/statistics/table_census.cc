#include "lake/statistics/table_census.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"

namespace varve {

namespace {

// The live deletes of a table, by data file, from delete files and inlined ones.
absl::StatusOr<absl::flat_hash_map<int64_t, int64_t>> CountDeletesByFile(const CommitView& lake,
                                                                         CommitView::Side side,
                                                                         int64_t table) {
  absl::flat_hash_map<int64_t, int64_t> deletes;
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(side, kDeleteFile, {table}, VersionSet::kLive, [&](const VisitedRow& row) {
        int64_t& count = deletes[row.Int("data_file_id")];
        count = SaturatingSum(count, std::max<int64_t>(row.Int("delete_count"), 0));
        return absl::OkStatus();
      }));
  const RelationRef inlined = lake.relations(side).FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return deletes;
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(side, inlined->id, {}, VersionSet::kLive, [&](const VisitedRow& row) {
        int64_t& count = deletes[row.Key(0)];
        count = SaturatingSum(count, 1);
        return absl::OkStatus();
      }));
  return deletes;
}

}  // namespace

absl::Status TableCensus::LoadFiles() {
  if (files_.has_value()) return absl::OkStatus();
  files_.emplace();
  VARVE_RETURN_IF_ERROR(
      lake_.ForEachRow(side_, kDataFile, {table_}, VersionSet::kBoth, [&](const VisitedRow& row) {
        files_->insert_or_assign(row.Key(1), DataFileFacts::Of(row));
        return absl::OkStatus();
      }));
  std::vector<DataFileFacts*> all;
  all.reserve(files_->size());
  for (auto& [id, file] : *files_) all.push_back(&file);
  InheritSchemasOfRewrites(all);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<RelationRef>> TableCensus::ListInlinedTables() const {
  std::vector<RelationRef> listed;
  VARVE_RETURN_IF_ERROR(lake_.ForEachRow(
      side_, kInlinedDataTables, {table_}, VersionSet::kLive, [&](const VisitedRow& row) {
        const RelationRef relation = lake_.relations(side_).FindByName(row.Text("table_name"));
        if (relation != nullptr && IsInlinedRowsRelation(*relation)) listed.push_back(relation);
        return absl::OkStatus();
      }));
  return listed;
}

absl::StatusOr<TableCounts> TableCensus::Count() {
  VARVE_RETURN_IF_ERROR(LoadFiles());
  VARVE_ASSIGN_OR_RETURN(const auto deletes, CountDeletesByFile(lake_, side_, table_));
  TableCounts counts{.has_rows = !files_->empty()};
  for (const auto& [id, file] : *files_) {
    counts.row_id_end = std::max(counts.row_id_end, file.row_id_end);
    counts.embeds_row_ids |= file.embeds_row_ids;
    if (!IsCurrent(file.interval.end)) continue;
    const auto deleted = deletes.find(id);
    const int64_t deleted_rows = deleted == deletes.end() ? 0 : deleted->second;
    counts.live_rows = SaturatingSum(counts.live_rows, file.rows - deleted_rows);
    counts.live_bytes = SaturatingSum(counts.live_bytes, file.bytes);
    counts.deleted_rows = SaturatingSum(counts.deleted_rows, deleted_rows);
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<RelationRef> inlined, ListInlinedTables());
  for (const RelationRef& relation : inlined) {
    VARVE_RETURN_IF_ERROR(
        lake_.ForEachRow(side_, relation->id, {}, VersionSet::kBoth, [&](const VisitedRow& row) {
          counts.has_rows = true;
          counts.live_rows = SaturatingSum(counts.live_rows, row.is_live() ? 1 : 0);
          counts.row_id_end = std::max(counts.row_id_end, SaturatingSum(row.Key(0), 1));
          return absl::OkStatus();
        }));
  }
  counts.live_rows = std::max<int64_t>(counts.live_rows, 0);
  return counts;
}

absl::Status TableCensus::CollectInlined(ValuesByColumn* values,
                                         absl::FunctionRef<bool()> is_done) const {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RelationRef> inlined, ListInlinedTables());
  for (const RelationRef& relation : inlined) {
    VARVE_ASSIGN_OR_RETURN(InlinedValues reader,
                           InlinedValues::Open(lake_, side_, *relation, columns_, values));
    VARVE_ASSIGN_OR_RETURN(
        const bool has_stopped,
        lake_.AnyRow(side_, relation->id, {}, VersionSet::kBoth, [&](const VisitedRow& row) {
          reader.Add(row);
          return is_done();
        }));
    if (has_stopped) break;
  }
  return absl::OkStatus();
}

absl::Status TableCensus::CollectFiles(ColumnValues* values) {
  VARVE_RETURN_IF_ERROR(LoadFiles());
  if (files_->empty()) return absl::OkStatus();
  absl::flat_hash_set<int64_t> described;
  VARVE_RETURN_IF_ERROR(lake_.ForEachRow(side_, kFileColumnStats, {table_, values->column().id},
                                         VersionSet::kLive, [&](const VisitedRow& statistics) {
                                           const auto file = files_->find(statistics.Key(2));
                                           if (file != files_->end()) {
                                             described.insert(file->first);
                                             values->AddFile(file->second, &statistics);
                                           }
                                           return absl::OkStatus();
                                         }));
  for (const auto& [id, file] : *files_) {
    if (!described.contains(id)) values->AddFile(file, nullptr);
  }
  return absl::OkStatus();
}

absl::Status TableCensus::Collect(ValuesByColumn* values) {
  if (values->empty()) return absl::OkStatus();
  for (auto& [id, column] : *values) VARVE_RETURN_IF_ERROR(CollectFiles(&column));
  return CollectInlined(values, [] { return false; });
}

absl::StatusOr<bool> TableCensus::HasValues(const ColumnHistory& column) {
  // A file that no snapshot shows any more may count: that only leaves bounds unknown.
  VARVE_ASSIGN_OR_RETURN(const bool is_in_file,
                         lake_.AnyRow(side_, kFileColumnStats, {table_, column.id},
                                      VersionSet::kLive, [](const VisitedRow& statistics) {
                                        return statistics.Int(file_stats::kValueCount) > 0;
                                      }));
  if (is_in_file) return true;
  ValuesByColumn values;
  ColumnValues& of_column = values.try_emplace(column.id, &column, &is_shown_).first->second;
  const auto has_values = [&] { return of_column.retained().has_values(); };
  VARVE_RETURN_IF_ERROR(CollectInlined(&values, has_values));
  if (!has_values()) VARVE_RETURN_IF_ERROR(CollectFiles(&of_column));
  return has_values();
}

}  // namespace varve
