#include "lake/statistics/statistics_rows.h"

#include <algorithm>
#include <cassert>
#include <nlohmann/json.hpp>

namespace varve {
namespace {

// A bound that the server sets may be that of a deleted row, so it is never exact.
void SetBound(const std::optional<PossibleValues::Bound>& bound, size_t column,
              std::optional<size_t> exactness, Row* row) {
  const Datum text = bound.has_value() ? Datum::Bytes(bound->text) : Datum();
  if ((*row)[column] == text) return;
  row->Set(column, text);
  if (exactness.has_value()) {
    row->Set(*exactness, bound.has_value() ? Datum::Bool(false) : Datum());
  }
}

bool NeedsBothBounds(const PossibleValues& range) {
  return range.order()->physical() != PhysicalType::kBytes;
}

}  // namespace

PossibleValues AllowedBy(const Row& statistics, const std::optional<Type>& order) {
  using namespace column_stats;  // NOLINT(google-build-using-namespace)
  assert(statistics.size() > kMaxIsExact);
  PossibleValues allowed(order);
  if (statistics[kContainsNull] != Datum::Bool(false)) allowed.AddNull();
  if (statistics[kContainsNan] != Datum::Bool(false)) allowed.AddNan();
  allowed.AddValues(TextOrNullOf(statistics[kMin]), TextOrNullOf(statistics[kMax]));
  return allowed;
}

bool HasSoundBounds(const Row& statistics, const PossibleValues& allowed, bool needs_both) {
  if (!allowed.order().has_value()) return true;
  const bool has_min = allowed.min().has_value();
  const bool has_max = allowed.max().has_value();
  return has_min != statistics[column_stats::kMin].is_null() &&
         has_max != statistics[column_stats::kMax].is_null() && !allowed.is_reversed() &&
         (has_min == has_max || !needs_both || !NeedsBothBounds(allowed));
}

Row CoverValues(Row statistics, const PossibleValues& needed, const CoverOptions& options) {
  using namespace column_stats;  // NOLINT(google-build-using-namespace)
  PossibleValues range = AllowedBy(statistics, needed.order());
  // Not NULL, though a NULL may be only possible: DuckDB would skip the check of SET NOT NULL.
  if (needed.has_nulls() && !range.has_nulls()) statistics.Set(kContainsNull, Datum::Bool(true));
  if (needed.has_nans() && !range.has_nans()) statistics.Set(kContainsNan, Datum::Bool(true));
  if (!needed.order().has_value()) return statistics;

  if (!HasSoundBounds(statistics, range, options.needs_both) ||
      (options.fills_unknown && !range.has_bounds()) ||
      (options.replaces_narrow && !range.CoversValues(needed))) {
    range.RemoveValues();
  }
  range.Add(needed);
  if (range.is_reversed() || (options.needs_both && NeedsBothBounds(range) &&
                              range.min().has_value() != range.max().has_value())) {
    range.RemoveValues();
  }
  const auto flag = [&](size_t column) {
    return options.has_exactness ? std::optional(column) : std::nullopt;
  };
  SetBound(range.min(), kMin, flag(kMinIsExact), &statistics);
  SetBound(range.max(), kMax, flag(kMaxIsExact), &statistics);
  return statistics;
}

Row NarrowToValues(Row statistics, const PossibleValues& needed) {
  using namespace column_stats;  // NOLINT(google-build-using-namespace)
  const PossibleValues allowed = AllowedBy(statistics, needed.order());
  const bool is_known = !needed.has_values() || (needed.min() && needed.max());
  if (!needed.order().has_value() || !is_known || !allowed.has_bounds() ||
      !allowed.CoversValues(needed) || needed.CoversValues(allowed)) {
    return statistics;
  }
  const auto flag = [&](size_t column) {
    return statistics[column].is_null() ? std::nullopt : std::optional(column);
  };
  SetBound(needed.min(), kMin, flag(kMinIsExact), &statistics);
  SetBound(needed.max(), kMax, flag(kMaxIsExact), &statistics);
  return statistics;
}

// {"bbox": {"xmin": 0.5, "xmax": null, …}, "types": ["point"]}
std::string UniteGeometries(std::string_view ours, std::string_view theirs) {
  using Json = nlohmann::ordered_json;
  if (ours.empty()) return std::string(theirs);
  Json united = Json::parse(ours, nullptr, /*allow_exceptions=*/false);
  Json other = Json::parse(theirs, nullptr, /*allow_exceptions=*/false);
  for (Json* const side : {&united, &other}) {
    if (!side->is_object() || !(*side)["bbox"].is_object() || !(*side)["types"].is_array()) {
      return std::string(ours);
    }
  }
  const Json before = united;
  for (const auto& [name, bound] : other["bbox"].items()) {
    if (!bound.is_number()) continue;
    Json& kept = united["bbox"][name];
    if (!kept.is_number() || (name.ends_with("min") ? bound < kept : kept < bound)) kept = bound;
  }
  Json& types = united["types"];
  for (const Json& type : other["types"]) {
    if (std::find(types.begin(), types.end(), type) == types.end()) types.push_back(type);
  }
  return united == before ? std::string(ours) : united.dump();
}

// [{"field_name": "root", "shredded_type": "float64", "contains_nan": false, …}]
std::optional<std::string> AllowNansInVariant(std::string_view fields) {
  using Json = nlohmann::ordered_json;
  Json parsed = Json::parse(fields, nullptr, /*allow_exceptions=*/false);
  if (!parsed.is_array()) return std::nullopt;
  bool has_changed = false;
  for (Json& field : parsed) {
    const auto flag = field.find("contains_nan");
    if (flag == field.end() || *flag != false) continue;
    *flag = true;
    has_changed = true;
  }
  return has_changed ? std::optional(parsed.dump()) : std::nullopt;
}

}  // namespace varve
