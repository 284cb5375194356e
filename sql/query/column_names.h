// Names of columns: which one a reference means, and what a result column is called.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/table.h"

namespace varve::sql {

// The column of a table that a query calls `table_name`; kCtidColumn for ctid; nullopt: none of it.
std::optional<size_t> ResolveColumn(const PgQuery__ColumnRef& reference, const Table& table,
                                    std::string_view table_name);

// Whether what stands before the last part of the name, if anything, is this table: t.*.
bool IsQualifierOf(const PgQuery__ColumnRef& reference, std::string_view table_name);

// 42703 with the nearest name when the table, the only one of its query, has no such column. OK for
// references that mean something else: the table itself, a field of a column.
absl::Status CheckColumnExists(const PgQuery__ColumnRef& reference, const Table& table,
                               std::string_view table_name, int32_t position);

// What PostgreSQL calls a result column that has no name of its own: "count", "?column?".
std::string NameOfTarget(const PgQuery__Node& expression);

}  // namespace varve::sql
