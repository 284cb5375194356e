#include "refs/merge/row_difference.h"

#include <algorithm>

#include "base/status.h"

namespace varve {

bool RowDifference::MayHaveDone(const Acts& acts) const {
  using enum Act;
  return !listed_.has_value() || std::ranges::any_of(*listed_, [&](Act act) {
    return acts.contains(act) || act == kRestore || act == kRepair || act == kDrop;
  });
}

absl::StatusOr<const StoredDifference*> RowDifference::Stored() {
  using enum Act;
  if (!stored_.has_value() && !MayHaveDone({kCreate, kInsert, kDelete, kFlush, kCompact}))
    stored_.emplace();
  if (!stored_.has_value()) {
    VARVE_ASSIGN_OR_RETURN(stored_, CompareStoredRows(from_, to_));
  }
  return &*stored_;
}

absl::StatusOr<bool> RowDifference::IsStoredAlike() {
  VARVE_ASSIGN_OR_RETURN(const StoredDifference* const stored, Stored());
  return stored->empty() && !stored->has_new_ids;
}

absl::StatusOr<std::optional<RowDifference::Counts>> RowDifference::Count(Matching matching) {
  return Count(matching, std::nullopt);
}

absl::StatusOr<std::optional<RowDifference::Counts>> RowDifference::Count(
    Matching matching, std::optional<SnapshotId> columns_at) {
  if (merger_ == nullptr) return std::nullopt;
  const absl::StatusOr<RowMergeResult> rows =
      merger_->Merge({.side = from_.view,
                      .table = from_.table,
                      .base = from_.view.snapshot(),
                      .goal = to_,
                      .columns_at = columns_at,
                      .only_counts = true,
                      .counts_by_ids = matching == Matching::kByIdsAndValues});
  if (absl::IsFailedPrecondition(rows.status())) return std::nullopt;
  VARVE_RETURN_IF_ERROR(rows.status());
  return Counts{.added = rows->rows_added, .deleted = rows->rows_deleted};
}

absl::StatusOr<bool> RowDifference::ChangesRows() {
  using enum Act;
  VARVE_ASSIGN_OR_RETURN(const StoredDifference* const stored, Stored());
  if (stored->empty()) return false;
  if (stored->least_growth > 0 || stored->most_growth < 0) return true;
  // The deletes of a transaction that also flushes are not listed.
  const bool has_same_count = stored->least_growth == stored->most_growth;
  if (!MayHaveDone({kInsert, kDelete}) && (has_same_count || !MayHaveDone({kFlush}))) return false;
  VARVE_ASSIGN_OR_RETURN(const std::optional<Counts> counts, Count());
  return !counts.has_value() || counts->added > 0 || counts->deleted > 0;
}

absl::StatusOr<Acts> RowDifference::Describe() {
  VARVE_ASSIGN_OR_RETURN(const StoredDifference* const stored, Stored());
  const bool only_adds =
      stored->ended.empty() && stored->changed.empty() && stored->ended_rows.empty();
  std::optional<Counts> counts;
  if (!only_adds) {
    const absl::StatusOr<std::optional<Counts>> read = Count();
    // A merge must not start again, while main is written, for its report alone.
    if (!absl::IsAborted(read.status())) VARVE_RETURN_IF_ERROR(read.status());
    counts = read.value_or(std::nullopt);
  }
  const Counts least =
      counts.value_or(Counts{.added = stored->least_growth, .deleted = -stored->most_growth});
  Acts acts;
  if (least.added > 0) acts.insert(Act::kInsert);
  if (least.deleted > 0) acts.insert(Act::kDelete);
  return acts;
}

absl::StatusOr<bool> RowDifference::ChangesColumnsOf(SnapshotId snapshot) {
  VARVE_ASSIGN_OR_RETURN(const StoredDifference* const stored, Stored());
  if (stored->empty()) return false;
  VARVE_ASSIGN_OR_RETURN(const std::optional<Counts> counts, Count(Matching::kByValues, snapshot));
  return !counts.has_value() || counts->added > 0 || counts->deleted > 0;
}

absl::StatusOr<bool> RowDifference::StoresRows() {
  VARVE_ASSIGN_OR_RETURN(const StoredDifference* const stored, Stored());
  return !stored->begun.empty() || !stored->begun_rows.empty();
}

absl::StatusOr<bool> RowDifference::AddsRows(Matching matching) {
  VARVE_ASSIGN_OR_RETURN(const StoredDifference* const stored, Stored());
  if (stored->least_growth > 0) return true;
  const auto only_loses_rows = [](const auto& file) {
    return file.first.id == file.second.id && !file.first.spans;
  };
  if (!MayHaveDone({Act::kInsert}) || (stored->begun.empty() && stored->begun_rows.empty() &&
                                       std::ranges::all_of(stored->changed, only_loses_rows))) {
    return false;
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<Counts> counts, Count(matching));
  return !counts.has_value() || counts->added > 0;
}

absl::StatusOr<bool> RowDifference::MayAddOldRows(int64_t first_new_id) {
  VARVE_ASSIGN_OR_RETURN(const StoredDifference* const stored, Stored());
  const auto is_old = [&](const auto& row) { return row.second < first_new_id; };
  const auto has_returned = [](const auto& file) { return file.first.id != file.second.id; };
  if (std::ranges::any_of(stored->begun_rows, is_old) ||
      std::ranges::any_of(stored->changed, has_returned)) {
    return true;
  }
  for (const ShownFile& file : stored->begun) {
    if (file.has_snapshots || file.row_id_start < first_new_id) return true;
    VARVE_ASSIGN_OR_RETURN(const bool is_new, IsOfInsert(to_.view, to_.table, file.begin));
    if (!is_new) return true;
  }
  return false;
}

}  // namespace varve
