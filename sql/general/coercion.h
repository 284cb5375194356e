// Types of expressions: which one several have in common, and how one becomes another.
//
// Thread-safety: free functions.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/general/called_functions.h"
#include "sql/general/expression.h"
#include "sql/syntax/type_resolution.h"
#include "sql/values/literal.h"
#include "sql/values/value_format.h"

namespace varve::sql {

// Places in the statement's tree, until the translator is through and asks what clients count for
// them: the position of an error is the location behind this number.
inline constexpr int32_t kFirstLocation = 1 << 30;

// An error at a location of the statement's tree; -1: nowhere.
absl::Status ErrorAt(int32_t location, std::string_view state, std::string message,
                     std::string hint = "");

// What converting depends on, and what it finds out.
struct TypeContext {
  FormatSettings format;
  // The types of $1, $2, …; 0: not known yet.
  std::vector<Oid> parameters;
};

// The same error at a location.
absl::Status AtLocation(const absl::Status& status, int32_t location);

// A constant of a type. Requires: not NULL.
Expression ConstantOf(const PgType& type, const Datum& value);
Expression TextConstant(std::string_view text);
Expression NullOf(const PgType& type);

// Makes `expression` one of type `to`. A quoted constant is read as one, an undetermined parameter
// becomes one. Errors: 42804 or 42846 without such a cast, 22P02 and the like for constants.
absl::StatusOr<Expression> Coerce(Expression expression, const PgType& to, CastContext cast,
                                  TypeContext* context);

// The same value in its plain form, which results, comparisons of texts and called functions take.
Expression Plain(Expression expression);
// … numbers as DOUBLE, whatever they are.
std::string AsDouble(const Expression& number);
// The type of an array of such elements. Errors: 0A000 for an array; 42704 if there is none.
absl::StatusOr<PgType> ArrayTypeOf(Oid element, int32_t location);
// An array as a list. Requires: an array.
Expression AsList(Expression array);
// What a regclass and the like, or an oid, is by number. Requires: IsOidType or an integer.
Expression AsOid(Expression expression);
// A numeric as DECIMAL or whole number of this scale. Requires: kDecimal, or an integer.
std::string AsDecimal(const Expression& number, int32_t scale);
// What a numeric, an interval, … is compared, joined and ordered by.
std::string OrderOf(const Expression& expression);
// What it is grouped by: its own text, unless equal values may differ in it, like 1.0 and 1.00.
std::string KeyOf(const Expression& expression);
// Whether a query has the OrderOf a row whose fields are not known, which is its text.
bool ComparesRowTexts(std::string_view sql);
// OrderOf, also for a row, which is a text to DuckDB. Errors: 0A000 if its fields are not known.
absl::StatusOr<std::string> SortingOf(const Expression& value);

// The type that all of them become in a UNION, CASE, COALESCE, VALUES, IN. Quoted constants alone
// are text. `what`: "UNION", for the error (42804).
absl::StatusOr<PgType> CommonType(std::span<const Expression* const> expressions,
                                  std::string_view what);

// A call of a C++ function with arguments that have the plain form of its types.
std::string CallOf(int64_t function, Oid result, std::span<const std::string> arguments,
                   bool each_time);

}  // namespace varve::sql
