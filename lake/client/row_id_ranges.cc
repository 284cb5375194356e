#include "lake/client/row_id_ranges.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/row_changes.h"
#include "catalog/snapshot_counters.h"
#include "lake/guard/violation.h"
#include "lake/protect/erased_rows.h"
#include "lake/statistics/statistics_owner.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

struct RowIdRange {
  int64_t start = 0;
  int64_t rows = 0;

  int64_t end() const { return SaturatingSum(start, rows); }
  friend bool operator==(const RowIdRange&, const RowIdRange&) = default;
};

// Empty unless the ids are consecutive.
RowIdRange RunOf(std::vector<int64_t> ids) {
  assert(!ids.empty());
  if (!std::ranges::is_sorted(ids)) std::ranges::sort(ids);
  const auto is_step = [](int64_t a, int64_t b) { return SaturatingSum(a, 1) != b; };
  if (std::ranges::adjacent_find(ids, is_step) != ids.end()) return {};
  return {.start = ids.front(), .rows = std::ssize(ids)};
}

absl::StatusOr<bool> HasSortOrder(const CommitView& commit, std::optional<int64_t> table) {
  return commit.AnyRow(CommitView::Side::kAfter, kSortInfo, {}, VersionSet::kLive,
                       [&](const VisitedRow& order) {
                         return !table.has_value() || order.Int("table_id") == table;
                       });
}

struct AddedFile {
  std::string name;
  SnapshotId begin = 0;
  Row row;
  RowIdRange ids;
};

struct TableRowIds {
  std::vector<AddedFile> inserted;  // or updated
  std::vector<AddedFile> flushed;
  // For each inlined table that loses rows: their ids, or nothing unless these are consecutive.
  std::vector<RowIdRange> flushed_runs;
  int64_t erased_files = 0;
  bool deletes_older_rows = false;
  int64_t inlined_end = 0;  // above the ids of the new inlined rows
};

class RowIdSeparator {
 public:
  RowIdSeparator(RowTransaction* rows, int64_t first_new_file)
      : rows_(*rows), commit_(rows), first_new_file_(first_new_file) {}

  absl::Status Run() {
    VARVE_RETURN_IF_ERROR(ReadFiles());
    for (const RelationRef& relation : commit_.ChangedRelations()) {
      if (!relation->dynamic) continue;
      const std::optional<InlinedName> name = ParseInlinedName(relation->name);
      if (!name.has_value() || !tables_.contains(name->table_id)) continue;
      TableRowIds& table = tables_.at(name->table_id);
      VARVE_RETURN_IF_ERROR(name->has_deletes() ? ReadInlinedDeletes(relation->id, &table)
                                                : ReadInlinedRows(relation->id, &table));
    }
    for (auto& [id, table] : tables_) {
      VARVE_ASSIGN_OR_RETURN(const bool is_sorted, HasSortOrder(commit_, id));
      if ((table.deletes_older_rows || is_sorted) && !table.inserted.empty()) {
        VARVE_RETURN_IF_ERROR(LeaveGaps(id, &table));
      }
      VARVE_RETURN_IF_ERROR(ClearFalseStarts(is_sorted, &table));
    }
    return absl::OkStatus();
  }

 private:
  using Side = CommitView::Side;

  bool IsNew(SnapshotId snapshot) const { return snapshot > commit_.last_snapshot(Side::kBefore); }

  absl::Status ReadFiles() {
    VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
      TableRowIds& table = tables_[file.Key(0)];
      if (file.Key(1) < first_new_file_) {
        table.deletes_older_rows |= !file.is_live();
        --table.erased_files;  // it is among the removed rows too
        return absl::OkStatus();
      }
      const RowIdRange ids = {.start = file.Int("row_id_start"), .rows = file.Int("record_count")};
      const bool is_new = IsNew(file.begin());
      if (ids.start >= 0 && ids.rows > 0 && is_new == file.Value("partial_max").is_null()) {
        (is_new ? table.inserted : table.flushed)
            .push_back({std::string(file.version().handle), file.begin(), Row(file.values()), ids});
      }
      return absl::OkStatus();
    }));
    VARVE_RETURN_IF_ERROR(commit_.ForEachRemovedKey(kDataFile, [&](const VisitedRow& file) {
      ++tables_[file.Key(0)].erased_files;
      return absl::OkStatus();
    }));
    return commit_.ForEachWritten(kDeleteFile, [&](const VisitedRow& deletes) {
      tables_[deletes.Key(0)].deletes_older_rows |= deletes.Int("data_file_id") < first_new_file_;
      return absl::OkStatus();
    });
  }

  absl::Status ReadInlinedDeletes(RelationId relation, TableRowIds* table) {
    return commit_.ForEachWritten(relation, [&](const VisitedRow& row) {
      table->deletes_older_rows |= row.Key(0) < first_new_file_;
      return absl::OkStatus();
    });
  }

  absl::Status ReadInlinedRows(RelationId relation, TableRowIds* table) {
    VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(relation, [&](const VisitedRow& row) {
      if (IsNew(row.begin())) {
        table->inlined_end = std::max(table->inlined_end, SaturatingSum(row.Key(0), 1));
      } else {
        table->deletes_older_rows |= !row.is_live();
      }
      return absl::OkStatus();
    }));
    if (table->flushed.empty()) return absl::OkStatus();
    std::vector<int64_t> ids;
    if (const auto* changes = rows_.row_changes().Find(relation))
      ids.reserve(changes->removed.size());
    VARVE_RETURN_IF_ERROR(commit_.ForEachRemovedKey(relation, [&](const VisitedRow& row) {
      ids.push_back(row.Key(0));
      return absl::OkStatus();
    }));
    if (!ids.empty()) table->flushed_runs.push_back(RunOf(std::move(ids)));
    return absl::OkStatus();
  }

  absl::Status SetStart(AddedFile* file, const Datum& start) {
    const RelationRef relation = rows_.directory()->FindById(kDataFile);
    file->row.Set(*relation->columns.Find("row_id_start"), start);
    return rows_.Update(relation, {.handle = file->name, .begin = file->begin}, file->row.values());
  }

  absl::Status LeaveGaps(int64_t id, TableRowIds* table) {
    VARVE_ASSIGN_OR_RETURN(const auto first_new_id, ReadNextRowId(commit_, Side::kBefore, id));
    VARVE_ASSIGN_OR_RETURN(const auto sent, ReadNextRowId(commit_, Side::kAfter, id));
    // A file with older ids replaces another, as in a rewrite.
    std::vector<AddedFile>& files = table->inserted;
    std::erase_if(files,
                  [&](const AddedFile& file) { return file.ids.start < first_new_id.value_or(0); });
    if (files.empty()) return absl::OkStatus();
    std::ranges::sort(files, {}, [](const AddedFile& file) { return file.ids.start; });
    // The guard refuses ids that the counter does not cover, and its author should hear of that.
    if (!sent.has_value() || *sent < files.back().ids.end()) return absl::OkStatus();

    int64_t next = SaturatingSum(std::max(files.front().ids.start, table->inlined_end), 1);
    for (AddedFile& file : files) {
      VARVE_RETURN_IF_ERROR(SetStart(&file, Datum::Int64(next)));
      next = SaturatingSum(SaturatingSum(next, file.ids.rows), 1);
    }
    return ReserveRowIds(id, next, &rows_);
  }

  absl::Status ClearFalseStarts(bool is_sorted, TableRowIds* table) {
    // A merged file also begins in the past, and holds no ids if it has a row_id_start.
    if (table->flushed_runs.empty() || table->erased_files > 0) return absl::OkStatus();
    for (AddedFile& file : table->flushed) {
      const bool is_true = file.ids.rows == 1 ||
                           (!is_sorted && std::ranges::count(table->flushed_runs, file.ids) > 0);
      if (!is_true) VARVE_RETURN_IF_ERROR(SetStart(&file, Datum()));
    }
    return absl::OkStatus();
  }

  RowTransaction& rows_;
  const CommitView commit_;
  const int64_t first_new_file_;
  std::map<int64_t, TableRowIds> tables_;  // whose files change
};

// An append changes no relation through which rows are deleted or flushed.
bool MayDeleteOrFlush(const RowChanges& changes) {
  return std::ranges::any_of(changes.relations(), [](const auto& entry) {
    const auto& [id, of_relation] = entry;
    return id == kDeleteFile || of_relation.relation->dynamic ||
           (id == kDataFile && !of_relation.removed.empty());
  });
}

}  // namespace

absl::Status SeparateRowIdRanges(RowTransaction* rows) {
  const RowChanges& changes = rows->row_changes();
  if (rows->last_snapshot() <= rows->base().last_snapshot() || !KeepsItsLake(*rows)) {
    return absl::OkStatus();
  }
  if (!MayDeleteOrFlush(changes)) {
    VARVE_ASSIGN_OR_RETURN(const bool has_sorted_table,
                           HasSortOrder(CommitView(rows), std::nullopt));
    if (!has_sorted_table) return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                         ReadCounters(rows->base().state(), rows->base().last_snapshot()));
  return RowIdSeparator(rows, counters.next_file_id).Run();
}

absl::Status CheckSortedMergeKeepsRowIds(const CommitView& commit) {
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  std::map<int64_t, int64_t> erased_files;  // by table
  std::set<int64_t> without_ids;            // the tables whose merged file holds no row ids
  const auto note = [&](const VisitedRow* before, const VisitedRow* after) {
    if (after == nullptr) {
      ++erased_files[before->Key(0)];
    } else if (before == nullptr && !after->Value("row_id_start").is_null() &&
               after->begin() <= commit.last_snapshot(CommitView::Side::kBefore)) {
      without_ids.insert(after->Key(0));
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(commit.ForEachChange(kDataFile, note));
  for (const int64_t table : without_ids) {
    VARVE_ASSIGN_OR_RETURN(const bool is_sorted, HasSortOrder(commit, table));
    if (!is_sorted || erased_files[table] < 2) continue;
    return InvalidCommit(kSortedMergeRule,
                         StrCat("the compaction of table ", table,
                                " sorts its rows, and would give them each other's row ids"),
                         "merge its files once with 'varve maintenance apply' or DuckDB 2.0, or "
                         "set the table's option auto_compact to false");
  }
  return absl::OkStatus();
}

}  // namespace varve
