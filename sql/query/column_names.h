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

// What a query calls its table.
struct TableQualifier {
  std::string schema;  // if the query names it, and gives the table no alias
  std::string name;
};

// kCtidColumn for ctid; nullopt: it is no column of this table.
std::optional<size_t> ResolveColumn(const PgQuery__ColumnRef& reference, const Table& table,
                                    const TableQualifier& qualifier);

// Whether what stands before the last part of the name, if anything, is this table: t.*. With
// another schema it may mean a table of an outer query.
bool IsQualifierOf(const PgQuery__ColumnRef& reference, const TableQualifier& qualifier);

// 42703 with the nearest name when the table, the only one of its query, has no such column. OK for
// references that mean something else: the table itself, a field of a column.
absl::Status CheckColumnExists(const PgQuery__ColumnRef& reference, const Table& table,
                               const TableQualifier& qualifier, int32_t position);

// What PostgreSQL calls a result column that has no name of its own: "count", "?column?".
std::string NameOfTarget(const PgQuery__Node& expression);

}  // namespace varve::sql
