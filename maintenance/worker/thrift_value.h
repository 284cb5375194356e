// A struct in Thrift's compact protocol, as Parquet has them in footers and page headers. It needs
// no schema, so fields that we do not know are written back as they were read.
//
// Thread-safety: a value type. Ownership: borrows the bytes that it was read from.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace varve {

class ThriftValue {
 public:
  // Advances `bytes` past a struct. nullopt: it is malformed or has a map, which Parquet never
  // does.
  static std::optional<ThriftValue> ReadStruct(std::string_view* bytes);
  void AppendTo(std::string* bytes) const;

  // These take the id of a field. One of another type counts as missing.
  ThriftValue* Struct(int64_t field);
  std::span<ThriftValue> List(int64_t field);
  std::optional<int64_t> Integer(int64_t field);
  std::optional<bool> Boolean(int64_t field);
  std::optional<std::string_view> Binary(int64_t field);
  // The id of the field that a union has; 0: none.
  int64_t UnionField() const { return children_.empty() ? 0 : children_.front().field_; }
  // Nothing happens if it is missing.
  void ReplaceInteger(int64_t field, int64_t value);
  void Erase(int64_t field);

 private:
  // As on the wire.
  enum class Type : uint8_t {
    kTrue = 1,
    kFalse,
    kByte,
    kInt16,
    kInt32,
    kInt64,
    kDouble,
    kBinary,
    kList,
    kStruct = 12,
  };

  ThriftValue* Find(int64_t field, Type first, Type last);
  bool Read(std::string_view* bytes, int depth);
  bool ReadFields(std::string_view* bytes, int depth);
  bool ReadElements(std::string_view* bytes, int depth);

  Type type_ = Type::kStruct;
  int64_t field_ = 0;  // its id, if it is in a struct
  int64_t integer_ = 0;
  std::string_view encoded_;  // any other scalar, or the header of a list
  std::vector<ThriftValue> children_;
};

}  // namespace varve
