// What an item of ORDER BY means.
//
// Thread-safety: free functions.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "sql/syntax/nodes.h"
#include "sql/tables/table.h"

namespace varve::sql {

struct SortDirection {
  bool descending = false;
  bool nulls_first = false;
};

// Unless it says otherwise, NULLs count as larger than everything.
inline SortDirection DirectionOf(const PgQuery__SortBy& sort) {
  const bool descending = sort.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_DESC ||
                          LastName(sort.n_use_op, sort.use_op) == ">";
  return {.descending = descending,
          .nulls_first = sort.sortby_nulls == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_DEFAULT
                             ? descending
                             : sort.sortby_nulls == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST};
}

// The result column that a number or a plain name means. The place is beyond the columns if the
// constant is no valid place, or the name is ambiguous. nullopt: it is an expression of the input.
inline std::optional<size_t> SortedOutput(const PgQuery__Node& node,
                                          std::span<const ResultColumn> columns) {
  if (node.node_case == PG_QUERY__NODE__NODE_A_CONST) {
    return node.a_const->val_case == PG_QUERY__A__CONST__VAL_IVAL
               ? static_cast<size_t>(node.a_const->ival->ival) - 1
               : columns.size();
  }
  std::optional<size_t> place;
  if (node.node_case == PG_QUERY__NODE__NODE_COLUMN_REF && node.column_ref->n_fields == 1) {
    for (size_t i = 0; i < columns.size(); ++i) {
      if (columns[i].name != StringOf(node.column_ref->fields[0])) continue;
      place = place.has_value() ? columns.size() : i;
    }
  }
  return place;
}

}  // namespace varve::sql
