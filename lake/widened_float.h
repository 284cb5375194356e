// What becomes of a bound or a default when its column is widened from FLOAT to DOUBLE.
//
// Thread-safety: a free function.
#pragma once

#include <cmath>
#include <optional>
#include <string>
#include <string_view>

#include "base/ducklake_type.h"
#include "base/text.h"

namespace varve {

// The text of a float32 as that of the same value as a float64: 0.3 becomes 0.30000001192092896,
// and 0.5 stays as it is. nullopt: it is no float32.
inline std::optional<std::string> AsFloat64(std::string_view text) {
  std::string scratch;
  Datum narrow;
  Datum wide;
  if (!ParseBound(TypeKind::kFloat32, text, &scratch, &narrow).ok()) return std::nullopt;
  const bool is_same = ParseBound(TypeKind::kFloat64, text, &scratch, &wide).ok() &&
                       (wide == narrow || !std::isfinite(narrow.float64_value()));
  return is_same ? std::string(text) : ToText(TypeKind::kFloat64, narrow);
}

}  // namespace varve
