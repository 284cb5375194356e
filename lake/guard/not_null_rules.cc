#include "lake/guard/not_null_rules.h"

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/guard/violation.h"
#include "lake/statistics/live_nulls.h"
#include "lake/verify/rules.h"

namespace varve {
namespace {

// Of the column's live row in the relation, before the commit.
absl::StatusOr<bool> WasFalse(const CommitView& commit, const VisitedRow& column,
                              RelationId relation, std::string_view flag) {
  return commit.AnyRow(
      CommitView::Side::kBefore, relation, {column.Key(0), column.Key(1)}, VersionSet::kLive,
      [&](const VisitedRow& row) { return row.Value(flag) == Datum::Bool(false); });
}

}  // namespace

absl::StatusOr<bool> BecomesNotNull(const CommitView& commit, const VisitedRow& column) {
  if (!column.is_live() || column.Value("nulls_allowed") != Datum::Bool(false)) return false;
  VARVE_ASSIGN_OR_RETURN(const bool was_not_null,
                         WasFalse(commit, column, kColumn, "nulls_allowed"));
  return !was_not_null;
}

absl::StatusOr<bool> ForbidsPossibleNulls(const CommitView& commit, const VisitedRow& column) {
  VARVE_ASSIGN_OR_RETURN(const bool is_new, BecomesNotNull(commit, column));
  if (!is_new) return false;
  VARVE_ASSIGN_OR_RETURN(const bool has_no_nulls,
                         WasFalse(commit, column, kTableColumnStats, "contains_null"));
  return !has_no_nulls;
}

absl::Status NullInNewNotNull(int64_t table, int64_t column, std::string_view place) {
  return InvalidCommit(InfoOf(Rule::kNullInNotNullColumn).name,
                       StrCat("column ", column, " of table ", table,
                              " becomes NOT NULL, but has a NULL in ", place),
                       "update or delete those rows, and run ducklake_rewrite_data_files with "
                       "delete_threshold => 0");
}

absl::Status CheckNewNotNulls(const CommitView& commit) {
  if (!commit.adds_one_snapshot()) return absl::OkStatus();  // a dump may hold a damaged lake
  std::map<std::pair<int64_t, NullEvidence>, std::set<int64_t>> columns;  // first by table
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kColumn, [&](const VisitedRow& row) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const bool is_at_risk, ForbidsPossibleNulls(commit, row));
    if (!is_at_risk) return absl::OkStatus();
    // A client that has seen statistics with NULLs must have read the rows.
    VARVE_ASSIGN_OR_RETURN(
        const bool has_statistics,
        commit.AnyRow(CommitView::Side::kBefore, kTableColumnStats, {row.Key(0), row.Key(1)},
                      VersionSet::kLive, [](const VisitedRow& stats) {
                        return !stats.Value("contains_null").is_null();
                      }));
    columns[{row.Key(0), has_statistics ? NullEvidence::kProof : NullEvidence::kAnyInLiveFile}]
        .insert(row.Key(1));
    return absl::OkStatus();
  }));
  for (const auto& [search, ids] : columns) {
    const auto [table, evidence] = search;
    VARVE_ASSIGN_OR_RETURN(const auto nulls, FindLiveNulls(commit, table, ids, evidence));
    if (nulls.empty()) continue;
    const auto& [column, place] = *nulls.begin();
    return NullInNewNotNull(
        table, column,
        StrCat(place, evidence == NullEvidence::kProof ? "" : ", perhaps in a deleted row"));
  }
  return absl::OkStatus();
}

}  // namespace varve
