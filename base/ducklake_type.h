// DuckLake's types of columns, by their names in ducklake_column ("int64", "decimal(12,2)",
// "struct"), and the texts in which its statistics and defaults hold their values (DuckLake 1.0
// specification, data types). Some of the names mean another type in SQL: int8 is a tinyint here.
//
// Pure functions; any thread. Names are case-insensitive unless said otherwise.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/datum.h"
#include "base/type.h"

namespace varve {

struct DuckLakeType {
  enum class Support : uint8_t {
    kEverywhere,
    kClientOnly,    // DuckLake's client loads it; native transactions do not create it
    kGeometryKind,  // the specification lists it; the client does not load it
  };
  std::string_view name;
  std::optional<TypeKind> kind;  // nullopt: its values are not read here
  Support support = Support::kEverywhere;
  std::string_view since = "1.0";
};
// Every type of DuckLake 1.0 and 1.1.
std::span<const DuckLakeType> DuckLakeTypes();
// Null: it is none of them.
const DuckLakeType* FindDuckLakeType(std::string_view ducklake_type);

// Whether it is a type of DuckLake 1.0, nested ones by their bare name.
bool IsDuckLakeType(std::string_view ducklake_type);
// Whether DuckLake's client, of 1.0 or 1.1, can load a column of this type. It has types that the
// specification lacks (time_ns), and knows no kind of geometry (point) as a type.
bool IsClientColumnType(std::string_view ducklake_type);
// The type of a column's values; VARCHAR for nested types and names unknown here.
Type TypeOfColumn(std::string_view ducklake_type);
// Whether values of the type have an order, so that bounds say something.
bool HasBounds(std::string_view ducklake_type);
// The type that bounds are compared by where all clients must agree on the order; nullopt: they do
// not. DuckDB compares intervals with months taken for 30 days.
std::optional<Type> OrderedType(std::string_view ducklake_type);

// The order of two values of one type in DuckDB: that of CompareDatums, but -0.0 equals 0.0.
std::strong_ordering CompareAsClient(const Datum& a, const Datum& b);

bool IsStruct(std::string_view ducklake_type);
bool IsNestedType(std::string_view ducklake_type);  // struct, list, map

// A type as it is stored: lower case, without blanks.
std::string TypeToStore(std::string_view ducklake_type);
// The name of a field that has none of its own: a list's is "element", a map's are "key" and
// "value"; empty for structs. Requires: a type as it is stored.
std::string FieldName(std::string_view ducklake_type, size_t index);

// Reads a bound as DuckLake's client writes it: blobs as ASCII with \xNN for other bytes,
// everything else as base/text.h does. `scratch` as for ParseDatum. InvalidArgument: no value of
// the type.
absl::Status ParseBound(const Type& type, std::string_view text, std::string* scratch,
                        Datum* value);
// Writes one: the text given, except for blobs. `value` is what `text` reads as.
std::string BoundText(const Type& type, const Datum& value, std::string_view text);

}  // namespace varve
