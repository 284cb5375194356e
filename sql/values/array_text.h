// Arrays as PostgreSQL prints them: {1,2,NULL}, {{a,"b c"},{"",d}}, [0:1]={5,6}.
//
// The datum of an array is this text; what its elements are, the type says.
//
// Thread-safety: values and free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace varve::sql {

struct ArrayValue {
  struct Dimension {
    int32_t size = 0;
    int32_t lower_bound = 1;
  };
  // Empty: no elements at all.
  std::vector<Dimension> dimensions;
  // Texts, the last dimension running fastest; nullopt: NULL.
  std::vector<std::optional<std::string>> elements;
};

inline constexpr size_t kMaxDimensions = 6;

// Errors: 22P02 (`malformed array literal: "…"` with a detail), 54000.
absl::Status ParseArray(std::string_view text, ArrayValue* array);
void AppendArray(const ArrayValue& array, std::string* out);

}  // namespace varve::sql
