// A restore as an ordinary change: table_changes lists exactly the rows that differ.
//
// DuckDB lists every row of a file that begins, under the snapshot inside the file if there is one,
// and repeats the inlined deletes of a file that ends. So only plain files can return as they are.
// Other rows return in new files, and rows that go are deleted from the files that stay.

#include <algorithm>
#include <cassert>
#include <memory>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/delete_files.h"
#include "lake/files.h"
#include "lake/inlined_relations.h"
#include "lake/restore.h"
#include "lake/row_merger.h"

namespace varve {
namespace {

class RowMergeStaging {
 public:
  RowMergeStaging(Transaction::State* state, const RestorePoint& past, const LiveObject& table)
      : state_(*state), past_(past), table_(table) {}

  absl::StatusOr<RestoredContents> Run(const RowMergeResult& rows) {
    std::set<int64_t> ending;
    std::set<int64_t> returning;
    VARVE_ASSIGN_OR_RETURN(const DeleteFilesOfTable delete_files,
                           LiveDeleteFiles(state_, table_.id));
    for (const auto& [file, ends] : rows.target_files) {
      if (ends.end.has_value()) ending.insert(file);
      VARVE_RETURN_IF_ERROR(InlineDeletes(file, ends));
      if (!ends.deletes.has_value()) continue;
      if (const auto earlier = delete_files.find(file); earlier != delete_files.end()) {
        VARVE_RETURN_IF_ERROR(EraseDeleteFile(earlier->second.delete_file_id));
      }
      VARVE_RETURN_IF_ERROR(
          InsertDeleteFile(table_.id, state_.NewFileId(), file, *ends.deletes, &state_.rows));
      state_.names_snapshot |= ends.deletes->has_snapshots;
    }
    for (const auto& [file, ends] : rows.kept_files) returning.insert(file);
    VARVE_RETURN_IF_ERROR(ExchangeFiles(&state_, past_, table_, ending, returning).status());
    for (const RowMergeResult::NewFile& file : rows.new_files) VARVE_RETURN_IF_ERROR(AddFile(file));
    for (const auto& row : rows.target_rows) VARVE_RETURN_IF_ERROR(EndInlinedRow(row));
    for (const auto& row : rows.kept_rows) VARVE_RETURN_IF_ERROR(ReturnInlinedRow(row));
    return RestoredContents{
        .files = {.came = !returning.empty() || !rows.new_files.empty(),
                  .went = !rows.target_files.empty()},
        .inlined = {.came = !rows.kept_rows.empty(), .went = !rows.target_rows.empty()}};
  }

 private:
  absl::Status InlineDeletes(int64_t file, const RowMergeResult::FileEnds& ends) {
    if (ends.inlined.empty()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const RelationRef relation,
                           RelationForInlinedDeletes(&state_, table_.id));
    for (const auto& [position, snapshot] : ends.inlined) {
      VARVE_RETURN_IF_ERROR(
          state_.rows.Insert(relation, RowWith(*relation, {{"file_id", Datum::Int64(file)},
                                                           {"row_id", Datum::Int64(position)}})));
    }
    return absl::OkStatus();
  }

  // Its successor has its deletes, with their snapshots.
  absl::Status EraseDeleteFile(int64_t id) {
    const RelationRef& relation = state_.relation(kDeleteFile);
    const Datum key[] = {Datum::Int64(table_.id), Datum::Int64(id)};
    VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, state_.rows.Get(relation, key));
    assert(row.has_value());
    VARVE_RETURN_IF_ERROR(state_.rows.Erase(relation, key, row->begin));
    return ScheduleForDeletion(&state_, table_, relation, {&*row, 1});
  }

  absl::Status AddFile(const RowMergeResult::NewFile& file) {
    assert(!file.data.has_snapshots && !file.deletes.has_value());
    WrittenFile data = file.data;
    if (past_.is_of_tag && data.partition.id.has_value()) {  // an earlier one may have expired
      VARVE_ASSIGN_OR_RETURN(
          const auto live, RowsWhere(state_.rows, state_.relation(kPartitionInfo), {},
                                     NamedValue{"partition_id", Datum::Int64(*data.partition.id)}));
      if (live.empty()) data.partition = {};
    }
    return InsertDataFile(table_.id, state_.NewFileId(), data, &state_.rows);
  }

  RelationRef RelationOf(const RowMergeResult::InlinedEnd& row) {
    RelationRef relation = state_.rows.FindRelation(row.relation);
    assert(relation != nullptr);
    state_.inlined_relations.try_emplace(relation->id, InlinedRelation{.table_id = table_.id});
    return relation;
  }

  absl::Status EndInlinedRow(const RowMergeResult::InlinedEnd& row) {
    const Datum id = Datum::Int64(row.row_id);
    return state_.rows.End(RelationOf(row), {&id, 1});
  }

  absl::Status ReturnInlinedRow(const RowMergeResult::InlinedEnd& row) {
    const RelationRef relation = RelationOf(row);
    const Datum id = Datum::Int64(row.row_id);
    VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> then, past_.rows.Get(relation, {&id, 1}));
    if (!then.has_value()) return absl::InternalError("a returning row is not there");
    then->values.Set(*relation->begin_column, Datum());
    then->values.Set(*relation->end_column, Datum());
    return state_.rows.Insert(relation, std::move(then->values));
  }

  Transaction::State& state_;
  const RestorePoint& past_;
  const LiveObject& table_;
};

// Whether a row that goes may be one that returns, from another place.
absl::StatusOr<bool> MayMoveRows(const TableState& now, const StoredDifference& difference) {
  if (difference.begun.empty() && difference.begun_rows.empty()) return false;
  std::set<int64_t> returning;
  for (const auto& [relation, id] : difference.begun_rows) returning.insert(id);
  for (const auto& row : difference.ended_rows) {
    if (!difference.begun.empty() ||
        (returning.contains(row.second) && !difference.begun_rows.contains(row)))
      return true;
  }
  for (const ShownFile& file : difference.ended) {
    if (file.has_snapshots || file.row_id_start < 0) return true;
    VARVE_ASSIGN_OR_RETURN(const bool is_new, IsOfInsert(now.view, now.table, file.begin));
    if (!is_new) return true;
  }
  return false;
}

absl::StatusOr<bool> CanExchangeFiles(const TableState& now, const StoredDifference& difference) {
  const auto ends_cleanly = [](const ShownFile& file) { return file.inlined_deletes.empty(); };
  if (!difference.changed.empty() || !std::ranges::all_of(difference.ended, ends_cleanly) ||
      !std::ranges::all_of(difference.begun, &ShownFile::is_plain)) {
    return false;
  }
  VARVE_ASSIGN_OR_RETURN(const bool may_move, MayMoveRows(now, difference));
  return !may_move;
}

std::set<int64_t> IdsOfShownFiles(const std::vector<ShownFile>& files) {
  std::set<int64_t> ids;
  for (const ShownFile& file : files) ids.insert(file.id);
  return ids;
}

// The next attempt would fail alike, unlike one after a crash or an outage.
bool IsLastingObstacle(const absl::Status& status) {
  return !absl::IsAborted(status) && !absl::IsCancelled(status) && !absl::IsUnavailable(status) &&
         !absl::IsDeadlineExceeded(status) && !absl::IsResourceExhausted(status);
}

// A client's flush or compaction can change values, in the past too. A tag keeps the originals.
absl::StatusOr<bool> DiffersFromTag(const LiveObject& table, const ReadView& past,
                                    const ReadView& tag, RowMerger* merger) {
  const TableState original{tag, table.id};
  VARVE_ASSIGN_OR_RETURN(const StoredDifference stored,
                         CompareStoredRows({past, table.id}, original));
  if (stored.empty()) return false;
  absl::StatusOr<RowMergeResult> rows =
      absl::FailedPreconditionError("this restore is by metadata alone");
  if (merger != nullptr) {
    rows = merger->Merge({.side = past,
                          .table = table.id,
                          .base = past.snapshot(),
                          .goal = original,
                          .only_counts = true});
  }
  if (rows.ok()) return rows->rows_added > 0 || rows->rows_deleted > 0;
  if (!IsLastingObstacle(rows.status())) return rows.status();
  return absl::FailedPreconditionError(StrCat(
      "the files of ", ObjectText(table),
      " have been rewritten, and cannot be compared with the tag's: ", MessageOf(rows.status()),
      "; --to=", past.snapshot(), " restores that snapshot as it reads now"));
}

}  // namespace

absl::StatusOr<RestoredContents> ApplyRowMerge(Transaction::State* state, const RestorePoint& past,
                                               const LiveObject& table, RowMergeResult rows) {
  assert(rows.conflict.empty() && state->options.row_merger != nullptr);
  VARVE_ASSIGN_OR_RETURN(const RestoredContents contents,
                         RowMergeStaging(state, past, table).Run(rows));
  state->merged_rows.push_back(std::make_shared<const RowMergeResult>(std::move(rows)));
  return contents;
}

absl::StatusOr<std::optional<RestoredContents>> RestoreByRows(Transaction::State* state,
                                                              const RestorePoint& past,
                                                              const LiveObject& table,
                                                              bool is_retyped,
                                                              const std::set<int64_t>& replaced) {
  RowMerger* const merger = state->options.row_merger;
  const TableState now{state->rows.base(), table.id};
  const std::optional<ReadView>& tag = state->options.tag;
  bool is_of_tag = past.is_of_tag;
  if (tag.has_value() && !is_of_tag) {
    VARVE_ASSIGN_OR_RETURN(is_of_tag, DiffersFromTag(table, past.rows.base(), *tag, merger));
  }
  if (merger == nullptr) return std::nullopt;
  const TableState then{is_of_tag ? *tag : past.rows.base(), table.id};
  VARVE_ASSIGN_OR_RETURN(const StoredDifference difference, CompareStoredRows(now, then));
  VARVE_ASSIGN_OR_RETURN(const bool can_exchange, CanExchangeFiles(now, difference));
  if (can_exchange && !is_of_tag && replaced.empty()) {
    RestoredContents contents;
    VARVE_ASSIGN_OR_RETURN(contents.files,
                           ExchangeFiles(state, past, table, IdsOfShownFiles(difference.ended),
                                         IdsOfShownFiles(difference.begun)));
    VARVE_ASSIGN_OR_RETURN(contents.inlined, RestoreInlinedRows(state, past, table.id));
    return contents;
  }
  RowMergeRequest request{.side = now.view,
                          .table = table.id,
                          .base = now.view.snapshot(),
                          .goal = then,
                          .step = state->rows.pending_snapshot(),
                          .skips_if_unchanged = true,
                          .replaces_files = is_retyped || !replaced.empty(),
                          .ending_files = replaced,
                          .target = now,
                          .identity = RowIdentity::kId,
                          .may_keep_files = !is_of_tag};
  if (!is_of_tag) {
    for (const auto& [relation, id] : difference.begun_rows)
      request.keepable_inlined.insert(relation);
  }
  absl::StatusOr<RowMergeResult> rows = merger->Merge(request);
  if (rows.ok() && rows->conflict.empty()) {
    VARVE_ASSIGN_OR_RETURN(const RestoredContents contents,
                           ApplyRowMerge(state, past, table, *std::move(rows)));
    return contents;
  }
  const absl::Status obstacle =
      rows.ok() ? absl::FailedPreconditionError(rows->conflict) : rows.status();
  const bool has_other_way = !is_of_tag && IsLastingObstacle(obstacle);
  return Within(
      StrCat(ObjectText(table), " cannot be restored to snapshot ", past.snapshot),
      absl::Status(obstacle.code(),
                   StrCat(MessageOf(obstacle),
                          has_other_way ? "; --metadata-only gives it its old files back, "
                                          "but table_changes may then refuse the snapshot"
                                        : "")));
}

}  // namespace varve
