#include "lake/client/initial_defaults.h"

#include <string>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/altered_columns.h"
#include "lake/client/row_edits.h"
#include "lake/widened_float.h"

namespace varve {
namespace {

std::string DefaultAs(std::string_view type, const VisitedRow& earlier) {
  const std::string text(earlier.Text("initial_default"));
  const bool is_widened_float =
      TypeOfColumn(earlier.Text("column_type")).kind() == TypeKind::kFloat32 &&
      TypeOfColumn(type).kind() == TypeKind::kFloat64;
  return is_widened_float ? AsFloat64(text).value_or(text) : text;
}

}  // namespace

absl::Status KeepInitialDefaults(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_snapshot()) return absl::OkStatus();
  RowEdits edits;
  const auto keep_default = [&](const VisitedRow& earlier, const VisitedRow& column) {
    const Datum& stored = earlier.Value("initial_default");
    const Datum& sent = column.Value("initial_default");
    if (column.begin() <= commit.last_snapshot(CommitView::Side::kBefore) || stored.is_null() ||
        (!sent.is_null() && sent != stored)) {
      return;
    }
    const std::string kept = DefaultAs(column.Text("column_type"), earlier);
    if (sent != Datum::Bytes(kept)) edits.Update(column, {{"initial_default", Datum::Bytes(kept)}});
  };
  VARVE_RETURN_IF_ERROR(ForEachAlteredColumn(commit, keep_default));
  return edits.ApplyTo(rows);
}

}  // namespace varve
