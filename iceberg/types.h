// Iceberg's primitive types and their values (Iceberg table specification, appendices A and D).
//
// A Type stands for Iceberg's of the same meaning: kInt32 is `int`, kBlob is `binary`.
//
// Thread-safety: free functions.
#pragma once

#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <string_view>

#include "base/datum.h"
#include "base/type.h"

namespace varve::iceberg {

using Json = nlohmann::ordered_json;

// nullopt: format version 2 has no type under which all engines read these values.
std::optional<Type> ToIcebergType(const Type& type);
std::optional<Type> ToIcebergType(std::string_view ducklake_type);

// Whether engines read a file's values of one type as the other.
bool IsPromotable(const std::optional<Type>& from, const std::optional<Type>& to);

// The rest requires a result of ToIcebergType.

std::string IcebergTypeName(const Type& type);
// `name`: unique in the Avro schema.
Json AvroTypeOf(const Type& type, std::string_view name);

// Whether DuckLake's text is of a value that Iceberg lacks: an infinite date or timestamp, or the
// time 24:00.
bool IsOutOfRange(const Type& type, std::string_view text);

// The binary single-value serialization. Requires: not NULL, and in range.
std::string EncodeSingleValue(const Type& type, const Datum& value);

// A value that stands for a column which a file lacks.
struct Constant {
  std::string avro;
  Json json;

  // Also false, the empty string and the epoch.
  bool is_zero() const { return avro.find_first_not_of('\0') == std::string::npos; }
};
// nullopt: the text is no value of the type that engines read exactly in both forms.
std::optional<Constant> ParseConstant(const Type& type, std::string_view text);

}  // namespace varve::iceberg
