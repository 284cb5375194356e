#include "lake/access/float_widening.h"

#include <algorithm>
#include <cassert>
#include <cmath>
#include <string>
#include <string_view>

#include "absl/strings/numbers.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

struct BoundColumns {
  std::string_view value;
  std::string_view is_exact;
  bool is_lower = false;
};
constexpr BoundColumns kBoundColumns[] = {{"min_value", "min_is_exact", true},
                                          {"max_value", "max_is_exact", false}};

// A looser bound is true too, unless it claims to be exact. An unknown one claims nothing.
bool StaysTrue(const VisitedRow& before, const VisitedRow& after, const BoundColumns& bound) {
  const bool claims_exact = after.Value(bound.is_exact) == Datum::Bool(true);
  if (claims_exact && before.Value(bound.is_exact) != Datum::Bool(true)) return false;
  if (after.Value(bound.value) == before.Value(bound.value)) return true;
  if (after.Value(bound.value).is_null()) return true;
  float narrow = 0;
  double wide = 0;
  if (!absl::SimpleAtof(ToAbsl(before.Text(bound.value)), &narrow) ||
      !absl::SimpleAtod(ToAbsl(after.Text(bound.value)), &wide)) {
    return false;
  }
  const auto widened = static_cast<double>(narrow);
  if (wide == widened || (std::isnan(wide) && std::isnan(widened))) return true;
  return !claims_exact && (bound.is_lower ? wide < widened : wide > widened);
}

}  // namespace

absl::StatusOr<bool> FloatWidening::Explains(const VisitedRow& before, const VisitedRow& after) {
  assert(before.relation().id == kFileColumnStats);
  const Schema& columns = before.relation().columns;
  for (size_t i = 0; i < columns.num_columns(); ++i) {
    const std::string_view name = columns.column(i).name;
    const auto is_column = [&](const BoundColumns& bound) {
      return name == bound.value || name == bound.is_exact;
    };
    if (before.Value(i) != after.Value(i) && std::ranges::none_of(kBoundColumns, is_column)) {
      return false;
    }
  }
  for (const BoundColumns& bound : kBoundColumns) {
    if (!StaysTrue(before, after, bound)) return false;
  }
  VARVE_ASSIGN_OR_RETURN(const TypeChange change,
                         ChangeOf(before.Int("table_id"), before.Int("column_id")));
  const bool is_erased = after.Value("min_value").is_null() && after.Value("max_value").is_null();
  return change == TypeChange::kFloatToDouble || (change == TypeChange::kOther && is_erased);
}

absl::StatusOr<FloatWidening::TypeChange> FloatWidening::ChangeOf(int64_t table, int64_t column) {
  if (!commit_.adds_snapshot()) return TypeChange::kNone;
  if (const auto known = changes_.find({table, column}); known != changes_.end()) {
    return known->second;
  }
  std::string old_type;
  const auto read_old = [&](const VisitedRow& row) {
    old_type = row.Text("column_type");
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(commit_.ForEachRow(CommitView::Side::kBefore, kColumn, {table, column},
                                           VersionSet::kLive, read_old));
  const SnapshotId last = commit_.last_snapshot(CommitView::Side::kBefore);
  TypeChange change = TypeChange::kNone;
  const auto read_new = [&](const VisitedRow& row) {
    const std::string_view type = row.Text("column_type");
    if (row.begin() <= last || row.begin() >= row.end() || old_type.empty() || type == old_type) {
      return absl::OkStatus();
    }
    if (TypeOfColumn(old_type).kind() == TypeKind::kFloat32 &&
        TypeOfColumn(type).kind() == TypeKind::kFloat64) {
      change = TypeChange::kFloatToDouble;
    } else if (change == TypeChange::kNone) {
      change = TypeChange::kOther;
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(commit_.ForEachRow(CommitView::Side::kAfter, kColumn, {table, column},
                                           VersionSet::kBoth, read_new));
  return changes_[{table, column}] = change;
}

}  // namespace varve
