// The functions of the embedded DuckDB that users may call.
//
// All lakes share that DuckDB. A function is listed only if it neither reads nor changes the state
// of the instance: its logs, settings, catalog, memory use or files. Functions that a newer DuckDB
// adds are refused until they are listed.
//
// Thread-safety: any thread. Names are case-insensitive.
#pragma once

#include <string_view>

namespace varve::sql {

// Scalar, aggregate and window functions, macros and operators.
bool IsAllowedFunction(std::string_view name);
bool IsAllowedTableFunction(std::string_view name);

}  // namespace varve::sql
