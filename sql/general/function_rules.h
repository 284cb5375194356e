// Functions of PostgreSQL and what DuckDB is to do for them: one line each.
//
// Thread-safety: constants.
#pragma once

#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "sql/general/called_functions.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

// Results that follow from the first argument.
enum ResultRule : Oid { kLikeFirst = 1, kElementOfFirst = 2, kArrayOfFirst = 3 };

using RuleFunction = absl::Status (*)(const RunContext& run, std::span<const Datum> arguments,
                                      ColumnVector* result);

struct FunctionRule {
  std::string_view name;
  // A letter for each argument: t text, c bpchar, h int2, i int4, l int8, n numeric, r float4, f
  // float8, b boolean, d date, s timestamp, z timestamptz, v interval, y bytea, m time, j json or
  // jsonb, J jsonb, T text[], a any array, A one that is known to have one dimension, e anything, w
  // anything as its text. A * behind the last one: any number of it. Those behind a ? may be left
  // out.
  std::string_view arguments;
  Oid result;
  // With $1, $2, … for arguments and $* for all of them; empty: `call`.
  std::string_view sql;
  // Why it is not DuckDB's function of this name.
  std::string_view reason;
  RuleFunction call = nullptr;
  bool is_strict = true;
  // Whether it answers anew each time a statement runs.
  bool each_time = false;
  // Then `call` gives the rows as an array of their texts.
  bool returns_set = false;
};

// Those of one name, the ones PostgreSQL prefers first; empty: there is none.
std::span<const FunctionRule> RulesOf(std::string_view name);

// The type a letter stands for; kNoType for a and e.
Oid TypeOfLetter(char letter);

// C++ functions that rules call, by topic.
std::span<const FunctionRule> TextRules();      // text_functions.cc
std::span<const FunctionRule> TimeRules();      // time_functions.cc
std::span<const FunctionRule> TimePartRules();  // time_parts.cc
std::span<const FunctionRule> JsonRules();      // json_functions.cc
std::span<const FunctionRule> RegexRules();     // regex_functions.cc
std::span<const FunctionRule> NumericRules();   // number_functions.cc
std::span<const FunctionRule> PowerRules();     // power_functions.cc

}  // namespace varve::sql
