#include "lake/guard/hidden_column_law.h"

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "lake/guard/violation.h"
#include "lake/hidden_columns.h"

namespace varve {
namespace {

using Side = CommitView::Side;

constexpr std::string_view kHiddenColumnRule = "hidden-column";

struct CompactedFiles {
  std::map<int64_t, SnapshotId> inputs;  // with their begins
  std::vector<int64_t> outputs;
};

// By table.
absl::StatusOr<std::map<int64_t, CompactedFiles>> ReadCompactedFiles(const CommitView& commit) {
  std::map<int64_t, CompactedFiles> tables;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSnapshotChanges, [&](const VisitedRow& snapshot) {
    for (const Action& action :
         ParseChangesMade(snapshot.Text("changes_made")).value_or(std::vector<Action>())) {
      if (action.operation == Operation::kMergeAdjacent ||
          action.operation == Operation::kRewriteDelete ||
          action.operation == Operation::kCompactTable) {
        tables[action.id];
      }
    }
    return absl::OkStatus();
  }));
  if (tables.empty()) return tables;
  const auto add = [&](const VisitedRow* before, const VisitedRow* after) {
    const auto table = tables.find((before != nullptr ? before : after)->Key(0));
    if (table == tables.end()) return absl::OkStatus();
    if (before == nullptr) {
      table->second.outputs.push_back(after->Key(1));
    } else if (before->is_live() && (after == nullptr || !after->is_live())) {
      table->second.inputs[before->Key(1)] = before->begin();
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(commit.ForEachChange(kDataFile, add));
  return tables;
}

absl::StatusOr<bool> LosesColumn(const CompactedFiles& files, const HiddenColumns& before,
                                 const HiddenColumns& after, int64_t column) {
  for (const auto& [input, begin] : files.inputs) {
    VARVE_ASSIGN_OR_RETURN(const bool is_hidden, before.IsHiddenBy(input, begin, column));
    if (!is_hidden) continue;
    for (const int64_t output : files.outputs) {
      VARVE_ASSIGN_OR_RETURN(const bool is_kept, after.IsHeldBy(output, column));
      if (!is_kept) return true;
    }
    break;
  }
  return false;
}

}  // namespace

absl::Status CheckReturningColumns(const CommitView& commit) {
  std::map<int64_t, std::set<int64_t>> returning;  // by table
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kColumn, [&](const VisitedRow& column) {
    if (column.is_live()) returning[column.Key(0)].insert(column.Key(1));
    return absl::OkStatus();
  }));
  for (auto& [table, columns] : returning) {
    VARVE_ASSIGN_OR_RETURN(const auto before, HiddenColumns::Read(&commit, Side::kBefore, table));
    const std::set<int64_t> shown = before.ShownAt(commit.last_snapshot(Side::kBefore));
    if (shown.empty()) continue;  // the table is new or returns, and its files begin with it
    for (const int64_t column : shown) columns.erase(column);
    VARVE_ASSIGN_OR_RETURN(const auto after, HiddenColumns::Read(&commit, Side::kAfter, table));
    VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> files, after.FindLiveFilesHiding(columns));
    VARVE_ASSIGN_OR_RETURN(const auto rows, after.FindInlinedRowsHiding(columns));
    if (files.empty() && rows.empty()) continue;
    return InvalidCommit(kHiddenColumnRule,
                         StrCat("a dropped column of table ", table,
                                " returns, and rows that were added since have values of it, which "
                                "DuckDB's compaction would lose"),
                         "bring the column back with 'varve restore' on main");
  }
  return absl::OkStatus();
}

absl::Status CheckCompactionKeepsColumns(const CommitView& commit) {
  VARVE_ASSIGN_OR_RETURN(const auto tables, ReadCompactedFiles(commit));
  for (const auto& [table, files] : tables) {
    VARVE_ASSIGN_OR_RETURN(const auto before, HiddenColumns::Read(&commit, Side::kBefore, table));
    VARVE_ASSIGN_OR_RETURN(const auto after, HiddenColumns::Read(&commit, Side::kAfter, table));
    for (const int64_t column : before.ShownAt(commit.last_snapshot(Side::kBefore))) {
      VARVE_ASSIGN_OR_RETURN(const bool is_lost, LosesColumn(files, before, after, column));
      if (!is_lost) continue;
      return InvalidCommit(
          kHiddenColumnRule,
          StrCat("the compaction would lose the values of column ", column, " of table ", table),
          "first write its rows again, by an UPDATE that sets a column to itself");
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
