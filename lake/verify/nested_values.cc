// Inlined values that DuckDB misreads.
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/misread_values.h"
#include "lake/verify/checks.h"
#include "relations/handle.h"

namespace varve {

absl::Status CheckInlinedValues(VerifyRun* run) {
  const CommitView lake(run->view().state());
  for (const RelationRef& relation : run->view().relations().relations()) {
    if (!IsInlinedRowsRelation(*relation) || run->IsDamaged(relation->id)) continue;
    MisreadValueFinder finder(&lake);
    const auto check = [&](const VisitedRow& row) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(const std::vector<MisreadValue> values, finder.In(row));
      if (values.empty() || !run->axis().FirstIn({row.begin(), row.end()}).has_value()) {
        return absl::OkStatus();
      }
      run->Report(
          values[0].is_nested ? Rule::kNestedValueUnreadable : Rule::kInlinedValueUnreadable,
          relation->name, HandleToText(*relation, row.version().handle),
          StrCat("DuckDB misreads ", relation->columns.column(values[0].position).name,
                 ", because ", values[0].cause));
      return absl::OkStatus();
    };
    VARVE_RETURN_IF_ERROR(
        lake.ForEachRow(CommitView::Side::kAfter, relation->id, {}, VersionSet::kBoth, check));
  }
  return absl::OkStatus();
}

}  // namespace varve
