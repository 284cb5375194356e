// What a join needs of the session that it runs in.
//
// Thread-safety: one thread. Ownership: borrows from the statement's context; a table shares its
// transaction.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "relations/relation.h"
#include "sql/general/general_engine.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/tables/pruning_obstacle.h"
#include "sql/tables/table.h"
#include "sql/values/value_format.h"

namespace varve::sql {

// A relation of DuckLake, one of its inlined tables, or a table of pg_catalog.
struct JoinTable {
  TableRef rows;
  RelationRef relation;          // null in pg_catalog
  std::optional<SnapshotId> at;  // nullopt: it has all retained versions
  // A view whose tiers may be read in place of the table; nullptr: there is none.
  std::function<const ReadView*()> direct_view;
  // The user has rights on single tables, so a scan that names another table is refused.
  bool checks_table_ids = false;

  bool Is(RelationId id) const { return relation != nullptr && relation->id == id; }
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
  // A subquery that refers to no outer query. nullptr: it is not answered natively.
  std::function<std::unique_ptr<GeneralQuery>(const PgQuery__SelectStmt&, std::span<const Oid>)>
      plan_subquery;
  // Is told that many files were read although their statistics might have ruled them out.
  std::function<void(PruningObstacle)> note_unpruned;
};

}  // namespace varve::sql
