#include "sql/transaction/early_reads.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

// DuckDB caches what a second read of them returns.
constexpr auto kReadEarlyOnce =
    std::to_array<std::string_view>({"ducklake_table_stats", "ducklake_table_column_stats"});
// The last three tell where a table's new files and inlined rows go.
constexpr auto kReadEarly = std::to_array<std::string_view>(
    {"ducklake_snapshot", "ducklake_snapshot_changes", "ducklake_schema", "ducklake_table",
     "ducklake_inlined_data_tables"});

bool OnlyWrites(const PgQuery__Node& statement) {
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_INSERT_STMT: return statement.insert_stmt->n_returning_list == 0;
    case PG_QUERY__NODE__NODE_UPDATE_STMT: return statement.update_stmt->n_returning_list == 0;
    case PG_QUERY__NODE__NODE_DELETE_STMT: return statement.delete_stmt->n_returning_list == 0;
    case PG_QUERY__NODE__NODE_COPY_STMT: return statement.copy_stmt->is_from != 0;
    default: return false;
  }
}

}  // namespace

std::set<std::string> RelationsOfQuery(const PgQuery__Node* statement) {
  std::set<std::string> relations;
  if (statement != nullptr && statement->node_case == PG_QUERY__NODE__NODE_COPY_STMT) {
    statement = statement->copy_stmt->query;
  }
  if (statement != nullptr && statement->node_case == PG_QUERY__NODE__NODE_SELECT_STMT) {
    for (const PgQuery__RangeVar* name : TableNamesIn(*statement)) {
      relations.emplace(TextOf(name->relname));
    }
  }
  return relations;
}

bool EarlyReads::BeginsRetry(const PgQuery__Node* statement) {
  const std::set<std::string> relations = RelationsOfQuery(statement);
  return relations.contains("ducklake_snapshot_changes") ||
         relations.contains("ducklake_table_stats");
}

bool EarlyReads::Allows(const PgQuery__Node* statement) {
  if (statement != nullptr && OnlyWrites(*statement)) return true;
  const std::set<std::string> relations = RelationsOfQuery(statement);
  return !relations.empty() && std::ranges::all_of(relations, [&](const std::string& relation) {
    return std::ranges::count(kReadEarly, relation) > 0 ||
           (std::ranges::count(kReadEarlyOnce, relation) > 0 &&
            read_statistics_.insert(relation).second);
  });
}

}  // namespace varve::sql
