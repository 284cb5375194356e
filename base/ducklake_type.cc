#include "base/ducklake_type.h"

#include <algorithm>
#include <array>
#include <span>

#include "base/strings.h"
#include "base/text.h"

namespace varve {
namespace {

struct NamedType {
  std::string_view name;
  TypeKind kind;
};

constexpr auto kScalarTypes = std::to_array<NamedType>({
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
});

// Types whose values are kept as text, though their order is not that of the text.
constexpr auto kOtherTypes = std::to_array<std::string_view>({
    "timetz",
    "list",
    "struct",
    "map",
    "variant",
    "geometry",
});

constexpr auto kGeometryKinds = std::to_array<std::string_view>({
    "point",
    "linestring",
    "polygon",
    "multipoint",
    "multilinestring",
    "multipolygon",
    "linestring z",
    "geometrycollection",
});

// From src/common/ducklake_types.cpp of DuckLake; timestamptz_ns came with 1.1.
constexpr auto kClientOnlyTypes =
    std::to_array<std::string_view>({"time_ns", "timestamptz_ns", "decimal", "unknown"});

bool IsAmongTypes(std::span<const std::string_view> names, std::string_view type) {
  return std::ranges::any_of(names,
                             [&](std::string_view name) { return EqualsIgnoreCase(name, type); });
}

// nullopt: not one of kScalarTypes, nor a decimal.
std::optional<Type> ScalarType(std::string_view name) {
  for (const NamedType& type : kScalarTypes) {
    if (EqualsIgnoreCase(type.name, name)) {
      return type.kind;
    }
  }
  const Type type = StartsWithIgnoreCase(name, "decimal(") ? TypeFromDeclaration(name) : Type();
  return type.kind() == TypeKind::kDecimal ? std::optional(type) : std::nullopt;
}

}  // namespace

bool IsDuckLakeType(std::string_view ducklake_type) {
  return HasBounds(ducklake_type) || IsAmongTypes(kOtherTypes, ducklake_type) ||
         IsAmongTypes(kGeometryKinds, ducklake_type);
}

bool IsClientColumnType(std::string_view ducklake_type) {
  if (StartsWithIgnoreCase(ducklake_type, "decimal(")) {  // only in lower case, and with a scale
    return ducklake_type.starts_with("decimal(") && ducklake_type.ends_with(')') &&
           std::ranges::count(ducklake_type, ',') == 1 && HasBounds(ducklake_type);
  }
  return HasBounds(ducklake_type) || IsAmongTypes(kOtherTypes, ducklake_type) ||
         IsAmongTypes(kClientOnlyTypes, ducklake_type);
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
