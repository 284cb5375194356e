// Arithmetic that DuckDB does otherwise: whole numbers that are divided, and numerics that have
// each their own number of digits.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <string_view>

#include "sql/values/pg_type.h"

namespace varve::sql {

// The number of the function (called_functions.h) that applies + - * / or % to two numerics or to
// two whole numbers or floats of a type; or "div" to two numerics.
int64_t ArithmeticFunction(std::string_view op, Oid type);
// … "-", "abs", "floor", "ceil", "sign", "sqrt" of one numeric.
int64_t NumericFunction(std::string_view name);
// "round" and "trunc" of a numeric to some places.
int64_t NumericPlacesFunction(std::string_view name);
// The sum of numerics, given as one text with blanks between them.
int64_t NumericSumFunction();
// "var_samp", "var_pop", "stddev_samp" and "stddev_pop" of numerics, given in the same way.
int64_t NumericSpreadFunction(std::string_view name);
// … of floats, added up in the order in which PostgreSQL does it.
int64_t FloatSpreadFunction(std::string_view name);

}  // namespace varve::sql
