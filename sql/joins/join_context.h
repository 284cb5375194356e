// What a join needs of the session that it runs in.
//
// Thread-safety: one thread. Ownership: borrows from the statement's context; a table shares its
// transaction.
#pragma once

#include <functional>
#include <optional>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "relations/relation.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/tables/table.h"
#include "sql/values/value_format.h"

namespace varve::sql {

// One of DuckLake's relations, which the user may read whole.
struct JoinTable {
  TableRef rows;
  RelationRef relation;
  std::optional<SnapshotId> at;  // nullopt: it has all retained versions
  // A view whose tiers may be read in place of the table; nullptr: there is none.
  std::function<const ReadView*()> direct_view;
};

struct JoinContext {
  const SyntaxTree* tree = nullptr;
  const FormatSettings* format = nullptr;
  // nullopt: it is another kind of table.
  std::function<absl::StatusOr<std::optional<JoinTable>>(const PgQuery__RangeVar&)> find_table;
  // As ResolveType and Evaluate of sql/query/expression.h.
  std::function<absl::StatusOr<PgType>(const PgQuery__TypeName&)> resolve_type;
  std::function<absl::StatusOr<bool>(const PgQuery__Node&, const ParameterValues&, PgType*, Row*,
                                     size_t place)>
      evaluate;
};

}  // namespace varve::sql
