// Functions of PostgreSQL that DuckDB has not, or has with another meaning, in C++.
//
// A query calls them as varve_<type>(run, number, arguments…): the type of the result as DuckDB
// names it, the number of a RunContext, and that of the function as FunctionNumber gave it. So a
// few functions are known to DuckDB whatever there is to call.
//
// Thread-safety: any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/column_batch.h"
#include "base/datum.h"
#include "interchange/duckdb/duckdb_library.h"
#include "sql/general/run_context.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

struct CalledFunction {
  // Values come and go in the physical type of these types.
  std::vector<PgType> arguments;  // the last one stands for all behind it
  PgType result;
  // Whether a NULL among the arguments makes the result NULL without a call.
  bool is_strict = true;
  // Whether it answers from RunContext::system, which is dear to make.
  bool asks_system = false;
  // Whether it may read or write the catalog, as nextval does.
  bool uses_storage = false;
  SequenceUse sequence_use = SequenceUse::kNone;
  // Appends one value to `result`.
  std::function<absl::Status(const RunContext& run, std::span<const Datum> arguments,
                             ColumnVector* result)>
      call;
};

// The number of a function, the same for as long as the process lives; `make` is called when the
// key is new.
int64_t FunctionNumber(std::string_view key, const std::function<CalledFunction()>& make);
// Requires: a number that FunctionNumber gave.
const CalledFunction& FunctionOfNumber(int64_t number);

// What to call: "varve_BIGINT", or "varve_now_BIGINT" for what must be worked out anew each time a
// plan is used though all its arguments are constants.
std::string CallerOf(Oid result, bool each_time);

// Whether a text with kRunMark in it calls a function that asks_system.
bool AsksSystem(std::string_view sql);

absl::Status RegisterCallers(const DuckDbLibrary& library, duckdb_connection connection);

}  // namespace varve::sql
