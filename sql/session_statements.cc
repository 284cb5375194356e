// Running each kind of statement.
#include <algorithm>
#include <numeric>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_choice.h"
#include "sql/dml/changed_rows.h"
#include "sql/dml/changes_in_with.h"
#include "sql/dml/explanation.h"
#include "sql/lake_function.h"
#include "sql/locking_clauses.h"
#include "sql/query/parameter_types.h"
#include "sql/query/query_planner.h"
#include "sql/session_implementation.h"
#include "sql/set_config.h"
#include "sql/settings/clause_check.h"
#include "sql/syntax/nodes.h"
#include "sql/table_locks.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

using Running = absl::StatusOr<std::unique_ptr<RunningStatement>>;

namespace {

absl::StatusOr<std::unique_ptr<BatchReader>> OpenResult(const GeneralQuery& query,
                                                        const StatementScope& scope) {
  if (!scope.result_may_wait) return query.Open(scope.parameters, scope.context.is_cancelled);
  VARVE_ASSIGN_OR_RETURN(ColumnBatch rows, ReadWholeResult(query, scope.parameters, scope.context));
  return ReadBatch(std::move(rows));
}

}  // namespace

Running SessionImplementation::Start(const StatementRef& statement, const PgQuery__Node& whole,
                                     Row parameters, bool is_last) {
  VARVE_RETURN_IF_ERROR(CheckNotFailed(whole));
  const auto& tree = static_cast<const ParsedStatement&>(*statement).tree();
  VARVE_RETURN_IF_ERROR(
      CheckParametersAreGiven(whole, statement->text(), parameters.size(), *tree));
  VARVE_ASSIGN_OR_RETURN(const StatementLocking locking,
                         CheckClauses(whole, state_.options.database));
  const absl::Status admitted = state_.RefreshCaller();
  if (whole.node_case == PG_QUERY__NODE__NODE_TRANSACTION_STMT) {
    VARVE_ASSIGN_OR_RETURN(std::string tag,
                           state_.RunTransactionStatement(*whole.transaction_stmt));
    ScopeCursorsToSavepoint(*whole.transaction_stmt, *statement);
    return RunNothing(std::move(tag), EndOf(/*is_last=*/false));
  }
  VARVE_RETURN_IF_ERROR(admitted);  // without rights, it can still end its transaction
  if (whole.node_case == PG_QUERY__NODE__NODE_DISCARD_STMT) {
    if (state_.is_block && whole.discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_ALL) {
      return MakeError(sqlstate::kActiveSqlTransaction,
                       "DISCARD ALL cannot run inside a transaction block");
    }
    // DuckDB's pool sends it last, and the connection then stays idle.
    if (state_.transaction == nullptr)
      state_.gates.NoteEnd(/*will_retry=*/!state_.lost_bases.empty());
    return RunNothing(state_.Discard(*whole.discard_stmt), EndOf(is_last));
  }
  // It begins no transaction: the one after varve.promote() must be able to write.
  if (whole.node_case == PG_QUERY__NODE__NODE_CALL_STMT &&
      OperationOf(*whole.call_stmt->funccall) != nullptr) {
    VARVE_RETURN_IF_ERROR(CallProcedure(*whole.call_stmt->funccall,
                                        {.types = statement->parameters(), .values = &parameters}));
    return RunNothing("CALL", EndOf(is_last));
  }
  if (whole.node_case == PG_QUERY__NODE__NODE_CREATEDB_STMT ||
      whole.node_case == PG_QUERY__NODE__NODE_DROPDB_STMT) {
    VARVE_ASSIGN_OR_RETURN(std::string tag,
                           state_.RunDatabaseStatement(whole, tree->statements().size() == 1));
    return RunNothing(std::move(tag), EndOf(is_last));
  }
  if (state_.transaction == nullptr) state_.Begin(state_.DefaultTransaction());
  VARVE_RETURN_IF_ERROR(state_.transaction->Admit(&whole, state_.is_block));
  std::unique_ptr<StatementScope> scope = MakeScope(statement, tree, std::move(parameters));
  if (whole.node_case == PG_QUERY__NODE__NODE_LOCK_STMT) {
    return RunLock(*whole.lock_stmt, *scope, is_last);
  }
  VARVE_ASSIGN_OR_RETURN(const PgQuery__Node* const rest,
                         RunFirstParts(whole, locking, scope.get()));
  const PgQuery__Node& node = *rest;
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT: {
      VARVE_ASSIGN_OR_RETURN(const PgQuery__SelectStmt* const select,
                             RunSetConfig(*node.select_stmt, scope.get(), &state_));
      return RunSelect(*select, std::move(scope), is_last);
    }
    case PG_QUERY__NODE__NODE_INSERT_STMT:
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
    case PG_QUERY__NODE__NODE_DELETE_STMT: return Modify(node, std::move(scope), is_last);
    case PG_QUERY__NODE__NODE_COPY_STMT: return RunCopy(*node.copy_stmt, std::move(scope), is_last);
    case PG_QUERY__NODE__NODE_VARIABLE_SET_STMT: {
      VARVE_ASSIGN_OR_RETURN(std::string tag, state_.RunSet(*node.variable_set_stmt, is_last));
      return RunNothing(std::move(tag), EndOf(is_last));
    }
    case PG_QUERY__NODE__NODE_VARIABLE_SHOW_STMT:
      return state_.RunShow(*node.variable_show_stmt, EndOf(is_last));
    case PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT: {
      const PgQuery__CreateTableAsStmt& create = *node.create_table_as_stmt;
      if (create.objtype != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE ||
          create.query->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
        return MakeError(sqlstate::kFeatureNotSupported, "materialized views are not supported",
                         "CREATE TABLE … AS keeps the rows of a query.");
      }
      return FillTable(*create.query->select_stmt, *create.into, create.if_not_exists != 0,
                       std::move(scope), is_last);
    }
    case PG_QUERY__NODE__NODE_CREATE_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_ROLE_SET_STMT:
    case PG_QUERY__NODE__NODE_DROP_ROLE_STMT:
    case PG_QUERY__NODE__NODE_GRANT_ROLE_STMT:
    case PG_QUERY__NODE__NODE_GRANT_STMT:
    case PG_QUERY__NODE__NODE_ALTER_DEFAULT_PRIVILEGES_STMT: {
      VARVE_ASSIGN_OR_RETURN(std::string tag, state_.RunUserStatement(node, statement->text()));
      return RunNothing(std::move(tag), EndOf(is_last));
    }
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
      return Explain(*node.explain_stmt, std::move(scope), is_last);
    case PG_QUERY__NODE__NODE_PREPARE_STMT:
    case PG_QUERY__NODE__NODE_EXECUTE_STMT:
    case PG_QUERY__NODE__NODE_DEALLOCATE_STMT: return RunPrepared(node, *scope, is_last);
    case PG_QUERY__NODE__NODE_DECLARE_CURSOR_STMT:
    case PG_QUERY__NODE__NODE_FETCH_STMT:
    case PG_QUERY__NODE__NODE_CLOSE_PORTAL_STMT: return RunCursor(node, std::move(scope), is_last);
    // What these mean is the connection's business (server/notifications.h).
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
      if (TextOf(node.listen_stmt->conditionname) == kSnapshotChannel) {
        const std::string path = state_.settings.Get("search_path").value_or("");
        VARVE_RETURN_IF_ERROR(
            ChooseLake(*state_.names.database, {.search_path = path, .user = state_.options.user})
                .status());
      }
      return RunNothing("LISTEN", EndOf(is_last));
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT: return RunNothing("UNLISTEN", EndOf(is_last));
    case PG_QUERY__NODE__NODE_NOTIFY_STMT: return RunNothing("NOTIFY", EndOf(is_last));
    // See no_effect.h.
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
      return RunNothing("SET CONSTRAINTS", EndOf(is_last));
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT: return RunNothing("CHECKPOINT", EndOf(is_last));
    default: break;
  }
  if (!IsDefinition(node)) {
    const std::string_view text = statement->text();
    const size_t begin = std::min(text.find_first_not_of(" \n\t\r"), text.size());
    const size_t length = text.find_first_of(" \n\t\r;(", begin) - begin;
    return MakeError(sqlstate::kFeatureNotSupported,
                     StrCat("statements that begin with ", text.substr(begin, length),
                            " are not supported in this form"));
  }
  VARVE_ASSIGN_OR_RETURN(std::string tag, RunDefinition(node, DefinitionOf(*scope)));
  VARVE_RETURN_IF_ERROR(state_.EndGrantsOfDroppedSchemas(node));
  return RunNothing(std::move(tag), EndOf(is_last));
}

Running SessionImplementation::RunLock(const PgQuery__LockStmt& lock, const StatementScope& scope,
                                       bool is_last) {
  if (!state_.is_block && is_last && !state_.transaction->has_begun()) {
    return MakeError(sqlstate::kNoActiveSqlTransaction,
                     "LOCK TABLE can only be used in transaction blocks");
  }
  VARVE_RETURN_IF_ERROR(state_.transaction->Refresh());
  VARVE_RETURN_IF_ERROR(RunLockTable(lock, *scope.names, state_.is_standby));
  return RunNothing("LOCK TABLE", EndOf(is_last));
}

absl::StatusOr<const PgQuery__Node*> SessionImplementation::RunFirstParts(
    const PgQuery__Node& whole, const StatementLocking& locking, StatementScope* scope) {
  // SET is no query: the transaction's modes can still be changed.
  if (whole.node_case == PG_QUERY__NODE__NODE_VARIABLE_SET_STMT) return &whole;
  VARVE_RETURN_IF_ERROR(state_.CheckOwnership(whole));
  VARVE_RETURN_IF_ERROR(LockForDefinition(whole, *scope->names, state_.transaction.get()));
  VARVE_RETURN_IF_ERROR(state_.transaction->BeginStatement());
  // Others have all their locks before they change a temporary table. Saving costs a copy of it.
  if (locking.calls_advisory || locking.has_subquery || HasChangesInWith(whole)) {
    state_.temporary_before_attempt = state_.SaveTemporary();
  }
  scope->result_may_wait = locking.calls_advisory;
  const PgQuery__Node* rest = &whole;
  if (locking.locks_rows) {
    VARVE_ASSIGN_OR_RETURN(rest, RunLockingClauses(whole, scope));
    if (state_.locks->must_repeat()) return state_.locks->Repeat();
  }
  VARVE_ASSIGN_OR_RETURN(rest, RunChangesInWith(*rest, scope));
  return RunLakeFunction(*rest, scope);
}

DefinitionContext SessionImplementation::DefinitionOf(const StatementScope& scope) {
  return {.statement = scope.context,
          .names = *scope.names,
          .transaction = state_.transaction.get(),
          .temporary = &state_.temporary,
          .text = scope.statement->text(),
          .notice = state_.options.events.notice};
}

Running SessionImplementation::RunSelect(const PgQuery__SelectStmt& select,
                                         std::unique_ptr<StatementScope> scope, bool is_last) {
  if (select.into_clause != nullptr) {
    PgQuery__SelectStmt query = select;
    query.into_clause = nullptr;
    return FillTable(query, *select.into_clause, /*if_not_exists=*/false, std::move(scope),
                     is_last);
  }
  // What pg_catalog said before, it says again until a relation changes.
  const std::shared_ptr<SystemAnswers>& answers = state_.names.database->system_answers();
  std::string key;
  if (scope->parameters.size() == 0 && scope->overlaid_names.empty() &&
      SystemAnswers::IsKept(scope->statement->text())) {
    key = SystemAnswers::KeyOf(scope->statement->text(), *scope->names->System());
    if (const SystemAnswers::AnswerRef answer = answers->Find(key)) {
      return RunStoredRows(answer->columns, ReadAnswer(answer), "SELECT", EndOf(is_last));
    }
  }
  const auto& statement = static_cast<const ParsedStatement&>(*scope->statement);
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<GeneralQuery> query,
                         PlanQuery(select, scope->context, scope->statement->parameters(),
                                   statement.KeptJoinOf(select)));
  VARVE_RETURN_IF_ERROR(CheckResultType(statement, query->columns()));
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<BatchReader> rows, OpenResult(*query, *scope));
  if (!key.empty() && !scope->names->has_found_others()) {
    rows = KeepWhileReading(std::move(rows), {query->columns().begin(), query->columns().end()},
                            std::move(key), scope->names->System(), answers);
  }
  return RunRows(std::move(scope), std::move(query), std::move(rows), "SELECT", EndOf(is_last));
}

Running SessionImplementation::Modify(const PgQuery__Node& node,
                                      std::unique_ptr<StatementScope> scope, bool is_last) {
  const ModificationContext context{.statement = scope->context,
                                    .names = *scope->names,
                                    .parameter_types = scope->statement->parameters(),
                                    .parameters = &scope->parameters,
                                    .flushed_rows = &state_.flushed_rows};
  const bool is_insert = node.node_case == PG_QUERY__NODE__NODE_INSERT_STMT;
  const bool is_update = node.node_case == PG_QUERY__NODE__NODE_UPDATE_STMT;
  VARVE_ASSIGN_OR_RETURN(Modification result, is_insert   ? RunInsert(*node.insert_stmt, context)
                                              : is_update ? RunUpdate(*node.update_stmt, context)
                                                          : RunDelete(*node.delete_stmt, context));
  std::string tag = StrCat(is_insert   ? "INSERT 0 "
                           : is_update ? "UPDATE "
                                       : "DELETE ",
                           result.rows);
  VARVE_RETURN_IF_ERROR(CheckResultType(*scope->statement, result.columns));
  if (result.columns.empty()) return RunNothing(std::move(tag), EndOf(is_last));
  return RunStoredRows(std::move(result.columns), std::move(result.returned), std::move(tag),
                       EndOf(is_last));
}

namespace {

CopyOption OptionOf(const PgQuery__DefElem& element) {
  CopyOption option{.name = std::string(TextOf(element.defname))};
  if (element.arg == nullptr) return option;
  const PgQuery__Node& value = *element.arg;
  switch (value.node_case) {
    case PG_QUERY__NODE__NODE_STRING: option.value = std::string(TextOf(value.string->sval)); break;
    case PG_QUERY__NODE__NODE_INTEGER: option.value = StrCat(value.integer->ival); break;
    case PG_QUERY__NODE__NODE_BOOLEAN:
      option.value = value.boolean->boolval ? "true" : "false";
      break;
    case PG_QUERY__NODE__NODE_A_STAR: option.all_columns = true; break;
    case PG_QUERY__NODE__NODE_LIST:
      for (const PgQuery__Node* item : ListOf(value.list->n_items, value.list->items)) {
        option.columns.emplace_back(StringOf(item));
      }
      break;
    default: break;
  }
  return option;
}

// COPY table (columns) TO as the query it means.
PgQuery__SelectStmt* QueryOfTable(const PgQuery__CopyStmt& copy, const Table& table,
                                  NodeArena* arena) {
  std::vector<PgQuery__Node*> targets;
  const auto add = [&](std::string_view name) {
    PgQuery__Node* text = MakeString(arena, name);
    PgQuery__Node* column = MakeNode(arena, PG_QUERY__NODE__NODE_COLUMN_REF);
    column->column_ref = arena->Make(pg_query__column_ref__init);
    column->column_ref->n_fields = 1;
    column->column_ref->fields = arena->List(std::span(&text, 1));
    targets.push_back(MakeTarget(arena, column));
  };
  for (const PgQuery__Node* name : ListOf(copy.n_attlist, copy.attlist)) add(StringOf(name));
  if (copy.n_attlist == 0) {
    for (const ResultColumn& column : table.columns()) add(column.name);
  }
  PgQuery__Node* from = MakeTable(arena, *copy.relation);
  PgQuery__SelectStmt* select = MakeSelect(arena);
  select->n_target_list = targets.size();
  select->target_list = arena->List(targets);
  select->n_from_clause = 1;
  select->from_clause = arena->List(std::span(&from, 1));
  return select;
}

}  // namespace

Running SessionImplementation::RunCopy(const PgQuery__CopyStmt& copy,
                                       std::unique_ptr<StatementScope> scope, bool is_last) {
  if (!TextOf(copy.filename).empty() || copy.is_program) {
    return MakeError(sqlstate::kInsufficientPrivilege,
                     "COPY to or from files of the server is not allowed",
                     "Use COPY with STDIN or STDOUT; psql's \\copy does that for you.");
  }
  std::vector<CopyOption> given;
  for (const PgQuery__Node* node : ListOf(copy.n_options, copy.options)) {
    given.push_back(OptionOf(*node->def_elem));
  }
  const auto options_for = [&](std::span<const ResultColumn> columns) {
    std::vector<CopyColumn> copied;
    for (const ResultColumn& column : columns) copied.push_back({column.name, column.type});
    return ParseCopyOptions(given, copy.is_from != 0, copied);
  };
  if (copy.is_from) {
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<WritableTable> table,
                           scope->names->FindWritable(*copy.relation));
    VARVE_ASSIGN_OR_RETURN(
        std::vector<size_t> columns,
        TargetColumns(ListOf(copy.n_attlist, copy.attlist), *table, scope->context));
    std::vector<ResultColumn> described;
    for (const size_t column : columns) described.push_back(table->columns()[column]);
    VARVE_ASSIGN_OR_RETURN(const CopyOptions options, options_for(described));
    PgQuery__SelectStmt* filter = nullptr;
    if (copy.where_clause != nullptr) {
      PgQuery__CopyStmt all_columns = copy;
      all_columns.n_attlist = 0;
      filter = QueryOfTable(all_columns, *table, &scope->arena);
      filter->where_clause = copy.where_clause;
      VARVE_RETURN_IF_ERROR(PlanQuery(*filter, scope->context, {}).status());
    }
    return RunCopyIn(std::move(scope), std::move(table), std::move(columns), options, filter,
                     EndOf(is_last));
  }
  const PgQuery__SelectStmt* select = nullptr;
  if (copy.query != nullptr) {
    if (copy.query->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
      return MakeError(sqlstate::kFeatureNotSupported, "COPY of a statement that changes rows",
                       "Run the statement with RETURNING instead.");
    }
    select = copy.query->select_stmt;
  } else {
    VARVE_ASSIGN_OR_RETURN(const TableRef table, scope->names->FindTable(*copy.relation));
    select = QueryOfTable(copy, *table, &scope->arena);
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<GeneralQuery> query,
                         PlanQuery(*select, scope->context, {}));
  VARVE_ASSIGN_OR_RETURN(const CopyOptions options, options_for(query->columns()));
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<BatchReader> rows, OpenResult(*query, *scope));
  return RunCopyOut(std::move(scope), std::move(query), std::move(rows), options, EndOf(is_last));
}

Running SessionImplementation::FillTable(const PgQuery__SelectStmt& select,
                                         const PgQuery__IntoClause& into, bool if_not_exists,
                                         std::unique_ptr<StatementScope> scope, bool is_last) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                         PlanQuery(select, scope->context, scope->statement->parameters()));
  VARVE_ASSIGN_OR_RETURN(
      const std::shared_ptr<WritableTable> table,
      CreateTableFor(into, query->columns(), if_not_exists, DefinitionOf(*scope)));
  if (table == nullptr) return RunNothing("CREATE TABLE AS", EndOf(is_last));
  int64_t count = 0;
  if (!into.skip_data) {
    VARVE_ASSIGN_OR_RETURN(count,
                           InsertResultOf(*query, scope->parameters, scope->context, table.get()));
  }
  return RunNothing(StrCat("SELECT ", count), EndOf(is_last));
}

Running SessionImplementation::Explain(const PgQuery__ExplainStmt& explain,
                                       std::unique_ptr<StatementScope> scope, bool is_last) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ExplainStatement(explain, *scope));
  std::vector<std::vector<std::string>> rows;
  for (const std::string& line : lines) rows.push_back({line});
  return RunStoredRows({{.name = "QUERY PLAN", .type = {kTextOid}}}, TextRows(rows, 1), "EXPLAIN",
                       EndOf(is_last));
}

}  // namespace varve::sql
