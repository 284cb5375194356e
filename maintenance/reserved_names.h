// The column names that a fold's queries need for themselves.
#pragma once

#include <string>
#include <string_view>

#include "base/strings.h"

namespace varve {

inline bool IsReservedInFolds(std::string_view column) {
  const std::string name = AsciiStrToLower(column);
  return name == "file_index" || name == "file_row_number" || name.starts_with("_varve_") ||
         name.starts_with("_ducklake_internal_");
}

}  // namespace varve
