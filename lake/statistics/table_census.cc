#include "lake/statistics/table_census.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "catalog/file_search.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"

namespace varve {

namespace {

// NULL and negative ones are 0.
int64_t CountAt(const ColumnVector& counts, size_t row) {
  return counts.is_null(row) ? 0 : std::max<int64_t>(counts.int64s()[row], 0);
}

// The live deletes of a table, by data file, from delete files and inlined ones.
absl::StatusOr<absl::flat_hash_map<int64_t, int64_t>> CountDeletesByFile(const CommitView& lake,
                                                                         int64_t table) {
  constexpr auto kSide = CommitView::Side::kAfter;
  constexpr std::string_view kColumns[] = {"data_file_id", "delete_count"};
  absl::flat_hash_map<int64_t, int64_t> deletes;
  VARVE_RETURN_IF_ERROR(
      ForEachBatchOfLiveFiles(lake, kDeleteFile, table, kColumns, [&](const ColumnBatch& files) {
        for (size_t row = 0; row < files.num_rows(); ++row) {
          if (files.column(1).is_null(row)) continue;
          int64_t& count = deletes[files.column(1).int64s()[row]];
          count = SaturatingSum(count, CountAt(files.column(2), row));
        }
      }));
  const RelationRef inlined = lake.relations(kSide).FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return deletes;
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(kSide, inlined->id, {}, VersionSet::kLive, [&](const VisitedRow& row) {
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
  VARVE_ASSIGN_OR_RETURN(TableCounts counts, CountLive());
  VARVE_RETURN_IF_ERROR(LoadFiles());
  for (const auto& [id, file] : *files_) {
    counts.has_rows = true;
    counts.row_id_end = std::max(counts.row_id_end, file.row_id_end);
    counts.embeds_row_ids |= file.embeds_row_ids;
  }
  return counts;
}

absl::StatusOr<TableCounts> TableCensus::CountLive() const {
  const CommitView before(lake_.before());
  const CommitView& lake = side_ == CommitView::Side::kAfter ? lake_ : before;
  VARVE_ASSIGN_OR_RETURN(const auto deletes, CountDeletesByFile(lake, table_));
  TableCounts counts;
  constexpr std::string_view kColumns[] = {"record_count", "file_size_bytes"};
  VARVE_RETURN_IF_ERROR(
      ForEachBatchOfLiveFiles(lake, kDataFile, table_, kColumns, [&](const ColumnBatch& files) {
        const std::span<const int64_t> ids = files.column(0).int64s();
        const ColumnVector& rows = files.column(1);
        const ColumnVector& bytes = files.column(2);
        for (size_t file = 0; file < ids.size(); ++file) {
          const auto deleted = deletes.find(ids[file]);
          const int64_t deleted_rows = deleted == deletes.end() ? 0 : deleted->second;
          counts.live_rows = SaturatingSum(counts.live_rows, CountAt(rows, file) - deleted_rows);
          counts.live_bytes = SaturatingSum(counts.live_bytes, CountAt(bytes, file));
          counts.deleted_rows = SaturatingSum(counts.deleted_rows, deleted_rows);
        }
      }));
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

absl::StatusOr<bool> TableCensus::HasValuesInFile(int64_t column) const {
  const auto counts = [&](const VisitedRow& statistics) {
    if (statistics.Int(file_stats::kValueCount) <= 0) return false;
    // To count a file wrongly, as one that no snapshot shows, only leaves bounds unknown.
    return scope_.duckdb15_reads ||
           lake_
               .AnyRow(side_, kDataFile, {table_, statistics.Key(2)}, VersionSet::kLive,
                       [](const VisitedRow& /*file*/) { return true; })
               .value_or(true);
  };
  return lake_.AnyRow(side_, kFileColumnStats, {table_, column}, VersionSet::kLive, counts);
}

absl::StatusOr<std::set<int64_t>> TableCensus::WithValues(const std::set<int64_t>& columns) {
  ValuesByColumn values;
  for (const int64_t id : columns) {
    VARVE_ASSIGN_OR_RETURN(const bool is_in_file, HasValuesInFile(id));
    if (!is_in_file) values.try_emplace(id, &columns_.at(id), &scope_);
  }
  if (values.empty()) return columns;
  auto first_without = values.begin();
  VARVE_RETURN_IF_ERROR(CollectInlined(&values, [&] {
    while (first_without != values.end() && first_without->second.retained().has_values())
      ++first_without;
    return first_without == values.end();
  }));
  std::set<int64_t> found = columns;
  for (auto& [id, column] : values) {
    if (!column.retained().has_values()) VARVE_RETURN_IF_ERROR(CollectFiles(&column));
    if (!column.retained().has_values()) found.erase(id);
  }
  return found;
}

}  // namespace varve
