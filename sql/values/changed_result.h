// PostgreSQL's error for a prepared statement whose result no longer has the described columns.
#pragma once

#include <string_view>

namespace varve::sql {

inline constexpr std::string_view kChangedResultMessage = "cached plan must not change result type";
// asyncpg and JDBC prepare the statement again if the error names this routine.
inline constexpr std::string_view kChangedResultRoutine = "RevalidateCachedQuery";

}  // namespace varve::sql
