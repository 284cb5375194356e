// The statements, clauses and settings that are accepted although they do nothing.
//
// Code that is about to ignore something asks here first. Whatever the table does not list is
// refused. docs/sql.md has the same table; tests/server/effects compares the two.
//
// Thread-safety: free functions over constants.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/status.h"

namespace varve::sql {

// The table's reason for a feature such as "VACUUM" or "SET jit"; nullopt: it is not listed.
std::optional<std::string_view> WhyNoEffect(std::string_view feature);

// OK if the table lists the feature, otherwise RefuseFeature.
absl::Status CheckMayIgnore(std::string_view feature, std::string_view hint = "Leave it out.");

// 0A000: "`feature` is not supported".
absl::Status RefuseFeature(std::string_view feature, std::string_view hint);

}  // namespace varve::sql
