#include "lake/inlined_shape.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "lake/codec/inlined_value.h"

namespace varve {
namespace {

absl::StatusOr<std::vector<ShapeColumn>> ShapeAt(const CommitView& commit, int64_t table,
                                                 SnapshotId snapshot) {
  std::vector<ShapeColumn> columns;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(
      CommitView::Side::kAfter, kColumn, {table}, VersionSet::kBoth, [&](const VisitedRow& row) {
        if (IsVisible(row.begin(), row.end(), snapshot)) {
          columns.push_back({.id = row.Int("column_id"),
                             .parent = row.Int("parent_column"),
                             .order = row.Int("column_order"),
                             .name = std::string(row.Text("column_name")),
                             .type = std::string(row.Text("column_type"))});
        }
        return absl::OkStatus();
      }));
  std::ranges::sort(columns, {}, [](const ShapeColumn& column) {
    return std::tuple(column.parent, column.order, column.id);
  });
  return columns;
}

// An integer that does not fit the older type is refused by it, but a double would be rounded.
bool KeepsValues(const ShapeColumn& then, const ShapeColumn& now) {
  const bool rounds = TypeOfColumn(then.type).kind() == TypeKind::kFloat32 && then.type != now.type;
  return then.id == now.id && !rounds;
}

}  // namespace

bool ShapeColumn::prevents_inlining() const {
  return PreventsInlining(type, parent < 0 ? std::string_view(name) : "");
}

bool InlinedShape::TakesInserts() const {
  for (size_t i = 0; i < current.size(); ++i) {
    const ShapeColumn& now = current[i];
    if (now.parent < 0) {
      if (i >= made_for.size() || !KeepsValues(made_for[i], now)) return false;
      continue;
    }
    // A nested value is text, which names its fields.
    const auto then = std::ranges::find(made_for, now.id, &ShapeColumn::id);
    if (then == made_for.end() || then->name != now.name || then->type != now.type) return false;
  }
  return true;
}

absl::StatusOr<InlinedShape> FindInlinedShape(const CommitView& commit, int64_t table,
                                              int64_t schema_version) {
  constexpr auto kAfter = CommitView::Side::kAfter;
  std::optional<SnapshotId> begin;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(kAfter, kSchemaVersions, {table, schema_version},
                                          VersionSet::kLive, [&](const VisitedRow& row) {
                                            begin = row.begin();
                                            return absl::OkStatus();
                                          }));
  InlinedShape shape;
  if (begin.has_value()) {
    shape.made_at = *begin;
    VARVE_ASSIGN_OR_RETURN(shape.made_for, ShapeAt(commit, table, *begin));
  }
  VARVE_ASSIGN_OR_RETURN(shape.current, ShapeAt(commit, table, commit.last_snapshot(kAfter)));
  return shape;
}

}  // namespace varve
