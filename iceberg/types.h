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

// The type under which values of a type are served. nullopt: format version 2 has none.
std::optional<Type> ToIcebergType(const Type& type);
std::optional<Type> ToIcebergType(std::string_view ducklake_type);
// Whether DuckDB stores values of the type as the specification wants those of its Iceberg type.
bool IsStoredAsServed(const Type& type);
// Whether the specification lets a column change from one Iceberg type to the other.
bool IsPromotable(const std::optional<Type>& from, const std::optional<Type>& to);

// The rest requires a result of ToIcebergType.

std::string IcebergTypeName(const Type& type);
// Whether DuckLake's text is of a value that Iceberg lacks: an infinite date or timestamp, or the
// time 24:00.
bool IsOutOfRange(const Type& type, std::string_view text);

// The binary single-value serialization. Requires: not NULL, and in range.
std::string EncodeSingleValue(const Type& type, const Datum& value);

}  // namespace varve::iceberg
