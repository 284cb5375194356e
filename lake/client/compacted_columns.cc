#include "lake/client/compacted_columns.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/lake_version.h"
#include "lake/guard/hidden_column_law.h"
#include "lake/guard/violation.h"
#include "lake/hidden_columns.h"

namespace varve {
namespace {

struct CompactedFiles {
  std::vector<HiddenColumns::File> inputs;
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
      table->second.inputs.push_back(HiddenColumns::File::Of(*before));
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(commit.ForEachChange(kDataFile, add));
  return tables;
}

absl::StatusOr<bool> LosesColumn(const CompactedFiles& files, const HiddenColumns& before,
                                 const HiddenColumns& after, int64_t column, bool spans_versions) {
  for (const HiddenColumns::File& input : files.inputs) {
    VARVE_ASSIGN_OR_RETURN(const bool is_hidden, before.IsHiddenBy(input, column, spans_versions));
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

absl::Status CheckCompactionKeepsColumns(const CommitView& commit) {
  VARVE_ASSIGN_OR_RETURN(const auto tables, ReadCompactedFiles(commit));
  for (const auto& [table, files] : tables) {
    VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(commit.transaction().base()));
    VARVE_ASSIGN_OR_RETURN(const auto before,
                           HiddenColumns::Read(&commit, CommitView::Side::kBefore, table));
    VARVE_ASSIGN_OR_RETURN(const auto after,
                           HiddenColumns::Read(&commit, CommitView::Side::kAfter, table));
    for (const int64_t column : before.ShownAt(commit.last_snapshot(CommitView::Side::kBefore))) {
      VARVE_ASSIGN_OR_RETURN(const bool is_lost, LosesColumn(files, before, after, column,
                                                             MergesSpanSchemaVersions(version)));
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
