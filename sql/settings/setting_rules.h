// The values of settings that Varve can honour, and their canonical spelling.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace varve::sql {

// nullopt: not a Boolean.
std::optional<bool> ParseSettingBool(std::string_view value);

// The value to store for a built-in setting whose value is now `current`. Errors: 22023 if it is
// invalid; 0A000 if the change would be ignored and no_effect.h does not list the setting.
absl::StatusOr<std::string> ApplySettingRule(std::string_view name, std::string_view value,
                                             std::string_view current);

// Whether client_min_messages = `minimum` lets a notice of this severity through.
bool IsNoticeWanted(std::string_view severity, std::string_view minimum);

}  // namespace varve::sql
