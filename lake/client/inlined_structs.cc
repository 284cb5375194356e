#include "lake/client/inlined_structs.h"

#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/client/row_edits.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/misread_values.h"

namespace varve {
namespace {

absl::Status RespellNewRows(bool escapes_backslashes, RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_snapshot()) return absl::OkStatus();
  RowEdits edits;
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!relation->dynamic || !IsInlinedRowsRelation(*relation)) continue;
    MisreadValueFinder finder(&commit);
    const auto respell = [&](const VisitedRow& row) -> absl::Status {
      if (row.begin() <= commit.last_snapshot(CommitView::Side::kBefore)) return absl::OkStatus();
      VARVE_ASSIGN_OR_RETURN(const std::vector<MisreadValue> values,
                             finder.In(row, /*is_inserted=*/escapes_backslashes));
      std::optional<Row> changed;
      for (const MisreadValue& value : values) {
        const std::optional<Datum> correction = value.correction();
        if (!correction.has_value()) continue;
        if (!changed.has_value()) changed.emplace(row.values());
        changed->Set(value.position, *correction);
      }
      if (changed.has_value()) edits.Replace(row, *std::move(changed));
      return absl::OkStatus();
    };
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation->id, respell));
  }
  return edits.ApplyTo(rows);
}

}  // namespace

absl::Status RespellInlinedStructs(RowTransaction* rows) {
  return RespellNewRows(/*escapes_backslashes=*/true, rows);
}

absl::Status RespellUnreadableValues(RowTransaction* rows) {
  return RespellNewRows(/*escapes_backslashes=*/false, rows);
}

}  // namespace varve
