#include "lake/known_bounds.h"

#include <optional>
#include <string>
#include <vector>

#include "base/ducklake_type.h"
#include "base/text.h"
#include "lake/bounds_collector.h"
#include "lake/codec/inlined_value.h"

namespace varve {
namespace {

// What an inlined value, of a relation that keeps it as `stored`, reads as.
absl::Status ReadInlined(const Type& stored, const Datum& value, std::string_view text,
                         const Type& type, std::string* scratch, Datum* read) {
  if (stored == type) {
    *read = value;
    return absl::OkStatus();
  }
  if (type.physical() == PhysicalType::kBytes) {
    *read = Datum::Bytes(text);
    return absl::OkStatus();
  }
  return ParseDatum(type, text, BlobText::kHex, scratch, read);
}

}  // namespace

ColumnBounds BoundsOfInlined(std::span<const Datum> values, const Type& stored,
                             std::string_view column_type) {
  const Type type = TypeOfColumn(column_type);
  BoundsCollector bounds(type);
  std::vector<std::string> texts;  // borrowed by the collector
  std::vector<std::string> scratch(values.size());
  texts.reserve(values.size());
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i].is_null()) {
      bounds.AddValue(column_type, std::nullopt);
      continue;
    }
    BoundsCollector::Bound bound = {.is_exact = true};
    bound.text = texts.emplace_back(TextOfInlined(stored, values[i]));
    if (ReadInlined(stored, values[i], bound.text, type, &scratch[i], &bound.value).ok()) {
      bounds.AddValue(column_type, bound);
    } else {  // the column had another type then: unknown
      bounds.Add({.contains_null = false});
    }
  }
  return bounds.Take();
}

}  // namespace varve
