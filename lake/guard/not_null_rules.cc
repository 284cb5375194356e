#include "lake/guard/not_null_rules.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "lake/guard/violation.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/live_nulls.h"
#include "lake/verify/rules.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// Of the column's live row in the relation, before the commit.
absl::StatusOr<bool> WasFalse(const CommitView& commit, const VisitedRow& column,
                              RelationId relation, std::string_view flag) {
  return commit.AnyRow(
      CommitView::Side::kBefore, relation, {column.Key(0), column.Key(1)}, VersionSet::kLive,
      [&](const VisitedRow& row) { return row.Value(flag) == Datum::Bool(false); });
}

absl::Status CheckAllowsNull(const CommitView& commit, int64_t table, int64_t column,
                             std::string_view place) {
  VARVE_ASSIGN_OR_RETURN(const bool is_forbidden,
                         commit.AnyRow(CommitView::Side::kAfter, kColumn, {table, column},
                                       VersionSet::kLive, [](const VisitedRow& row) {
                                         return row.Value("nulls_allowed") == Datum::Bool(false) &&
                                                row.Value("parent_column").is_null();
                                       }));
  if (!is_forbidden) return absl::OkStatus();
  return InvalidCommit(InfoOf(Rule::kNullInNotNullColumn).name,
                       StrCat("column ", column, " of table ", table,
                              " is NOT NULL, but would get a NULL from ", place),
                       "leave those rows out, or run ALTER TABLE … DROP NOT NULL first");
}

absl::Status CheckNullsOfAddedFiles(const CommitView& commit) {
  std::map<std::pair<int64_t, int64_t>, std::vector<int64_t>> files;  // by table and column
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kFileColumnStats, [&](const VisitedRow& row) {
    if (row.Int("null_count") > 0) files[{row.Key(0), row.Key(1)}].push_back(row.Key(2));
    return absl::OkStatus();
  }));
  std::set<int64_t> inserted;
  if (files.empty()) return absl::OkStatus();
  // A compaction or a rewrite only moves the NULLs that a damaged lake has.
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSnapshotChanges, [&](const VisitedRow& row) {
    for (const Action& action :
         ParseChangesMade(row.Text("changes_made")).value_or(std::vector<Action>())) {
      if (action.operation == Operation::kInsert) inserted.insert(action.id);
    }
    return absl::OkStatus();
  }));
  std::set<int64_t> whole_files;  // new ones, of which the commit deletes no row
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, [&](const VisitedRow& file) {
    if (file.is_live() && inserted.contains(file.Key(0)) &&
        file.begin() > commit.last_snapshot(CommitView::Side::kBefore)) {
      whole_files.insert(file.Key(1));
    }
    return absl::OkStatus();
  }));
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDeleteFile, [&](const VisitedRow& deletes) {
    whole_files.erase(deletes.Int("data_file_id"));
    return absl::OkStatus();
  }));
  for (const auto& [column, ids] : files) {
    const auto id =
        std::ranges::find_if(ids, [&](int64_t one) { return whole_files.contains(one); });
    if (id == ids.end()) continue;
    VARVE_RETURN_IF_ERROR(
        CheckAllowsNull(commit, column.first, column.second, StrCat("data file ", *id)));
  }
  return absl::OkStatus();
}

absl::Status CheckNullsOfInlinedRows(const CommitView& commit, const RelationSchema& inlined) {
  std::set<size_t> with_nulls;  // by position
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(inlined.id, [&](const VisitedRow& row) {
    if (!row.is_live() || row.begin() <= commit.last_snapshot(CommitView::Side::kBefore)) {
      return absl::OkStatus();
    }
    for (size_t i = 0; i < row.values().size(); ++i) {
      if (inlined.in_payload[i] && row.Value(i).is_null()) with_nulls.insert(i);
    }
    return absl::OkStatus();
  }));
  if (with_nulls.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::vector<StoredTree> columns, StoredColumnsOf(commit, inlined));
  for (const StoredTree& column : columns) {
    if (!with_nulls.contains(column.position)) continue;
    VARVE_RETURN_IF_ERROR(CheckAllowsNull(commit, ParseInlinedName(inlined.name)->table_id,
                                          column.tree.id, "an inlined row"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckAddedNulls(const CommitView& commit) {
  if (!commit.adds_one_snapshot()) return absl::OkStatus();  // a dump may hold a damaged lake
  VARVE_RETURN_IF_ERROR(CheckNullsOfAddedFiles(commit));
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!IsInlinedRowsRelation(*relation)) continue;
    VARVE_RETURN_IF_ERROR(CheckNullsOfInlinedRows(commit, *relation));
  }
  return absl::OkStatus();
}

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
                       "update or delete those rows in a transaction of its own; if that is not "
                       "enough, run ducklake_rewrite_data_files with delete_threshold => 0");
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
