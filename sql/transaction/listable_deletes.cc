#include "sql/transaction/listable_deletes.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "catalog/retained.h"
#include "lake/restore_marker.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

std::optional<int64_t> FileConstant(std::span<const Term> terms, std::string_view column,
                                    Comparison op) {
  const std::optional<size_t> place = BuiltinRelationById(kDataFile)->columns.Find(column);
  const auto term = std::ranges::find_if(terms, [&](const Term& one) {
    return one.column == place && one.op == op && !one.constants[0].is_null();
  });
  return term == terms.end() ? std::nullopt : std::optional(term->constants[0].int64_value());
}

absl::StatusOr<bool> DeletesFrom(const ReadView& view, int64_t table, int64_t snapshot) {
  const auto is_delete = [&](const Action& action) {
    return action.id == table && (action.operation == Operation::kDelete ||
                                  action.operation == Operation::kInlinedDelete);
  };
  return CommitView(view.state())
      .AnyRow(CommitView::Side::kBefore, kSnapshotChanges, {snapshot}, VersionSet::kLive,
              [&](const VisitedRow& row) {
                const auto actions = ParseChangesMade(row.Text("changes_made"));
                return actions.ok() && std::ranges::any_of(*actions, is_delete);
              });
}

// A lease stands at the last snapshot that its holder has read, and a range may begin there.
bool IsCursor(const CatalogState& state, SnapshotId snapshot, absl::Time now) {
  return std::ranges::any_of(*state.pins, [&](const auto& named) {
    const Pin& pin = named.second;
    return pin.snapshot == snapshot && pin.expires.has_value() && !IsExpired(pin, now);
  });
}

absl::Status CheckNoneHaveExpired(const ReadView& view, int64_t table, int64_t first) {
  if (first <= 0) return absl::OkStatus();
  const CatalogState& state = *view.state();
  const auto snapshot = static_cast<SnapshotId>(first);
  const absl::Time now = absl::Now();
  VARVE_ASSIGN_OR_RETURN(const bool has_previous, SnapshotExists(state, snapshot - 1));
  if ((has_previous && IsRetained(state, snapshot - 1, now)) || IsCursor(state, snapshot, now)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const bool deletes, DeletesFrom(view, table, first));
  if (!deletes) return absl::OkStatus();
  return MakeError(
      sqlstate::kObjectNotInPrerequisiteState,
      StrCat("the rows that snapshot ", first, " has deleted have expired with snapshot ",
             first - 1, ": read the table at snapshot ", first, ", and its changes from ",
             first + 1));
}

absl::StatusOr<std::set<SnapshotId>> FindDrops(const CommitView& lake, int64_t table, int64_t first,
                                               int64_t last) {
  std::set<SnapshotId> ends;
  std::set<SnapshotId> begins;
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(
      CommitView::Side::kBefore, kTable, {table}, VersionSet::kBoth, [&](const VisitedRow& row) {
        begins.insert(row.begin());
        if (std::cmp_greater_equal(row.end(), first) && std::cmp_less_equal(row.end(), last)) {
          ends.insert(row.end());
        }
        return absl::OkStatus();
      }));
  std::erase_if(ends, [&](SnapshotId end) { return begins.contains(end); });
  return ends;
}

absl::Status CheckDropsAreListable(const ReadView& view, int64_t table, int64_t first,
                                   int64_t last) {
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return absl::OkStatus();
  const CommitView lake(view.state());
  VARVE_ASSIGN_OR_RETURN(const std::set<SnapshotId> drops, FindDrops(lake, table, first, last));
  if (drops.empty()) return absl::OkStatus();
  const auto check = [&](const VisitedRow& file) -> absl::Status {
    if (!drops.contains(file.end())) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_inlined_deletes,
                           lake.AnyRow(CommitView::Side::kBefore, inlined->id, {file.Key(1)},
                                       VersionSet::kLive, [](const VisitedRow&) { return true; }));
    if (!has_inlined_deletes) return absl::OkStatus();
    return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                     StrCat("snapshot ", file.end(),
                            " has dropped the table, whose inlined deletes make DuckDB list that "
                            "wrongly: read the changes up to snapshot ",
                            file.end() - 1, ", delete all rows, and go on from ", file.end() + 1));
  };
  return lake.ForEachRow(CommitView::Side::kBefore, kDataFile, {table}, VersionSet::kEnded, check);
}

absl::Status CheckRestoresAreListable(const ReadView& view, int64_t table, int64_t first,
                                      int64_t last) {
  const Term from_first{.column = 0,
                        .op = Comparison::kGreaterOrEqual,
                        .constants = Row(std::array{Datum::Int64(first)})};
  const Term to_last{.column = 0,
                     .op = Comparison::kLessOrEqual,
                     .constants = Row(std::array{Datum::Int64(last)})};
  std::set<SnapshotId> restores;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kSnapshotChanges, {"commit_extra_info"},
                 {.predicate = Predicate({from_first, to_last})}, [&](const RowReader& row) {
                   if (row.Text(0).find(kMetadataRestoreMarker) != std::string_view::npos)
                     restores.insert(row.begin());
                 }));
  if (restores.empty()) return absl::OkStatus();
  const auto check = [&](const VisitedRow& file) -> absl::Status {
    const SnapshotId restore = restores.contains(file.begin()) ? file.begin() : file.end();
    if (!restores.contains(restore)) return absl::OkStatus();
    return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                     StrCat("snapshot ", restore,
                            " has restored the table by metadata alone, which DuckDB would list "
                            "wrongly: read the table at snapshot ",
                            restore, ", and its changes from ", restore + 1));
  };
  return CommitView(view.state())
      .ForEachRow(CommitView::Side::kBefore, kDataFile, {table}, VersionSet::kBoth, check);
}

}  // namespace

absl::Status CheckDeletesAreListable(const ReadView& view, std::span<const Term> terms) {
  const std::optional<int64_t> table = FileConstant(terms, "table_id", Comparison::kEqual);
  const auto first = FileConstant(terms, "end_snapshot", Comparison::kGreaterOrEqual);
  const auto last = FileConstant(terms, "end_snapshot", Comparison::kLessOrEqual);
  if (!table.has_value() || !first.has_value() || !last.has_value()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(CheckNoneHaveExpired(view, *table, *first));
  VARVE_RETURN_IF_ERROR(CheckRestoresAreListable(view, *table, *first, *last));
  return CheckDropsAreListable(view, *table, *first, *last);
}

}  // namespace varve::sql
