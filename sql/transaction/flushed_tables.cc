#include "sql/transaction/flushed_tables.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/dropped_relations.h"
#include "lake/file_rows.h"
#include "relations/inlined_names.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/temporary_table.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

class FlushedTable : public TemporaryTable {
 public:
  using TemporaryTable::TemporaryTable;
  absl::Status Insert(std::span<const Datum> /*row*/) override {
    return MakeError(sqlstate::kUndefinedTable, StrCat("relation \"", name(), "\" does not exist"));
  }
};

absl::StatusOr<bool> HasVersion(const RowTransaction& rows, RelationId relation,
                                CommitView::KeyPrefix key) {
  return CommitView(&rows).AnyRow(CommitView::Side::kAfter, relation, key, VersionSet::kBoth,
                                  [](const VisitedRow&) { return true; });
}

// Otherwise its rows may be lost, or have expired with the lake's table.
absl::StatusOr<bool> IsUnlistedFromItsTable(const RowTransaction& rows, const InlinedName& name) {
  VARVE_ASSIGN_OR_RETURN(const bool is_listed, HasVersion(rows, kInlinedDataTables,
                                                          {name.table_id, *name.schema_version}));
  if (is_listed) return false;
  return HasVersion(rows, kTable, {name.table_id});
}

absl::StatusOr<RelationRef> FindFlushedRelation(const LakeTransaction& lake,
                                                std::string_view name) {
  const std::optional<InlinedName> wanted = ParseInlinedName(name);
  if (!wanted.has_value() || wanted->has_deletes() || lake.is_dropped ||
      lake.rows.FindRelation(name) != nullptr) {
    return nullptr;
  }
  VARVE_ASSIGN_OR_RETURN(const bool is_unlisted, IsUnlistedFromItsTable(lake.rows, *wanted));
  if (!is_unlisted) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const auto dropped, LoadDroppedRelations(*lake.rows.base().state()));
  for (const auto& [id, relation] : dropped) {
    if (relation->name == name && lake.permitted.Shows(*relation)) return relation;
  }
  return nullptr;
}

bool CopiesOut(const SyntaxTree& query) {
  return std::ranges::any_of(query.statements(), [](const PgQuery__RawStmt* statement) {
    return statement->stmt->node_case == PG_QUERY__NODE__NODE_COPY_STMT &&
           !statement->stmt->copy_stmt->is_from;
  });
}

// Clients ask with a SELECT whether it exists. DuckDB sends a COPY only once it has seen it.
absl::StatusOr<RelationRef> FindLostDeletes(const LakeTransaction& lake, const SyntaxTree& query,
                                            const InlinedName& name) {
  if (lake.is_dropped || !CopiesOut(query)) return nullptr;
  VARVE_ASSIGN_OR_RETURN(
      const RelationSchema relation,
      MakeDynamicRelation(InlinedDeleteName(name.table_id), InlinedDeleteColumns(), {}));
  VARVE_ASSIGN_OR_RETURN(const bool has_table, HasVersion(lake.rows, kTable, {name.table_id}));
  if (!has_table || !lake.permitted.Shows(relation)) return nullptr;
  return std::make_shared<const RelationSchema>(relation);
}

absl::StatusOr<RelationRef> FindWithheldDeletes(const LakeTransaction& lake,
                                                std::string_view name) {
  if (lake.is_dropped || lake.permitted.rights().reads_all()) return nullptr;
  const std::optional<InlinedName> wanted = ParseInlinedName(name);
  if (!wanted.has_value() || !wanted->has_deletes()) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const bool may_read, lake.permitted.MayReadRowsOf(wanted->table_id));
  return may_read ? nullptr : lake.rows.FindRelation(name);
}

// COPY (SELECT NULL FROM ...)
bool IsProbe(const SyntaxTree& query) {
  if (!CopiesOut(query)) return false;
  const PgQuery__Node& statement = *query.statements().back()->stmt;
  const PgQuery__Node* const select =
      statement.node_case == PG_QUERY__NODE__NODE_COPY_STMT ? statement.copy_stmt->query : nullptr;
  return select != nullptr && select->node_case == PG_QUERY__NODE__NODE_SELECT_STMT &&
         select->select_stmt->n_target_list == 1 &&
         select->select_stmt->target_list[0]->res_target->val->node_case ==
             PG_QUERY__NODE__NODE_A_CONST;
}

TableRef EmptyTableLike(const LakeTransactionRef& lake, const RelationRef& relation) {
  if (relation == nullptr) return nullptr;
  return std::make_shared<FlushedTable>(TemporaryTable::Definition{
      .name = relation->name, .columns = LakeTable(lake, relation, std::nullopt).columns()});
}

}  // namespace

absl::StatusOr<TableRef> FindFlushedTable(const LakeTransactionRef& lake, const SyntaxTree& query,
                                          std::string_view name) {
  const std::optional<InlinedName> wanted = ParseInlinedName(name);
  if (!wanted.has_value()) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const RelationRef relation, wanted->has_deletes()
                                                         ? FindLostDeletes(*lake, query, *wanted)
                                                         : FindFlushedRelation(*lake, name));
  return EmptyTableLike(lake, relation);
}

absl::StatusOr<TableRef> FindProbedDeletes(const LakeTransactionRef& lake, const SyntaxTree& query,
                                           std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(const RelationRef relation, FindWithheldDeletes(*lake, name));
  return relation != nullptr && IsProbe(query) ? EmptyTableLike(lake, relation) : nullptr;
}

RelationRef FlushedTableAskedFor(const LakeTransactionRef& lake, const SyntaxTree& query) {
  if (query.statements().empty()) return nullptr;
  const PgQuery__RawStmt& statement = *query.statements().back();
  if (query.TextOf(statement).find("ducklake_inlined_") == std::string_view::npos) return nullptr;
  const std::vector<const PgQuery__RangeVar*> tables = TableNamesIn(*statement.stmt);
  const auto reads = [&](std::string_view name) {
    return std::ranges::any_of(tables, [&](const auto* table) { return table->relname == name; });
  };
  const bool asks_for_columns =
      reads("pg_class") && reads("pg_attribute") && reads("pg_constraint");
  RelationRef flushed;
  AnyMessage<PgQuery__String>(
      statement.base, pg_query__string__descriptor, [&](const PgQuery__String& text) {
        if (asks_for_columns) {
          flushed = FindFlushedRelation(*lake, TextOf(text.sval)).value_or(nullptr);
        }
        if (flushed == nullptr) {
          flushed = FindWithheldDeletes(*lake, TextOf(text.sval)).value_or(nullptr);
        }
        return flushed != nullptr;
      });
  return flushed;
}

}  // namespace varve::sql
