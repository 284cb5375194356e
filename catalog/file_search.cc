#include "catalog/file_search.h"

#include <algorithm>
#include <cassert>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/read_view.h"
#include "catalog/row_transaction.h"

namespace varve {
namespace {

using FileIds = std::set<int64_t>;

// Those of the table that the commit writes or removes. nullopt: a scan of the last snapshot cannot
// answer for the others.
absl::StatusOr<std::optional<FileIds>> FindChangedFiles(const CommitView& lake, RelationId relation,
                                                        int64_t table) {
  assert(relation == kDataFile || relation == kDeleteFile);
  if (lake.Empties(relation) || lake.before()->draft_reach.has_value() ||
      !lake.before()->range_ends.empty()) {
    return std::nullopt;
  }
  FileIds ids;
  const auto note = [&](const VisitedRow& row) {
    if (row.Key(0) == table) ids.insert(row.Key(1));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(lake.ForEachWritten(relation, note));
  VARVE_RETURN_IF_ERROR(lake.ForEachRemovedKey(relation, note));
  return ids;
}

absl::Status ScanLiveFilesBefore(const CommitView& lake, RelationId relation, int64_t table,
                                 ScanOptions options, absl::FunctionRef<void(ColumnBatch*)> visit) {
  options.key_prefix = {Datum::Int64(table)};
  options.order = ScanOrder::kAny;
  options.with_intervals = false;
  const ReadView before(lake.before(), lake.before()->last_snapshot);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> scan,
                         before.Scan(before.relations().FindById(relation), std::move(options)));
  for (ScanBatch batch;; visit(&batch.columns)) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan->Next(&batch));
    if (!has_rows) return absl::OkStatus();
  }
}

// From the row store. nullopt: all.
absl::Status VisitLiveFiles(const CommitView& lake, RelationId relation, int64_t table,
                            const std::optional<FileIds>& ids, CommitView::Visitor visit) {
  constexpr auto kSide = CommitView::Side::kAfter;
  if (!ids.has_value()) return lake.ForEachRow(kSide, relation, {table}, VersionSet::kLive, visit);
  for (const int64_t id : *ids)
    VARVE_RETURN_IF_ERROR(lake.ForEachRow(kSide, relation, {table, id}, VersionSet::kLive, visit));
  return absl::OkStatus();
}

void LeaveOutFiles(const FileIds& files, ColumnBatch* batch) {
  const std::span<const int64_t> ids = batch->column(0).int64s();
  if (files.empty() || std::ranges::max(ids) < *files.begin()) return;
  std::vector<uint32_t> kept;
  for (uint32_t row = 0; row < ids.size(); ++row) {
    if (!files.contains(ids[row])) kept.push_back(row);
  }
  batch->Select(kept);
}

}  // namespace

absl::Status ForEachMatchingFile(const CommitView& lake, RelationId relation, int64_t table,
                                 const Term& term, CommitView::Visitor visit) {
  const Predicate predicate({term});
  VARVE_ASSIGN_OR_RETURN(std::optional<FileIds> ids, FindChangedFiles(lake, relation, table));
  if (ids.has_value()) {
    const std::vector<size_t> id = {*BuiltinRelationById(relation)->unique_column};
    VARVE_RETURN_IF_ERROR(ScanLiveFilesBefore(
        lake, relation, table, {.columns = id, .predicate = predicate}, [&](ColumnBatch* found) {
          ids->insert(found->column(0).int64s().begin(), found->column(0).int64s().end());
        }));
  }
  const auto visit_match = [&](const VisitedRow& row) {
    return predicate.Matches([&](size_t column) { return row.Value(column); }) ? visit(row)
                                                                               : absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(VisitLiveFiles(lake, relation, table, ids, visit_match));
  // Compactions leave out the ended rows that no retained snapshot shows.
  return lake.ForEachRow(CommitView::Side::kAfter, relation, {table}, VersionSet::kEnded,
                         visit_match);
}

absl::Status ForEachBatchOfLiveFiles(const CommitView& lake, RelationId relation, int64_t table,
                                     std::span<const std::string_view> columns,
                                     absl::FunctionRef<void(const ColumnBatch&)> visit) {
  const RelationSchema& schema = *BuiltinRelationById(relation);
  std::vector<size_t> read = {*schema.unique_column};
  std::vector<PhysicalType> types = {PhysicalType::kInt64};
  for (const std::string_view name : columns) {
    read.push_back(*schema.columns.Find(name));
    types.push_back(schema.columns.column(read.back()).type.physical());
  }
  VARVE_ASSIGN_OR_RETURN(const auto changed, FindChangedFiles(lake, relation, table));
  if (changed.has_value()) {
    VARVE_RETURN_IF_ERROR(
        ScanLiveFilesBefore(lake, relation, table, {.columns = read}, [&](ColumnBatch* batch) {
          LeaveOutFiles(*changed, batch);
          visit(*batch);
        }));
  }
  ColumnBatch rest(types);
  VARVE_RETURN_IF_ERROR(VisitLiveFiles(lake, relation, table, changed, [&](const VisitedRow& row) {
    for (size_t i = 0; i < read.size(); ++i) rest.mutable_column(i).Append(row.Value(read[i]));
    rest.SetNumRows(rest.num_rows() + 1);
    return absl::OkStatus();
  }));
  visit(rest);
  return absl::OkStatus();
}

}  // namespace varve
