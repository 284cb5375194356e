#include "lake/commit/initial_defaults.h"

#include <string>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/text.h"
#include "catalog/commit_view.h"

namespace varve {
namespace {

std::string DefaultAs(std::string_view type, const VisitedRow& earlier) {
  const std::string_view text = earlier.Text("initial_default");
  std::string scratch;
  Datum value;
  const bool is_widened_float =
      TypeOfColumn(earlier.Text("column_type")).kind() == TypeKind::kFloat32 &&
      TypeOfColumn(type).kind() == TypeKind::kFloat64 &&
      ParseBound(TypeKind::kFloat32, text, &scratch, &value).ok();
  return is_widened_float ? ToText(TypeKind::kFloat64, value) : std::string(text);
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
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kColumn, [&](const VisitedRow& column) {
    if (!column.is_live() || column.begin() <= commit.last_snapshot(CommitView::Side::kBefore)) {
      return absl::OkStatus();
    }
    return commit.ForEachRow(CommitView::Side::kBefore, kColumn, {column.Key(0), column.Key(1)},
                             VersionSet::kLive, [&](const VisitedRow& earlier) {
                               const Datum& sent = column.Value(position);
                               if (earlier.Value(position).is_null() ||
                                   (!sent.is_null() && sent != earlier.Value(position))) {
                                 return absl::OkStatus();
                               }
                               const std::string kept =
                                   DefaultAs(column.Text("column_type"), earlier);
                               if (sent == Datum::Bytes(kept)) return absl::OkStatus();
                               corrected.push_back({std::string(column.version().handle),
                                                    column.begin(), Row(column.values())});
                               corrected.back().row.SetBytes(position, kept);
                               return absl::OkStatus();
                             });
  }));
  for (const auto& [name, begin, row] : corrected) {
    VARVE_RETURN_IF_ERROR(rows->Update(relation, {.handle = name, .begin = begin}, row.values()));
  }
  return absl::OkStatus();
}

}  // namespace varve
