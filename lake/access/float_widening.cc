#include "lake/access/float_widening.h"

#include <algorithm>
#include <cassert>
#include <cmath>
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

// An unknown or looser bound is true too, unless it claims to be exact.
bool StaysTrue(const VisitedRow& before, const VisitedRow& after, const BoundColumns& bound) {
  const bool claims_exact = after.Value(bound.is_exact) == Datum::Bool(true);
  if (claims_exact && before.Value(bound.is_exact) != Datum::Bool(true)) return false;
  if (after.Value(bound.value) == before.Value(bound.value)) return true;
  if (after.Value(bound.value).is_null()) return !claims_exact;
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
  return IsWidened(before.Int("table_id"), before.Int("column_id"));
}

absl::StatusOr<bool> FloatWidening::IsWidened(int64_t table, int64_t column) {
  if (const auto known = is_widened_.find({table, column}); known != is_widened_.end()) {
    return known->second;
  }
  const auto has_type = [](const VisitedRow& row, TypeKind kind) {
    return TypeOfColumn(row.Text("column_type")).kind() == kind;
  };
  const SnapshotId last = commit_.last_snapshot(CommitView::Side::kBefore);
  VARVE_ASSIGN_OR_RETURN(
      const bool was_float,
      commit_.AnyRow(CommitView::Side::kBefore, kColumn, {table, column}, VersionSet::kLive,
                     [&](const VisitedRow& row) { return has_type(row, TypeKind::kFloat32); }));
  VARVE_ASSIGN_OR_RETURN(const bool becomes_double,
                         commit_.AnyRow(CommitView::Side::kAfter, kColumn, {table, column},
                                        VersionSet::kBoth, [&](const VisitedRow& row) {
                                          return row.begin() > last && row.begin() < row.end() &&
                                                 has_type(row, TypeKind::kFloat64);
                                        }));
  return is_widened_[{table, column}] = commit_.adds_snapshot() && was_float && becomes_double;
}

}  // namespace varve
