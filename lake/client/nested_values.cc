#include "lake/client/nested_values.h"

#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_version.h"
#include "lake/guard/violation.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/misread_values.h"
#include "lake/verify/rules.h"
#include "relations/inlined_names.h"

namespace varve {

absl::Status CheckNestedValues(const CommitView& commit) {
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!IsInlinedRowsRelation(*relation)) continue;
    // The lake's version is read only once there is a finding.
    MisreadValueFinder finder(&commit, {.is_read_by_duckdb_1 = true});
    VARVE_RETURN_IF_ERROR(
        commit.ForEachWritten(relation->id, [&](const VisitedRow& row) -> absl::Status {
          if (row.begin() != commit.last_snapshot(CommitView::Side::kAfter))
            return absl::OkStatus();
          VARVE_ASSIGN_OR_RETURN(std::vector<MisreadValue> values, finder.In(row));
          if (values.empty()) return absl::OkStatus();
          VARVE_ASSIGN_OR_RETURN(const std::string version,
                                 LakeVersion(commit.transaction().base()));
          if (!IsOpenToDuckDb15(version)) {
            VARVE_ASSIGN_OR_RETURN(values, MisreadValueFinder(&commit).In(row));
            if (values.empty()) return absl::OkStatus();
          }
          return InvalidCommit(
              InfoOf(values[0].is_nested ? Rule::kNestedValueUnreadable
                                         : Rule::kInlinedValueUnreadable)
                  .name,
              StrCat("DuckDB could not read an inlined value of table ",
                     ParseInlinedName(relation->name)->table_id, ", because ", values[0].cause),
              "set the table's data_inlining_row_limit to 0");
        }));
  }
  return absl::OkStatus();
}

}  // namespace varve
