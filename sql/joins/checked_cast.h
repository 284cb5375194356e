// The cast that DuckLake's client writes for bounds of dates and timestamps. It gives NULL for a
// text that is not a valid value in ISO form, where a plain cast would fail:
//
//   CASE WHEN x ~ 'form' THEN CASE WHEN <the day is in the month> THEN x::type END
//        [WHEN x IN ('infinity', '-infinity') THEN x::type] END
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string_view>

#include "sql/syntax/syntax_tree.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

struct CheckedCast {
  const PgQuery__Node* column = nullptr;
  Oid type = kNoType;  // date, timestamp or timestamptz
  bool takes_infinity = false;
};

// nullopt: the expression is anything else.
std::optional<CheckedCast> RecognizeCheckedCast(const PgQuery__Node& expression);

// Whether the checks let the text through to the cast.
bool PassesCheck(std::string_view text, Oid type, bool takes_infinity);

}  // namespace varve::sql
