// A table that engines would misread is refused (docs/iceberg.md, "Refusals").
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "base/strings.h"

namespace varve::iceberg {

inline absl::Status Refusal(std::string_view cause, std::string_view remedy) {
  return absl::FailedPreconditionError(StrCat(cause, "; ", remedy));
}

// Unlike other errors, it would come again.
inline bool IsRefusal(const absl::Status& status) {
  return absl::IsFailedPrecondition(status);
}

inline constexpr std::string_view kCopyTable = "copy the table with CREATE TABLE … AS";

}  // namespace varve::iceberg
