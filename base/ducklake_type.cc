#include "base/ducklake_type.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/strings.h"
#include "base/text.h"

namespace varve {
namespace {

using enum DuckLakeType::Support;

// Sources: the specification's data types, and src/common/ducklake_types.cpp of DuckLake.
constexpr auto kDuckLakeTypes = std::to_array<DuckLakeType>({
    {"boolean", TypeKind::kBoolean},
    {"int8", TypeKind::kInt8},
    {"int16", TypeKind::kInt16},
    {"int32", TypeKind::kInt32},
    {"int64", TypeKind::kInt64},
    {"int128", TypeKind::kInt128},
    {"uint8", TypeKind::kUInt8},
    {"uint16", TypeKind::kUInt16},
    {"uint32", TypeKind::kUInt32},
    {"uint64", TypeKind::kUInt64},
    {"uint128", TypeKind::kUInt128},
    {"float32", TypeKind::kFloat32},
    {"float64", TypeKind::kFloat64},
    {"date", TypeKind::kDate},
    {"time", TypeKind::kTime},
    {"timestamp", TypeKind::kTimestamp},
    {"timestamptz", TypeKind::kTimestampTz},
    {"timestamp_s", TypeKind::kTimestampS},
    {"timestamp_ms", TypeKind::kTimestampMs},
    {"timestamp_us", TypeKind::kTimestamp},
    {"timestamp_ns", TypeKind::kTimestampNs},
    {"interval", TypeKind::kInterval},
    {"varchar", TypeKind::kVarchar},
    {"json", TypeKind::kJson},
    {"blob", TypeKind::kBlob},
    {"uuid", TypeKind::kUuid},
    // Their values are kept as text, though their order is not that of the text.
    {"timetz"},
    {"list"},
    {"struct"},
    {"map"},
    {"variant"},
    {"geometry"},
    {.name = "time_ns", .support = kClientOnly},
    {.name = "decimal", .support = kClientOnly},  // with a precision and a scale, it has a kind
    {.name = "unknown", .support = kClientOnly},
    {.name = "timestamptz_ns", .support = kClientOnly, .since = "1.1"},
    {.name = "null", .support = kClientOnly, .since = "1.1"},
    {.name = "point", .support = kGeometryKind},
    {.name = "linestring", .support = kGeometryKind},
    {.name = "polygon", .support = kGeometryKind},
    {.name = "multipoint", .support = kGeometryKind},
    {.name = "multilinestring", .support = kGeometryKind},
    {.name = "multipolygon", .support = kGeometryKind},
    {.name = "linestring z", .support = kGeometryKind},
    {.name = "linestring_z", .support = kGeometryKind},
    {.name = "geometrycollection", .support = kGeometryKind},
});

// nullopt: it has no kind, and is no decimal.
std::optional<Type> ScalarType(std::string_view name) {
  if (!StartsWithIgnoreCase(name, "decimal(")) {
    const DuckLakeType* const type = FindDuckLakeType(name);
    return type != nullptr && type->kind.has_value() ? std::optional<Type>(*type->kind)
                                                     : std::nullopt;
  }
  const Type type = TypeFromDeclaration(name);
  return type.kind() == TypeKind::kDecimal ? std::optional(type) : std::nullopt;
}

}  // namespace

std::span<const DuckLakeType> DuckLakeTypes() {
  return kDuckLakeTypes;
}

const DuckLakeType* FindDuckLakeType(std::string_view ducklake_type) {
  const std::string_view name =
      StartsWithIgnoreCase(ducklake_type, "decimal(") ? "decimal" : ducklake_type;
  const auto* const found = std::ranges::find_if(
      kDuckLakeTypes, [&](const DuckLakeType& type) { return EqualsIgnoreCase(type.name, name); });
  return found == kDuckLakeTypes.end() ? nullptr : found;
}

bool IsDuckLakeType(std::string_view ducklake_type) {
  const DuckLakeType* const type = FindDuckLakeType(ducklake_type);
  return HasBounds(ducklake_type) || (type != nullptr && type->support != kClientOnly);
}

bool IsClientColumnType(std::string_view ducklake_type) {
  if (StartsWithIgnoreCase(ducklake_type, "decimal(")) {  // only in lower case, and with a scale
    return ducklake_type.starts_with("decimal(") && ducklake_type.ends_with(')') &&
           std::ranges::count(ducklake_type, ',') == 1 && HasBounds(ducklake_type);
  }
  const DuckLakeType* const type = FindDuckLakeType(ducklake_type);
  return type != nullptr && type->support != kGeometryKind;
}

Type TypeOfColumn(std::string_view ducklake_type) {
  return ScalarType(ducklake_type).value_or(TypeKind::kVarchar);
}

bool HasBounds(std::string_view ducklake_type) {
  return ScalarType(ducklake_type).has_value();
}

std::optional<Type> OrderedType(std::string_view ducklake_type) {
  const std::optional<Type> type = ScalarType(ducklake_type);
  return type == Type(TypeKind::kInterval) ? std::nullopt : type;
}

std::strong_ordering CompareAsClient(const Datum& a, const Datum& b) {
  const bool are_equal_floats = !a.is_null() && !b.is_null() &&
                                a.physical() == PhysicalType::kFloat64 &&
                                a.float64_value() == b.float64_value();
  return are_equal_floats ? std::strong_ordering::equal : CompareDatums(a, b);
}

absl::Status ParseBound(const Type& type, std::string_view text, std::string* scratch,
                        Datum* value) {
  return ParseDatum(type, text, BlobText::kEscaped, scratch, value);
}

std::string BoundText(const Type& type, const Datum& value, std::string_view text) {
  if (type.kind() != TypeKind::kBlob) {
    return std::string(text);
  }
  std::string escaped;
  for (const char c : value.bytes()) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = byte >= 0x20 && byte < 0x7f && c != '\\' && c != '\'' && c != '"';
    if (plain) {
      escaped.push_back(c);
    } else {
      StrAppend(&escaped, "\\x", absl::AsciiStrToUpper(BytesToHexString({&c, 1})));
    }
  }
  return escaped;
}

bool IsStruct(std::string_view type) {
  return EqualsIgnoreCase(type, "struct");
}

bool IsNestedType(std::string_view type) {
  return IsStruct(type) || EqualsIgnoreCase(type, "list") || EqualsIgnoreCase(type, "map");
}

std::string TypeToStore(std::string_view type) {
  std::string stored = AsciiStrToLower(type);
  std::erase(stored, ' ');
  return stored;
}

std::string FieldName(std::string_view type, size_t index) {
  return type == "list" ? "element" : (type == "map" ? (index == 0 ? "key" : "value") : "");
}

}  // namespace varve
