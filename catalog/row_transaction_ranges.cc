// The part of RowTransaction that ends the files of dropped tables as ranges.

#include <algorithm>
#include <cassert>
#include <optional>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction_state.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// kNoEnd: it is live. 0: there is no such table.
absl::StatusOr<SnapshotId> LastEndOfTable(const CommitView& commit, int64_t table) {
  SnapshotId end = 0;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kTable, {table},
                                          VersionSet::kBoth, [&](const VisitedRow& row) {
                                            end = std::max(end, row.end());
                                            return absl::OkStatus();
                                          }));
  return end;
}

absl::StatusOr<uint64_t> CountLiveFiles(const ReadView& view, RelationId files, int64_t table) {
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<RowScan> scan,
      view.Scan(view.relations().FindById(files), {.columns = std::vector<size_t>(),
                                                   .key_prefix = {Datum::Int64(table)},
                                                   .order = ScanOrder::kAny,
                                                   .with_intervals = false}));
  ScanBatch batch;
  for (bool has_rows = true; has_rows;) {
    VARVE_ASSIGN_OR_RETURN(has_rows, scan->Next(&batch));
  }
  return scan->stats().rows_returned;
}

}  // namespace

absl::StatusOr<std::optional<uint64_t>> RowTransaction::EndFilesAsRange(
    RelationId files, const std::set<int64_t>& tables, SnapshotId end, uint64_t least) {
  assert(files == kDataFile || files == kDeleteFile);
  VARVE_RETURN_IF_ERROR(state_->CheckOpen());
  const CommitView commit(this);
  if (base().state()->ref != nullptr || !base().is_current() || !commit.adds_snapshot() ||
      end != last_snapshot() || commit.Changes(files)) {
    return std::nullopt;
  }
  uint64_t count = 0;
  for (const int64_t table : tables) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId dropped, LastEndOfTable(commit, table));
    if (dropped != end || commit.EndsRange(files, table)) return std::nullopt;
    VARVE_ASSIGN_OR_RETURN(const uint64_t live, CountLiveFiles(base(), files, table));
    count += live;
  }
  if (count < least) return std::nullopt;
  for (const int64_t table : tables) {
    state_->range_ends.push_back(
        {.range = RangeEnd::Of(files, table, end), .added = state_->rows.TakeNumber()});
  }
  return count;
}

absl::Status RowTransaction::ExpandRangeEnds(RelationId relation) {
  for (State::OwnRangeEnd& own : state_->range_ends) {
    if (own.range.relation != relation || own.expanded != RowChanges::kNever) continue;
    own.expanded = state_->rows.TakeNumber();
    if (!state_->HasRowsOfBase(relation)) continue;
    const RelationRef files = directory()->FindById(relation);
    const ScanOptions live = {.key_prefix = {Datum::Int64(own.range.table)}, .with_handles = true};
    VARVE_ASSIGN_OR_RETURN(RowReader rows, RowReader::Open(base(), files, live));
    while (rows.valid()) {
      Row ended = rows.Copy();
      ended.Set(*files->end_column, Datum::Int64(static_cast<int64_t>(own.range.end)));
      VARVE_RETURN_IF_ERROR(Update(files, {rows.handle(), rows.begin()}, ended.values()));
      VARVE_RETURN_IF_ERROR(rows.Next());
    }
  }
  return absl::OkStatus();
}

RangeEnds RowTransaction::range_ends() const {
  RangeEnds ranges;
  for (const State::OwnRangeEnd& own : state_->range_ends) {
    if (own.expanded == RowChanges::kNever && state_->HasRowsOfBase(own.range.relation)) {
      ranges.push_back(own.range);
    }
  }
  return ranges;
}

absl::Status RowTransaction::ExpandUnlessOnlyDropped() {
  for (const RangeEnd& range : range_ends()) {
    const CommitView commit(this);
    VARVE_ASSIGN_OR_RETURN(const SnapshotId dropped, LastEndOfTable(commit, range.table));
    bool only_drops = dropped == range.end;
    for (const RelationId files : {kDataFile, kDeleteFile}) {
      VARVE_RETURN_IF_ERROR(commit.ForEachWritten(files, [&](const VisitedRow& file) {
        only_drops = only_drops && !(file.is_live() && file.Key(0) == range.table);
        return absl::OkStatus();
      }));
    }
    if (!only_drops) VARVE_RETURN_IF_ERROR(ExpandRangeEnds(range.relation));
  }
  return absl::OkStatus();
}

void RowTransaction::State::UndoRangeEndsFrom(uint64_t change) {
  std::erase_if(range_ends, [&](const OwnRangeEnd& own) { return own.added >= change; });
  for (OwnRangeEnd& own : range_ends) {
    if (own.expanded >= change) own.expanded = RowChanges::kNever;
  }
}

}  // namespace varve
