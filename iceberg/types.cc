#include "iceberg/types.h"

#include <algorithm>
#include <bit>
#include <cassert>
#include <cmath>
#include <cstdint>
#include <limits>

#include "absl/strings/escaping.h"
#include "base/coding.h"
#include "base/ducklake_type.h"
#include "base/strings.h"
#include "base/text.h"
#include "iceberg/avro.h"

namespace varve::iceberg {
namespace {

using enum TypeKind;

std::string BigEndianBytes(uint128_t value) {
  std::string bytes;
  PutBigEndian(&bytes, static_cast<uint64_t>(value >> 64));
  PutBigEndian(&bytes, static_cast<uint64_t>(value));
  return bytes;
}

int128_t UnscaledValueOf(const Datum& value) {
  return value.physical() == PhysicalType::kInt64 ? value.int64_value() : value.int128_value();
}

// In two's complement.
size_t BytesNeededFor(int128_t value) {
  size_t bytes = 1;
  for (value = value < 0 ? ~value : value; value > std::numeric_limits<int8_t>::max();
       value >>= 8) {
    ++bytes;
  }
  return bytes;
}

size_t BytesOfDecimal(const Type& type) {
  int128_t largest = 0;
  for (int digit = 0; digit < type.precision(); ++digit) largest = largest * 10 + 9;
  return BytesNeededFor(largest);
}

std::string EncodeDecimal(const Datum& value, size_t bytes) {
  return BigEndianBytes(static_cast<uint128_t>(UnscaledValueOf(value)))
      .substr(sizeof(int128_t) - bytes);
}

std::string EncodeAsAvro(const Type& type, const Datum& value) {
  if (type.kind() == kDecimal) return EncodeDecimal(value, BytesOfDecimal(type));
  AvroEncoder avro;
  switch (type.physical()) {
    case PhysicalType::kInt64: avro.Long(value.int64_value()); break;
    case PhysicalType::kBytes: avro.Bytes(value.bytes()); break;
    default: avro.Fixed(EncodeSingleValue(type, value));
  }
  return avro.data();
}

// null: JSON has no form for it.
Json EncodeAsJson(const Type& type, const Datum& value) {
  std::string text = ToText(type, value);
  switch (type.kind()) {
    case kBoolean: return value.bool_value();
    case kInt32:
    case kInt64: return value.int64_value();
    case kFloat32:
    case kFloat64:
      return std::isfinite(value.float64_value()) ? Json(value.float64_value()) : Json();
    case kBlob: return absl::BytesToHexString(ToAbsl(value.bytes()));
    case kDate:
    case kTimestamp:
    case kTimestampTz:
      if (text.find('-') != 4 || text.find("(BC)") != std::string::npos) return {};
      std::ranges::replace(text, ' ', 'T');
      return type.kind() == kTimestampTz ? text + ":00" : text;
    default: return text;
  }
}

}  // namespace

std::optional<Type> ToIcebergType(const Type& type) {
  switch (type.kind()) {
    case kInt8:
    case kInt16:
    case kUInt8:
    case kUInt16: return kInt32;
    case kTimestampS:
    case kTimestampMs: return kTimestamp;
    case kJson: return kVarchar;
    case kUInt32:  // Trino reads the largest as -1
    case kUInt64:
    case kInt128:
    case kUInt128:
    case kTimestampNs:
    case kInterval:
    case kText: return std::nullopt;
    default: return type;
  }
}

std::optional<Type> ToIcebergType(std::string_view ducklake_type) {
  const Type type = TypeOfColumn(ducklake_type);
  const bool is_unknown = type.kind() == kVarchar && !EqualsIgnoreCase(ducklake_type, "varchar");
  return is_unknown ? std::nullopt : ToIcebergType(type);
}

bool IsPromotable(const std::optional<Type>& from, const std::optional<Type>& to) {
  if (!from.has_value() || !to.has_value()) return false;
  if (from->kind() == kDecimal && to->kind() == kDecimal) {
    return from->scale() == to->scale() && from->precision() <= to->precision();
  }
  return from == to || (from->kind() == kInt32 && to->kind() == kInt64) ||
         (from->kind() == kFloat32 && to->kind() == kFloat64);
}

std::string IcebergTypeName(const Type& type) {
  assert(ToIcebergType(type) == type);
  switch (type.kind()) {
    case kBoolean: return "boolean";
    case kInt32: return "int";
    case kInt64: return "long";
    case kFloat32: return "float";
    case kFloat64: return "double";
    case kDecimal: return StrCat("decimal(", int{type.precision()}, ",", int{type.scale()}, ")");
    case kDate: return "date";
    case kTime: return "time";
    case kTimestamp: return "timestamp";
    case kTimestampTz: return "timestamptz";
    case kUuid: return "uuid";
    case kBlob: return "binary";
    default: return "string";
  }
}

Json AvroTypeOf(const Type& type, std::string_view name) {
  switch (type.kind()) {
    case kDecimal:
      return {{"type", "fixed"},
              {"name", name},
              {"size", BytesOfDecimal(type)},
              {"logicalType", "decimal"},
              {"precision", type.precision()},
              {"scale", type.scale()}};
    case kUuid: return {{"type", "fixed"}, {"name", name}, {"size", 16}, {"logicalType", "uuid"}};
    case kDate: return {{"type", "int"}, {"logicalType", "date"}};
    case kTime: return {{"type", "long"}, {"logicalType", "time-micros"}};
    case kTimestamp:
    case kTimestampTz:
      return {{"type", "long"},
              {"logicalType", "timestamp-micros"},
              {"adjust-to-utc", type.kind() == kTimestampTz}};
    case kBlob: return "bytes";
    default: return IcebergTypeName(type);
  }
}

bool IsOutOfRange(const Type& type, std::string_view text) {
  switch (type.kind()) {
    case kDate:
    case kTimestamp:
    case kTimestampTz: return text.find("infinity") != std::string_view::npos;
    case kTime: return text.starts_with("24:");
    default: return false;
  }
}

std::string EncodeSingleValue(const Type& type, const Datum& value) {
  assert(!value.is_null() && value.physical() == type.physical());
  std::string bytes;
  switch (type.kind()) {
    case kBoolean: bytes.push_back(value.bool_value() ? '\1' : '\0'); break;
    case kInt32:
    case kDate: PutLittleEndian(&bytes, static_cast<uint32_t>(value.int64_value())); break;
    case kFloat32:
      PutLittleEndian(&bytes, std::bit_cast<uint32_t>(static_cast<float>(value.float64_value())));
      break;
    case kFloat64: PutLittleEndian(&bytes, std::bit_cast<uint64_t>(value.float64_value())); break;
    case kDecimal: return EncodeDecimal(value, BytesNeededFor(UnscaledValueOf(value)));
    case kUuid:
      return BigEndianBytes(static_cast<uint128_t>(value.int128_value()) ^ uint128_t{1} << 127);
    case kVarchar:
    case kBlob: return std::string(value.bytes());
    default: PutLittleEndian(&bytes, static_cast<uint64_t>(value.int64_value()));
  }
  return bytes;
}

std::optional<Constant> ParseConstant(const Type& type, std::string_view text) {
  std::string scratch;
  Datum value;
  if (IsOutOfRange(type, text) || !ParseBound(type, text, &scratch, &value).ok()) {
    return std::nullopt;
  }
  // PyIceberg rounds Avro's doubles to floats.
  if (type.kind() == kFloat64 &&
      static_cast<float>(value.float64_value()) != value.float64_value()) {
    return std::nullopt;
  }
  Constant constant = {.avro = EncodeAsAvro(type, value), .json = EncodeAsJson(type, value)};
  if (constant.json.is_null()) return std::nullopt;
  return constant;
}

}  // namespace varve::iceberg
