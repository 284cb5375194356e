#include "iceberg/types.h"

#include <bit>
#include <cassert>
#include <cstdint>
#include <limits>

#include "base/coding.h"
#include "base/ducklake_type.h"
#include "base/strings.h"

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

std::string EncodeDecimal(const Datum& value) {
  const int128_t unscaled = UnscaledValueOf(value);
  return BigEndianBytes(static_cast<uint128_t>(unscaled))
      .substr(sizeof(int128_t) - BytesNeededFor(unscaled));
}

}  // namespace

std::optional<Type> ToIcebergType(const Type& type) {
  switch (type.kind()) {
    case kInt8:
    case kInt16:
    case kUInt8:
    case kUInt16: return kInt32;
    case kUInt32: return kInt64;
    case kUInt64: return TypeOfColumn("decimal(20,0)");
    case kInt128:
    case kUInt128: return TypeOfColumn("decimal(38,0)");
    case kTimestampS:
    case kTimestampMs:
    case kTimestampNs: return kTimestamp;
    case kJson: return kVarchar;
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

bool IsStoredAsServed(const Type& type) {
  return ToIcebergType(type) == type || type.kind() == kInt8 || type.kind() == kInt16 ||
         type.kind() == kTimestampS;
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
    case kDecimal: return EncodeDecimal(value);
    case kUuid:
      return BigEndianBytes(static_cast<uint128_t>(value.int128_value()) ^ uint128_t{1} << 127);
    case kVarchar:
    case kBlob: return std::string(value.bytes());
    default: PutLittleEndian(&bytes, static_cast<uint64_t>(value.int64_value()));
  }
  return bytes;
}

}  // namespace varve::iceberg
