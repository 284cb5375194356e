#include "lake/client/delete_history.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/definitions.h"
#include "lake/protect/erased_rows.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct DeleteFileRow {
  explicit DeleteFileRow(const VisitedRow& row)
      : handle(row.version().handle),
        id(row.Key(1)),
        begin(row.begin()),
        is_live(row.is_live()),
        count(row.Int("delete_count")),
        partial_max(row.Int("partial_max")),
        values(row.values()) {}

  std::string handle;
  int64_t id;
  SnapshotId begin;
  bool is_live;
  int64_t count;
  int64_t partial_max;  // -1: NULL
  Row values;
};

// What a transaction does to the deletes of one data file.
struct DeleteChange {
  std::optional<DeleteFileRow> erased;  // the live delete file
  std::optional<DeleteFileRow> added;   // the one that begins first
  std::vector<Row> flushed;             // erased inlined deletes
  SnapshotId first_flushed = kNoEnd;
  // Of the data file's delete files that have ended. Only read if there is a flush.
  std::optional<SnapshotId> last_end;
};

Datum SnapshotCell(SnapshotId snapshot) {
  return Datum::Int64(static_cast<int64_t>(snapshot));
}

// Corrects the delete files of one table.
class DeleteHistory {
 public:
  DeleteHistory(RowTransaction* rows, int64_t table)
      : rows_(*rows),
        table_(table),
        files_(rows->directory()->FindById(kDeleteFile)),
        queue_(rows->directory()->FindById(kFilesScheduledForDeletion)),
        inlined_(rows->FindRelation(InlinedDeleteName(table))),
        last_(rows->base().last_snapshot()) {}

  void Note(const VisitedRow* before, const VisitedRow* after) {
    if (after == nullptr) {
      if (before->is_live()) changes_[before->Int("data_file_id")].erased.emplace(*before);
    } else if (before == nullptr) {
      std::optional<DeleteFileRow>& added = changes_[after->Int("data_file_id")].added;
      if (!added.has_value() || after->begin() < added->begin) added.emplace(*after);
    }
  }

  absl::Status Correct(const CommitView& commit) {
    VARVE_RETURN_IF_ERROR(ReadFlush(commit));
    for (const auto& [data_file, change] : changes_) {
      if (!change.added.has_value()) continue;
      if (!change.flushed.empty()) {
        VARVE_RETURN_IF_ERROR(CorrectFlush(change));
      } else if (change.erased.has_value()) {
        VARVE_RETURN_IF_ERROR(CorrectDelete(*change.erased, *change.added));
      }
    }
    return absl::OkStatus();
  }

 private:
  absl::Status ReadFlush(const CommitView& commit) {
    if (inlined_ == nullptr) return absl::OkStatus();
    bool has_flushed = false;
    VARVE_RETURN_IF_ERROR(ForEachErasedRow(commit, inlined_->id, [&](const VisitedRow& row) {
      DeleteChange& change = changes_[row.Key(0)];
      change.flushed.emplace_back(row.values());
      change.first_flushed = std::min(change.first_flushed, row.begin());
      has_flushed = true;
    }));
    if (!has_flushed) return absl::OkStatus();
    return commit.ForEachRow(CommitView::Side::kAfter, kDeleteFile, {table_}, VersionSet::kEnded,
                             [&](const VisitedRow& row) {
                               const auto change = changes_.find(row.Int("data_file_id"));
                               if (change != changes_.end() && row.end() <= last_) {
                                 std::optional<SnapshotId>& end = change->second.last_end;
                                 end = std::max(end.value_or(0), row.end());
                               }
                               return absl::OkStatus();
                             });
  }

  absl::Status CorrectDelete(const DeleteFileRow& old, const DeleteFileRow& added) {
    if (added.begin > old.begin) return EndInsteadOfErasing(old, added.begin);
    if (added.partial_max < 0 || !added.is_live) return absl::OkStatus();
    const bool dates_new_deletes_back = rows_.last_snapshot() == last_ + 1 &&
                                        added.count > old.count &&
                                        std::cmp_less_equal(added.partial_max, last_);
    if (!dates_new_deletes_back) return BeginNoEarlierThan(added, old.begin);
    VARVE_RETURN_IF_ERROR(BeginNoEarlierThan(added, last_ + 1));
    return EndInsteadOfErasing(old, last_ + 1);
  }

  absl::Status CorrectFlush(const DeleteChange& change) {
    const DeleteFileRow& added = *change.added;
    if (!added.is_live || added.begin > last_) return absl::OkStatus();
    const SnapshotId old_begin = change.erased.has_value() ? change.erased->begin : kNoEnd;
    // The new file cannot stand for the time of an earlier one, whose deletes it dates later.
    if (change.last_end.has_value() &&
        change.first_flushed < (change.erased.has_value() ? old_begin : *change.last_end)) {
      return UndoFlush(change);
    }
    if (!change.erased.has_value() || added.partial_max < 0) return absl::OkStatus();
    return BeginNoEarlierThan(added, std::min(change.first_flushed, old_begin));
  }

  absl::Status UndoFlush(const DeleteChange& change) {
    const DeleteFileRow& added = *change.added;
    VARVE_RETURN_IF_ERROR(rows_.Delete(files_, {.handle = added.handle, .begin = added.begin}));
    VARVE_RETURN_IF_ERROR(Schedule(added));
    for (const Row& row : change.flushed) {
      VARVE_RETURN_IF_ERROR(rows_.Insert(inlined_, row.values()));
    }
    if (!change.erased.has_value()) return absl::OkStatus();
    VARVE_RETURN_IF_ERROR(rows_.Insert(files_, change.erased->values.values()));
    return Unschedule(*change.erased);
  }

  absl::Status BeginNoEarlierThan(const DeleteFileRow& added, SnapshotId begin) {
    if (added.begin >= begin) return absl::OkStatus();
    assert(added.partial_max >= 0);
    Row row = added.values;
    SetColumn(*files_, {"begin_snapshot", SnapshotCell(begin)}, &row);
    if (std::cmp_less(added.partial_max, begin)) {
      SetColumn(*files_, {"partial_max", SnapshotCell(begin)}, &row);
    }
    return rows_.Update(files_, {.handle = added.handle, .begin = added.begin}, row.values());
  }

  absl::Status EndInsteadOfErasing(const DeleteFileRow& old, SnapshotId end) {
    assert(old.begin < end);
    Row row = old.values;
    SetColumn(*files_, {"end_snapshot", SnapshotCell(end)}, &row);
    VARVE_RETURN_IF_ERROR(rows_.Insert(files_, row.values()));
    return Unschedule(old);
  }

  absl::Status Unschedule(const DeleteFileRow& file) {
    return ForEachRow(
        rows_, queue_, {}, {.key_prefix = {Datum::Int64(file.id)}, .with_handles = true},
        [&](const RowReader& row) { return rows_.Delete(queue_, {.handle = row.handle()}); });
  }

  absl::Status Schedule(const DeleteFileRow& file) {
    if (!directories_.has_value()) {
      VARVE_ASSIGN_OR_RETURN(directories_, TableDirectories::Load(rows_.base().state()));
    }
    const std::optional<std::string> whole = directories_->Resolve(
        table_, TextOf(*files_, file.values, "path"), IsRelative(*files_, file.values));
    if (!whole.has_value()) return absl::OkStatus();
    const ScheduledPath path = directories_->ToScheduled(*whole);
    return rows_.Insert(queue_, ScheduledRow(*queue_, file.id, path).values());
  }

  RowTransaction& rows_;
  const int64_t table_;
  const RelationRef files_;
  const RelationRef queue_;
  const RelationRef inlined_;                // null: the table has no inlined deletes
  const SnapshotId last_;                    // before the commit
  std::map<int64_t, DeleteChange> changes_;  // by data file
  std::optional<TableDirectories> directories_;
};

}  // namespace

absl::Status KeepDeleteHistory(RowTransaction* rows) {
  const RowChanges::OfRelation* const files = rows->row_changes().Find(kDeleteFile);
  if (files == nullptr || files->added.empty() || !KeepsItsLake(*rows)) return absl::OkStatus();
  const CommitView commit(rows);
  std::map<int64_t, DeleteHistory> tables;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachChange(kDeleteFile, [&](const VisitedRow* before, const VisitedRow* after) {
        const int64_t table = (before != nullptr ? before : after)->Key(0);
        tables.try_emplace(table, rows, table).first->second.Note(before, after);
        return absl::OkStatus();
      }));
  for (auto& [table, history] : tables) VARVE_RETURN_IF_ERROR(history.Correct(commit));
  return absl::OkStatus();
}

}  // namespace varve
