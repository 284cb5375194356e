#include "lake/statistics/column_history.h"

#include <algorithm>
#include <cassert>
#include <cmath>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "lake/widened_float.h"

namespace varve {
namespace {

bool IsIntegerKind(TypeKind kind) {
  return kind >= TypeKind::kInt8 && kind <= TypeKind::kUInt128;
}

bool IsFloatKind(TypeKind kind) {
  return kind == TypeKind::kFloat32 || kind == TypeKind::kFloat64;
}

// Dates and timestamps without a zone, the coarsest first; 0 for other types.
int ResolutionOf(TypeKind kind) {
  switch (kind) {
    case TypeKind::kDate: return 1;
    case TypeKind::kTimestampS: return 2;
    case TypeKind::kTimestampMs: return 3;
    case TypeKind::kTimestamp: return 4;
    case TypeKind::kTimestampNs: return 5;
    default: return 0;
  }
}

// Whether casting a value gives the same as reading its text with the new type. Any type can become
// JSON, but that puts most values in quotes.
bool CastKeepsText(std::string_view from_name, std::string_view to_name) {
  const auto is_text = [](std::string_view name) { return name == "varchar" || name == "json"; };
  if (from_name == to_name || (is_text(from_name) && is_text(to_name))) return true;
  if (!HasBounds(from_name) || !HasBounds(to_name)) return false;
  const Type from = TypeOfColumn(from_name);
  const Type to = TypeOfColumn(to_name);
  if (from == to) return true;
  if (IsIntegerKind(from.kind())) {
    return IsIntegerKind(to.kind()) || IsFloatKind(to.kind()) || to.kind() == TypeKind::kDecimal;
  }
  if (from.kind() == TypeKind::kDecimal) {
    return to.kind() == TypeKind::kDecimal && to.scale() >= from.scale();
  }
  return ResolutionOf(from.kind()) > 0 && ResolutionOf(to.kind()) >= ResolutionOf(from.kind());
}

// Requires: the text is a number.
double DoubleOf(std::string_view text) {
  std::string scratch;
  Datum value;
  [[maybe_unused]] const absl::Status read = ParseBound(TypeKind::kFloat64, text, &scratch, &value);
  assert(read.ok());
  return value.float64_value();
}

// Where the text may stand for a float or for a double, the bound takes in both.
void WidenFloatBound(bool is_max, bool may_be_double, std::optional<std::string>* bound,
                     bool* is_exact) {
  std::optional<std::string> wide = bound->has_value() ? AsFloat64(**bound) : std::nullopt;
  if (!wide.has_value() || wide == *bound) return;
  if (may_be_double) *is_exact = false;
  if (!may_be_double || (DoubleOf(*wide) > DoubleOf(**bound)) == is_max) *bound = std::move(wide);
}

// Whether it is a float's text, or the float's value where that differs.
bool MayBeOfFloat(std::string_view text) {
  std::string scratch;
  Datum narrow;
  if (!ParseBound(TypeKind::kFloat32, text, &scratch, &narrow).ok() ||
      !std::isfinite(narrow.float64_value())) {
    return false;
  }
  const double shown = DoubleOf(ToText(TypeKind::kFloat32, narrow));
  const double bound = DoubleOf(text);
  return shown != narrow.float64_value() && (bound == shown || bound == narrow.float64_value());
}

// A timestamp without an offset stands for another instant in each reader's time zone.
void ForgetLocalTime(std::optional<std::string>* bound, bool* is_exact) {
  if (!bound->has_value() || (*bound)->ends_with("infinity")) return;
  if ((*bound)->find_first_of("+-", (*bound)->find(':')) != std::string::npos) return;
  bound->reset();
  *is_exact = false;
}

// DuckDB cuts the nanoseconds of a value towards 1970, but those of a text towards the past.
bool HasNanosecondsBefore1970(std::string_view text) {
  constexpr size_t kMicrosecondDigits = 6;
  const size_t point = text.find('.');
  return point != std::string_view::npos && text.size() - point - 1 > kMicrosecondDigits &&
         text < "1970";
}

}  // namespace

bool ColumnHistory::was_retyped() const {
  return std::ranges::any_of(versions, [&](const Version& one) { return one.type != type(); });
}

const ColumnHistory::Version* ColumnHistory::At(SnapshotId snapshot) const {
  const auto found = std::ranges::find_if(
      versions, [&](const Version& one) { return IsVisible(one.interval, snapshot); });
  return found == versions.end() ? nullptr : &*found;
}

std::optional<Type> ColumnHistory::order() const {
  const std::optional<Type> ordered = OrderedType(type());
  return ordered == Type(TypeKind::kBlob) ? std::nullopt : ordered;
}

bool ColumnHistory::may_hold_nans() const {
  return IsFloatKind(TypeOfColumn(type()).kind());
}

bool ColumnHistory::decides_filters() const {
  const std::optional<Type> ordered = order();
  if (!ordered.has_value()) return type() == "geometry";
  return ordered->kind() != TypeKind::kInt128 && ordered->kind() != TypeKind::kUInt128;
}

bool ColumnHistory::answers_aggregates() const {
  const std::optional<Type> ordered = order();
  return is_live() && !parent.has_value() && ordered.has_value() &&
         ordered->physical() != PhysicalType::kBytes && ordered->kind() != TypeKind::kBoolean &&
         ordered->kind() != TypeKind::kUuid;
}

OwnedBounds ColumnHistory::UnderLatestType(SnapshotId first, SnapshotId last,
                                           OwnedBounds bounds) const {
  assert(first <= last);
  const Type latest = TypeOfColumn(type());
  const auto is_in_range = [&](const Version& version) {
    return version.interval.begin <= last && version.interval.end > first;
  };
  const bool may_be_latest = std::ranges::any_of(
      versions, [&](const Version& one) { return is_in_range(one) && one.type == type(); });
  // Also after a restore has made it a float again, the past still reads the bounds as doubles.
  const bool is_read_as_double =
      latest.kind() == TypeKind::kFloat64 || std::ranges::any_of(versions, [&](const Version& one) {
        return one.type == "float64" && one.interval.end > first + 1;
      });
  for (const Version& version : versions) {
    if (!is_in_range(version) || version.type == "null") continue;  // which has no values
    const Type written = TypeOfColumn(version.type);
    if (written.kind() == TypeKind::kFloat32 && is_read_as_double) {
      WidenFloatBound(/*is_max=*/false, may_be_latest, &bounds.min, &bounds.is_exact);
      WidenFloatBound(/*is_max=*/true, may_be_latest, &bounds.max, &bounds.is_exact);
    } else if (type().starts_with("timestamptz") && version.type != type() &&
               (ResolutionOf(written.kind()) > 0 || version.type == "timestamptz")) {
      ForgetLocalTime(&bounds.min, &bounds.is_exact);
      ForgetLocalTime(&bounds.max, &bounds.is_exact);
    } else if (!CastKeepsText(version.type, type()) && !CastKeepsText(type(), version.type) &&
               !(IsFloatKind(written.kind()) && IsFloatKind(latest.kind()))) {
      // A restore can narrow a type again. Rows of the wider one are then read with their own.
      return {.is_exact = false};
    }
  }
  return bounds;
}

OwnedBounds ColumnHistory::OfAddedFile(OwnedBounds bounds) const {
  if (type() == "timestamp" && (HasNanosecondsBefore1970(bounds.min.value_or("")) ||
                                HasNanosecondsBefore1970(bounds.max.value_or("")))) {
    return {.is_exact = false};
  }
  if (type() != "float64") return bounds;
  for (const bool is_max : {false, true}) {
    std::optional<std::string>& bound = is_max ? bounds.max : bounds.min;
    if (!bound.has_value() || !MayBeOfFloat(*bound)) continue;
    bounds.is_exact = false;
    WidenFloatBound(is_max, /*may_be_double=*/true, &bound, &bounds.is_exact);
  }
  return bounds;
}

bool IsLiveTable(const ColumnHistories& columns) {
  return std::ranges::any_of(columns, [](const auto& entry) { return entry.second.is_live(); });
}

absl::StatusOr<ColumnHistories> ReadColumnHistories(const CommitView& lake, CommitView::Side side,
                                                    int64_t table) {
  ColumnHistories columns;
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(side, kColumn, {table}, VersionSet::kBoth, [&](const VisitedRow& row) {
        ColumnHistory& column = columns[row.Key(1)];
        column.id = row.Key(1);
        if (const int64_t parent = row.Int("parent_column"); parent >= 0) column.parent = parent;
        ColumnHistory::Version version{.interval = {.begin = row.begin(), .end = row.end()},
                                       .name = std::string(row.Text("column_name")),
                                       .type = TypeToStore(row.Text("column_type")),
                                       .order = row.Int("column_order")};
        if (const Datum& value = row.Value("initial_default"); !value.is_null()) {
          version.initial_default = value.bytes();
        }
        column.versions.push_back(std::move(version));
        return absl::OkStatus();
      }));
  // A field's id is above that of its parent, which is therefore complete when it is asked.
  for (auto& [id, column] : columns) {
    std::ranges::sort(column.versions, {}, [](const ColumnHistory::Version& version) {
      return std::tuple(version.interval.begin, version.interval.end);
    });
    if (const auto parent = columns.find(column.parent.value_or(-1)); parent != columns.end()) {
      column.is_repeated = parent->second.is_repeated || !IsStruct(parent->second.type());
      column.parent_has_default =
          parent->second.parent_has_default ||
          parent->second.versions.back().initial_default.value_or("NULL") != "NULL";
    }
  }
  return columns;
}

}  // namespace varve
