// to_char and to_number: numbers by a pattern of 9, 0, D, G, S, MI, PL, SG, PR, TH, FM, L and
// texts.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "sql/general/decimal.h"

namespace varve::sql {

// Digits that have no room are shown as #. Errors: 0A000.
absl::StatusOr<std::string> FormatNumber(const Decimal& number, std::string_view pattern);

// Errors: 22P02; 0A000 for more digits than the pattern has.
absl::StatusOr<Decimal> ReadNumber(std::string_view text, std::string_view pattern);

}  // namespace varve::sql
