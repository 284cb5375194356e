// How a rule of the commit guard reports a violation: as a status that carries the rule's name.
//
// DuckDB sends the same rows again, ten times, if an error contains "conflict", "concurrent",
// "unique" or "primary key". That cannot cure a violation, so neither `rule` nor `what` may contain
// these words, or any text of the user's: name objects by id.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace varve {

// Another commit has overtaken this one; a new transaction can succeed. Aborted, SQLSTATE 40001.
// `what`: "data file 1 of table 3 is no longer live".
absl::Status StaleCommit(std::string_view rule, std::string_view what);

// The rows are wrong whenever they are sent. FailedPrecondition, SQLSTATE 23000.
// `advice`: what to do, if that is not to correct the rows.
absl::Status InvalidCommit(std::string_view rule, std::string_view what,
                           std::string_view advice = "");

// nullopt: the status is no violation.
std::optional<std::string> ViolatedRule(const absl::Status& status);

// The error for the client: the violation with its rule and what to do about it.
absl::Status RefusalFor(const absl::Status& violation);

}  // namespace varve
