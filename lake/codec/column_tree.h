// A column of a lake's table together with its fields, and its type as DuckDB spells it.
//
// Thread-safety: a value type and free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace varve {

// A list has one field, its element. A map has two, its key and its value.
struct ColumnTree {
  enum class Kind : uint8_t { kLeaf, kStruct, kList, kMap };

  // Returns the kind of a column whose ducklake_column.column_type is `type`.
  static Kind KindOf(std::string_view type);

  // Returns whether the column, or a field at any depth, has the type.
  bool Contains(std::string_view wanted_type) const;

  int64_t id = 0;
  Kind kind = Kind::kLeaf;
  std::string name;
  std::string type;  // This is DuckLake's name of the type, in lower case.
  std::vector<ColumnTree> fields;
};

// Returns the column's type for use in a statement of DuckDB, such as STRUCT("a" INTEGER[]).
// It fails with FailedPrecondition if a type's name is not safe to put into a statement.
absl::StatusOr<std::string> DuckDbTypeOf(const ColumnTree& column);

// Reads the structure of a type that DuckDB has printed. The result has no ids, and its leaves keep
// DuckDB's names in lower case. It returns nullopt if the text is malformed.
std::optional<ColumnTree> ParseDuckDbType(std::string_view text);

}  // namespace varve
