#include "refs/merge/type_changes.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "base/ducklake_type.h"
#include "lake/definitions.h"
#include "lake/type_conversion.h"

namespace varve {
namespace {

// The name of the first column of `known` for whose conversion, or absence, `is_wanted` holds.
std::optional<std::string> FindColumn(
    const ObjectDefinition& known, const ObjectDefinition& now,
    absl::FunctionRef<bool(std::optional<Conversion>)> is_wanted) {
  const RelationSchema& columns = *BuiltinRelationById(kColumn);
  const auto type_of = [&](const Row& row) {
    return TypeToStore(TextOf(columns, row, "column_type"));
  };
  const std::map<int64_t, Row> shown = now.Columns();
  for (const auto& [id, column] : known.Columns()) {
    const auto later = shown.find(id);
    if (is_wanted(later == shown.end() ? std::nullopt
                                       : std::optional(ConversionBetween(
                                             type_of(column), type_of(later->second))))) {
      return std::string(TextOf(columns, column, "column_name"));
    }
  }
  return std::nullopt;
}

}  // namespace

std::string FindNarrowedColumn(const ObjectDefinition& known, const ObjectDefinition& now) {
  return FindColumn(known, now, [](auto how) { return how == Conversion::kNarrowing; })
      .value_or("");
}

bool HidesValues(const ObjectDefinition& known, const ObjectDefinition& now) {
  return FindColumn(known, now, [](auto how) { return how != Conversion::kExact; }).has_value();
}

bool ChangesBounds(const ObjectDefinition& known, const ObjectDefinition& now) {
  return FindColumn(known, now, [](auto how) { return how >= Conversion::kInexact; }).has_value();
}

}  // namespace varve
