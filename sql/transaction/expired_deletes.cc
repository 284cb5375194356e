#include "sql/transaction/expired_deletes.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "catalog/retained.h"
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

}  // namespace

absl::Status CheckDeletesAreKept(const ReadView& view, std::span<const Term> terms) {
  const std::optional<int64_t> table = FileConstant(terms, "table_id", Comparison::kEqual);
  const int64_t first =
      FileConstant(terms, "end_snapshot", Comparison::kGreaterOrEqual).value_or(0);
  if (!table.has_value() || first <= 0 ||
      !FileConstant(terms, "end_snapshot", Comparison::kLessOrEqual).has_value()) {
    return absl::OkStatus();
  }
  const CatalogState& state = *view.state();
  const auto snapshot = static_cast<SnapshotId>(first);
  const absl::Time now = absl::Now();
  VARVE_ASSIGN_OR_RETURN(const bool has_previous, SnapshotExists(state, snapshot - 1));
  if ((has_previous && IsRetained(state, snapshot - 1, now)) || IsCursor(state, snapshot, now)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const bool deletes, DeletesFrom(view, *table, first));
  if (!deletes) return absl::OkStatus();
  return MakeError(
      sqlstate::kObjectNotInPrerequisiteState,
      StrCat("the rows that snapshot ", first, " has deleted have expired with snapshot ",
             first - 1, ": read the table at snapshot ", first, ", and its changes from ",
             first + 1));
}

}  // namespace varve::sql
