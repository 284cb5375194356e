// Which pass of a TableGate a statement or a commit takes.
#include <memory>
#include <optional>
#include <utility>

#include "base/status.h"
#include "sql/definition.h"
#include "sql/session_state.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

struct GateRequest {
  PgQuery__RangeVar lake = PG_QUERY__RANGE_VAR__INIT;  // only its schema counts
  TableAccess access;

  void Add(const PgQuery__RangeVar* table) {
    if (table != nullptr) {
      lake.schemaname = table->schemaname;
      access.tables.emplace_back(table->relname);
    }
  }
};

std::optional<GateRequest> GateRequestOfDrop(const PgQuery__DropStmt& drop) {
  GateRequest request{.access = {.is_exclusive = true}};
  if (drop.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA) {
    request.lake.schemaname = drop.objects[0]->string->sval;
    return request;
  }
  if (drop.remove_type != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE) {
    return std::nullopt;
  }
  for (const PgQuery__Node* object : ListOf(drop.n_objects, drop.objects)) {
    const PgQuery__RangeVar table = RelationNameOf(*object);
    request.Add(&table);
  }
  return request;
}

std::optional<GateRequest> GateRequestOf(const PgQuery__Node& node) {
  GateRequest request{.access = {.is_exclusive = IsDefinition(node)}};
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_INSERT_STMT: request.Add(node.insert_stmt->relation); break;
    case PG_QUERY__NODE__NODE_UPDATE_STMT: request.Add(node.update_stmt->relation); break;
    case PG_QUERY__NODE__NODE_DELETE_STMT: request.Add(node.delete_stmt->relation); break;
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT: request.Add(node.alter_table_stmt->relation); break;
    case PG_QUERY__NODE__NODE_RENAME_STMT: request.Add(node.rename_stmt->relation); break;
    case PG_QUERY__NODE__NODE_INDEX_STMT:
      if (node.index_stmt->unique != 0) request.Add(node.index_stmt->relation);
      break;
    case PG_QUERY__NODE__NODE_TRUNCATE_STMT:
      for (const PgQuery__Node* table :
           ListOf(node.truncate_stmt->n_relations, node.truncate_stmt->relations)) {
        request.Add(table->range_var);
      }
      break;
    case PG_QUERY__NODE__NODE_DROP_STMT: return GateRequestOfDrop(*node.drop_stmt);
    default: break;
  }
  return request.access.tables.empty() ? std::nullopt : std::optional(std::move(request));
}

}  // namespace

absl::Status SessionState::PassGateToRun(const PgQuery__Node& statement,
                                         const SessionNames& scope) {
  if (pass != nullptr) {
    pass->SetIdle(false);
  }
  std::optional<GateRequest> request =
      is_block || transaction->options().read_only ? std::nullopt : GateRequestOf(statement);
  // A transaction has one pass at a time, so it never waits for somebody who waits for it.
  if (!request.has_value() ||
      (pass != nullptr && (!request->access.is_exclusive || pass->access() == request->access))) {
    return absl::OkStatus();
  }
  const bool may_refresh =
      transaction->lakes().empty() || transaction->options().isolation == Isolation::kReadCommitted;
  const LakeTransactionRef lake = scope.FindLake(request->lake).value_or(nullptr);
  if (lake == nullptr) {
    return CheckCancelled();  // the statement itself reports a missing schema
  }
  const std::shared_ptr<Catalog>& catalog = lake->lake->catalog;
  pass = std::make_unique<TableGate::Pass>(catalog, std::move(request->access));
  VARVE_RETURN_IF_ERROR(pass->Await([this] { return CheckCancelled(); }));
  if (pass->access().is_exclusive) {  // writers leave the gate before their commits are published
    VARVE_RETURN_IF_ERROR(catalog->WaitForPublication(catalog->Written()));
  }
  return may_refresh ? WithSqlWords(lake->rows.Refresh(), *lake->lake) : absl::OkStatus();
}

absl::Status SessionState::PassGateToCommit() {
  if (pass != nullptr) {
    pass->SetIdle(false);
    return absl::OkStatus();
  }
  for (const auto& [schema, lake] : transaction->lakes()) {
    TableAccess access{.tables = lake->rows.ChangedRelations()};
    if (!access.tables.empty()) {
      pass = std::make_unique<TableGate::Pass>(lake->lake->catalog, std::move(access));
      return pass->Await([this] { return CheckCancelled(); });
    }
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
