// A lake's definitions and row counts as text that only a change of those alters.
//
//   main.orders: table (id, amount)
//   main.orders: 1000 rows
//   main.orders: column amount int64 not null default '0'
//
// Each line is a whole fact, so two texts are compared as sets of lines.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

// FailedPrecondition: the catalog has no exact row count for the view's snapshot.
absl::StatusOr<std::string> GoldenTextOf(const ReadView& view);

// The lines that only `expected` (-) or only `actual` (+) has. Empty if there are none.
std::string GoldenDifference(std::string_view expected, std::string_view actual);

}  // namespace varve
