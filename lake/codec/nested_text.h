// Reads the leaves of a struct, list or map from the text in which DuckDB inlines it:
//
//   {'name': 'O\'Neil', 'scores': [1, NULL], 'tags': {a=1, b=2}}
//
// A JSON[] is an exception: DuckDB reads it as one JSON array, such as [{"a": 1}, "b"].
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "lake/codec/column_tree.h"

namespace varve {

// `text`: nullopt is NULL.
using LeafVisitor = absl::FunctionRef<void(int64_t column, std::optional<std::string_view> text)>;

// Visits each value of each leaf. The fields of a NULL struct are NULL; a NULL list has no element.
// Returns false, possibly after some visits, if the text is no value of the column.
bool ForEachLeafValue(const ColumnTree& column, std::optional<std::string_view> text,
                      LeafVisitor visit);

enum class NestedFault : uint8_t {
  kNone,
  // The text is not as DuckDB prints it. Its cast is more lenient, and may still read it.
  kUnknownSpelling,
  // DuckDB cannot read the text, because of one of these.
  kJsonList,
  kBlob,
  kVariant,
};

// Examines the structure of a nested value's text, and the leaves that hold JSON or bytes.
NestedFault FindFault(const ColumnTree& column, std::string_view text);

}  // namespace varve
