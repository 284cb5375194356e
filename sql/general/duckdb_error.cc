#include "sql/general/duckdb_error.h"

#include <array>
#include <string>

#include "base/strings.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

struct Wording {
  std::string_view found;  // in DuckDB's message
  std::string_view state;
  std::string_view message;  // empty: DuckDB's own
};

constexpr std::string_view kTooDeepToPlan =
    "statement is too complex: its plan has more than 1000 levels";

// The first that is found counts.
constexpr auto kWordings = std::to_array<Wording>({
    {"Interrupted", sqlstate::kQueryCanceled, "canceling statement due to user request"},
    {"canceling statement", sqlstate::kQueryCanceled, ""},
    {"statement is too complex", sqlstate::kStatementTooComplex, ""},
    {"Max expression depth", sqlstate::kStatementTooComplex, kTooDeepToPlan},
    {"Maximum tree depth", sqlstate::kStatementTooComplex, kTooDeepToPlan},
    {"memory exhausted", sqlstate::kStatementTooComplex, kTooDeepToPlan},
    {"Maximum grouping set count", sqlstate::kStatementTooComplex, ""},
    {"pattern too large", sqlstate::kStatementTooComplex, "regular expression is too complex"},
    {"invalid repetition size", sqlstate::kStatementTooComplex,
     "regular expression is too complex"},
    {"requested length too large", sqlstate::kOutOfMemory, ""},
    {"Cannot create a string of size", sqlstate::kOutOfMemory, "requested length too large"},
    {"Lists larger than", sqlstate::kOutOfMemory, "requested length too large"},
    {"Cannot resize vector", sqlstate::kOutOfMemory, "requested length too large"},
    {"bad_alloc", sqlstate::kOutOfMemory, "out of memory"},
    {"Out of Memory", sqlstate::kOutOfMemory, "out of memory"},
    {"More than one row returned by a subquery", sqlstate::kCardinalityViolation,
     "more than one row returned by a subquery used as an expression"},
    {"WHERE clause cannot contain window", "42P20", "window functions are not allowed in WHERE"},
    {"negative substring length", "22011", "negative substring length not allowed"},
    {"interval cannot be 0", sqlstate::kInvalidParameterValue, "step size cannot equal zero"},
    {"values like 1.0 and 1.00", sqlstate::kFeatureNotSupported, ""},
    {"not between 0 and 1", sqlstate::kNumericValueOutOfRange, ""},
    {"rows of generate_series", "54000", ""},
    {"LIMIT/OFFSET cannot be negative", "2201W", "LIMIT must not be negative"},
    {"of INT16", sqlstate::kNumericValueOutOfRange, "smallint out of range"},
    {"of INT32", sqlstate::kNumericValueOutOfRange, "integer out of range"},
    {"of INT64", sqlstate::kNumericValueOutOfRange, "bigint out of range"},
    {"destination type INT16", sqlstate::kNumericValueOutOfRange, "smallint out of range"},
    {"destination type INT32", sqlstate::kNumericValueOutOfRange, "integer out of range"},
    {"destination type INT64", sqlstate::kNumericValueOutOfRange, "bigint out of range"},
    {"DECIMAL", sqlstate::kNumericValueOutOfRange, "numeric field overflow"},
    {"INT128", sqlstate::kNumericValueOutOfRange, "numeric field overflow"},
    {"square root of a negative number", "2201F", "cannot take square root of a negative number"},
    {"logarithm of zero", "2201E", "cannot take logarithm of zero"},
    {"logarithm of a negative number", "2201E", "cannot take logarithm of a negative number"},
    {"Date out of range", "22008", "date out of range"},
    {"out of range", "22008", "timestamp out of range"},
    {"Out of Range", sqlstate::kNumericValueOutOfRange, ""},
    {"missing )", "2201B", "invalid regular expression: parentheses () not balanced"},
    {"missing ]", "2201B", "invalid regular expression: brackets [] not balanced"},
    {"invalid perl operator", "2201B", "invalid regular expression: quantifier operand invalid"},
    {"LIKE pattern must not end with escape", "22025",
     "LIKE pattern must not end with escape character"},
    {"Conversion Error", sqlstate::kInvalidTextRepresentation, ""},
    {"Parser Error", sqlstate::kSyntaxError, ""},
    {"Table with name", sqlstate::kUndefinedTable, ""},
    {"Function with name", sqlstate::kUndefinedFunction, ""},
    {"No function matches", sqlstate::kUndefinedFunction, ""},
    {"not found in FROM clause", sqlstate::kUndefinedColumn, ""},
    {"must appear in the GROUP BY", sqlstate::kGroupingError, ""},
});

}  // namespace

absl::Status ErrorOfDuckDb(std::string_view message, RunContext* run, bool is_own_text) {
  if (run != nullptr) {
    if (absl::Status own = run->TakeError(); !own.ok()) {
      return own;
    }
  }
  // Behind an empty line DuckDB shows the text it was given.
  std::string_view text = message.substr(0, message.find("\n\nLINE"));
  std::string_view plain = text;
  constexpr std::string_view kKind = "Error: ";  // "Binder Error: "
  if (const size_t at = plain.find(kKind); at <= 30) {
    plain.remove_prefix(at + kKind.size());
  }
  for (const Wording& wording : kWordings) {
    if (text.find(wording.found) != std::string_view::npos) {
      return MakeError(wording.state,
                       std::string(wording.message.empty() ? plain : wording.message));
    }
  }
  const bool is_refused = text.starts_with("Binder Error") || text.starts_with("Catalog Error") ||
                          text.starts_with("Not implemented Error");
  return MakeError(is_refused ? sqlstate::kFeatureNotSupported : sqlstate::kInternalError,
                   is_own_text || !is_refused ? std::string(plain)
                                              : StrCat("this query is not supported: ", plain));
}

}  // namespace varve::sql
