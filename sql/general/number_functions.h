// Arithmetic that DuckDB does otherwise: whole numbers that are divided, and numerics that have
// each their own number of digits.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/status.h"
#include "sql/general/called_functions.h"
#include "sql/general/decimal.h"

namespace varve::sql {

// Errors: 54001 if one of these numbers, which blanks separate, is too long to multiply.
absl::Status CheckFactors(std::string_view numbers);

// The reason and the call of a FunctionRule for a method of Decimal, or a function of one or two.
inline constexpr std::string_view kAllDigits = "a numeric has its own number of digits";
template <auto kFunction>
absl::Status OfNumerics(const RunContext& /*run*/, std::span<const Datum> arguments,
                        ColumnVector* result) {
  constexpr bool kIsMethod = std::is_member_function_pointer_v<decltype(kFunction)>;
  for (const Datum& argument : arguments.first(kIsMethod ? 0 : arguments.size())) {
    VARVE_RETURN_IF_ERROR(CheckFactors(argument.bytes()));
  }
  absl::StatusOr<Decimal> value = Decimal::Parse(arguments[0].bytes());
  if constexpr (std::is_invocable_v<decltype(kFunction), Decimal>) {
    value = std::invoke(kFunction, *value);
  } else {
    value = kFunction(*value, Decimal::Parse(arguments[1].bytes()));
  }
  if (value.ok()) result->AppendBytes(value->ToText());
  return value.status();
}

// The number of the function (called_functions.h) that applies + - * / or % to two numerics or to
// two whole numbers or floats of a type.
int64_t ArithmeticFunction(std::string_view op, Oid type);
// The sum of numerics, given as one text with blanks between them.
int64_t NumericSumFunction();
// "var_samp", "var_pop", "stddev_samp" and "stddev_pop" of numerics, given in the same way.
int64_t NumericSpreadFunction(std::string_view name);
// … of floats, added up in the order in which PostgreSQL does it.
int64_t FloatSpreadFunction(std::string_view name);

}  // namespace varve::sql
