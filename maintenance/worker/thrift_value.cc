#include "maintenance/worker/thrift_value.h"

#include <algorithm>
#include <utility>

#include "base/coding.h"

namespace varve {
namespace {

constexpr int kDeepestThriftValue = 32;
// A header has a type in its low bits, and a size or the distance to the last field id in the rest.
constexpr int kNibbleBits = 4;
constexpr uint8_t kNibble = 0x0f;

}  // namespace

std::optional<ThriftValue> ThriftValue::ReadStruct(std::string_view* bytes) {
  ThriftValue value;
  return value.Read(bytes, 0) ? std::optional(std::move(value)) : std::nullopt;
}

bool ThriftValue::Read(std::string_view* bytes, int depth) {
  if (depth > kDeepestThriftValue) return false;
  const std::string_view start = *bytes;
  uint64_t number = 0;
  const auto keep = [&](uint64_t size) {
    if (size > bytes->size()) return false;
    bytes->remove_prefix(size);
    encoded_ = start.substr(0, start.size() - bytes->size());
    return true;
  };
  switch (type_) {
    case Type::kTrue:
    case Type::kFalse: return true;
    case Type::kByte: return keep(1);
    case Type::kInt16:
    case Type::kInt32:
    case Type::kInt64:
      if (!GetVarint64(bytes, &number)) return false;
      integer_ = ZigZagDecode(number);
      return true;
    case Type::kDouble: return keep(sizeof(double));
    case Type::kBinary: return GetVarint64(bytes, &number) && keep(number);
    case Type::kList: return ReadElements(bytes, depth);
    case Type::kStruct: return ReadFields(bytes, depth);
  }
  return false;
}

bool ThriftValue::ReadFields(std::string_view* bytes, int depth) {
  int64_t field = 0;
  for (uint8_t header = 0; GetLittleEndian(bytes, &header);) {
    if (header == 0) return true;
    if (header > kNibble) {
      field += header >> kNibbleBits;
    } else if (uint64_t id = 0; GetVarint64(bytes, &id) && id <= UINT16_MAX) {
      field = ZigZagDecode(id);
    } else {
      return false;
    }
    ThriftValue& child = children_.emplace_back();
    child.type_ = static_cast<Type>(header & kNibble);
    child.field_ = field;
    if (!child.Read(bytes, depth + 1)) return false;
  }
  return false;
}

bool ThriftValue::ReadElements(std::string_view* bytes, int depth) {
  const std::string_view start = *bytes;
  uint8_t header = 0;
  if (!GetLittleEndian(bytes, &header)) return false;
  uint64_t size = header >> kNibbleBits;
  if (size == kNibble && !GetVarint64(bytes, &size)) return false;
  encoded_ = start.substr(0, start.size() - bytes->size());
  // Outside a struct, a boolean takes a byte.
  const Type type = std::max(static_cast<Type>(header & kNibble), Type::kByte);
  for (; size > 0; --size) {
    ThriftValue& child = children_.emplace_back();
    child.type_ = type;
    if (!child.Read(bytes, depth + 1)) return false;
  }
  return true;
}

void ThriftValue::AppendTo(std::string* bytes) const {
  bytes->append(encoded_);
  if (type_ >= Type::kInt16 && type_ <= Type::kInt64) PutVarint64(bytes, ZigZagEncode(integer_));
  int64_t field = 0;
  for (const ThriftValue& child : children_) {
    if (type_ == Type::kStruct) {
      const int64_t distance = child.field_ - std::exchange(field, child.field_);
      const bool is_short = distance > 0 && distance <= kNibble;
      bytes->push_back(static_cast<char>((is_short ? distance << kNibbleBits : 0) |
                                         static_cast<uint8_t>(child.type_)));
      if (!is_short) PutVarint64(bytes, ZigZagEncode(field));
    }
    child.AppendTo(bytes);
  }
  if (type_ == Type::kStruct) bytes->push_back(0);
}

ThriftValue* ThriftValue::Find(int64_t field, Type first, Type last) {
  const auto found = std::ranges::find(children_, field, &ThriftValue::field_);
  return found != children_.end() && found->type_ >= first && found->type_ <= last ? &*found
                                                                                   : nullptr;
}

ThriftValue* ThriftValue::Struct(int64_t field) {
  return Find(field, Type::kStruct, Type::kStruct);
}

std::span<ThriftValue> ThriftValue::List(int64_t field) {
  ThriftValue* const list = Find(field, Type::kList, Type::kList);
  return list == nullptr ? std::span<ThriftValue>() : std::span(list->children_);
}

std::optional<int64_t> ThriftValue::Integer(int64_t field) {
  const ThriftValue* const number = Find(field, Type::kInt16, Type::kInt64);
  return number == nullptr ? std::nullopt : std::optional(number->integer_);
}

std::optional<bool> ThriftValue::Boolean(int64_t field) {
  const ThriftValue* const flag = Find(field, Type::kTrue, Type::kFalse);
  return flag == nullptr ? std::nullopt : std::optional(flag->type_ == Type::kTrue);
}

std::optional<std::string_view> ThriftValue::Binary(int64_t field) {
  const ThriftValue* const binary = Find(field, Type::kBinary, Type::kBinary);
  if (binary == nullptr) return std::nullopt;
  std::string_view bytes = binary->encoded_;
  uint64_t size = 0;
  return GetVarint64(&bytes, &size) ? std::optional(bytes) : std::nullopt;
}

void ThriftValue::ReplaceInteger(int64_t field, int64_t value) {
  if (ThriftValue* const number = Find(field, Type::kInt16, Type::kInt64)) number->integer_ = value;
}

void ThriftValue::Erase(int64_t field) {
  std::erase_if(children_, [&](const ThriftValue& child) { return child.field_ == field; });
}

}  // namespace varve
