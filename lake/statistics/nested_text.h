// Reads the leaves of a struct, list or map from the text in which DuckDB inlines it:
//
//   {'name': 'O\'Neil', 'scores': [1, NULL], 'tags': {a=1, b=2}}
//
// Thread-safety: a value type and free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"

namespace varve {

// A column with its fields.
struct ColumnTree {
  enum class Kind : uint8_t { kLeaf, kStruct, kList, kMap };

  int64_t id = 0;
  Kind kind = Kind::kLeaf;
  std::string name;
  std::string type;
  std::vector<ColumnTree> fields;
};

// `text`: nullopt is NULL.
using LeafVisitor = absl::FunctionRef<void(int64_t column, std::optional<std::string_view> text)>;

// Visits each value of each leaf. The fields of a NULL struct are NULL; a NULL list has no element.
// Returns false, possibly after some visits, if the text is no value of the column.
bool ForEachLeafValue(const ColumnTree& column, std::optional<std::string_view> text,
                      LeafVisitor visit);

}  // namespace varve
