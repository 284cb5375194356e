#include "lake/commit/initial_defaults.h"

#include <string>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/altered_columns.h"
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
  if (!commit.adds_snapshot() || !commit.Changes(kColumn)) return absl::OkStatus();
  const RelationRef relation = rows->directory()->FindById(kColumn);
  const size_t position = *relation->columns.Find("initial_default");
  struct Corrected {
    std::string name;
    SnapshotId begin = 0;
    Row row;
  };
  std::vector<Corrected> corrected;
  VARVE_RETURN_IF_ERROR(ForEachAlteredColumn(commit, [&](const VisitedRow& earlier,
                                                         const VisitedRow& column) {
    const Datum& sent = column.Value(position);
    if (column.begin() <= commit.last_snapshot(CommitView::Side::kBefore) ||
        earlier.Value(position).is_null() || (!sent.is_null() && sent != earlier.Value(position))) {
      return;
    }
    const std::string kept = DefaultAs(column.Text("column_type"), earlier);
    if (sent == Datum::Bytes(kept)) return;
    corrected.push_back(
        {std::string(column.version().handle), column.begin(), Row(column.values())});
    corrected.back().row.SetBytes(position, kept);
  }));
  for (const auto& [name, begin, row] : corrected) {
    VARVE_RETURN_IF_ERROR(rows->Update(relation, {.handle = name, .begin = begin}, row.values()));
  }
  return absl::OkStatus();
}

}  // namespace varve
