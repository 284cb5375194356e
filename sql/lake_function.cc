#include "sql/lake_function.h"

#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/lost_ids.h"
#include "refs/ref_name.h"
#include "sql/dml/changed_rows.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/varve/varve_tables.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Null unless FROM has exactly one item.
const PgQuery__Node* OnlySourceOf(const PgQuery__SelectStmt& select) {
  return select.n_from_clause == 1 && select.into_clause == nullptr ? select.from_clause[0]
                                                                    : nullptr;
}

bool IsSubquery(const PgQuery__Node* source) {
  return source != nullptr && source->node_case == PG_QUERY__NODE__NODE_RANGE_SUBSELECT;
}

// The call of an operation that the query reads, directly or through subqueries; or null.
const PgQuery__FuncCall* OperationBelow(const PgQuery__SelectStmt& select) {
  const PgQuery__Node* source = OnlySourceOf(select);
  while (IsSubquery(source)) source = OnlySourceOf(*source->range_subselect->subquery->select_stmt);
  if (source == nullptr || source->node_case != PG_QUERY__NODE__NODE_RANGE_FUNCTION) return nullptr;
  const PgQuery__RangeFunction& function = *source->range_function;
  if (function.n_functions != 1 || function.ordinality != 0) return nullptr;
  const PgQuery__Node& call = *function.functions[0]->list->items[0];
  return call.node_case == PG_QUERY__NODE__NODE_FUNC_CALL && OperationOf(*call.func_call) != nullptr
             ? call.func_call
             : nullptr;
}

bool HasLimitZero(const PgQuery__SelectStmt& select) {
  Constant limit;
  return select.limit_count != nullptr && ReadConstant(*select.limit_count, {}, &limit) &&
         limit.kind == Constant::Kind::kInteger && limit.integer == 0;
}

// Copies the queries from `*node` down to the call, and puts `table` in the call's place.
void ReplaceCall(PgQuery__Node** node, PgQuery__RangeVar* table, NodeArena* arena,
                 LakeFunctionQuery* query) {
  while (true) {
    *node = arena->Copy(**node);
    PgQuery__SelectStmt* const select = (*node)->select_stmt = arena->Copy(*(*node)->select_stmt);
    query->is_filtered = query->is_filtered || select->where_clause != nullptr;
    query->is_probe = query->is_probe || HasLimitZero(*select);
    PgQuery__Node* source = arena->Copy(*select->from_clause[0]);
    select->from_clause = arena->List(std::span(&source, 1));
    if (!IsSubquery(source)) {
      table->alias = source->range_function->alias;
      source->node_case = PG_QUERY__NODE__NODE_RANGE_VAR;
      source->range_var = table;
      return;
    }
    query->is_wrapped = true;
    source->range_subselect = arena->Copy(*source->range_subselect);
    node = &source->range_subselect->subquery;
  }
}

std::shared_ptr<TemporaryTable> ResultTableOf(const admin::Operation& operation) {
  TemporaryTable::Definition definition{.name = std::string(operation.name)};
  for (const admin::Column& column : operation.columns) {
    const Oid type = column.type == TypeKind::kInt64         ? kInt8Oid
                     : column.type == TypeKind::kTimestampTz ? kTimestampTzOid
                                                             : kTextOid;
    definition.columns.push_back({.name = std::string(column.name), .type = {type}});
  }
  return std::make_shared<TemporaryTable>(std::move(definition));
}

// Where an operation on a lake runs; null: in the session's database.
absl::StatusOr<std::shared_ptr<const Database>> DatabaseFor(const admin::Call& call,
                                                            const Database& database) {
  const std::string ref = call.Text(admin::kRef.name);
  if (ref == kMainRef || call.operation().on_ref == admin::OnRef::kRunsOnMain)
    return database.main();
  if (!call.Has(admin::kRef.name)) return nullptr;
  return (database.main() == nullptr ? database : *database.main()).OpenRef(ref);
}

}  // namespace

const admin::Operation* OperationOf(const PgQuery__FuncCall& call) {
  return call.n_funcname == 2 && StringOf(call.funcname[0]) == kVarveSchema
             ? admin::FindOperation(AsciiStrToLower(FunctionOf(call)))
             : nullptr;
}

absl::StatusOr<admin::Call> BindLakeFunction(const PgQuery__FuncCall& call,
                                             const ParameterValues& parameters) {
  const admin::Operation& operation = *OperationOf(call);
  std::vector<admin::Argument> arguments;
  for (PgQuery__Node* node : ListOf(call.n_args, call.args)) {
    std::string name;
    if (node->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      name = AsciiStrToLower(TextOf(node->named_arg_expr->name));
      node = node->named_arg_expr->arg;
    }
    const admin::Parameter* const parameter = operation.FindParameter(name);
    if (parameter != nullptr && parameter->type == &admin::kPassword &&
        node->node_case != PG_QUERY__NODE__NODE_PARAM_REF) {
      return MakeError(
          sqlstate::kInvalidParameterValue,
          "a password must be a bind parameter, because others can see statement texts",
          "CREATE USER and ALTER USER take a literal.");
    }
    const bool is_array = node->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR &&
                          parameter != nullptr && parameter->is_list;
    for (const PgQuery__Node* value :
         is_array ? ListOf(node->a_array_expr->n_elements, node->a_array_expr->elements)
                  : ListOf(1, &node)) {
      Constant constant;
      if (!ReadConstant(*value, parameters, &constant) ||
          constant.kind == Constant::Kind::kToCome) {
        return MakeError(sqlstate::kInvalidParameterValue,
                         StrCat("arguments of varve.", operation.name, " must be constants"));
      }
      if (constant.kind == Constant::Kind::kNull && parameter != nullptr) continue;  // not given
      arguments.push_back({name, constant.kind == Constant::Kind::kInteger
                                     ? StrCat(constant.integer)
                                     : constant.text});
    }
  }
  absl::StatusOr<admin::Call> bound =
      admin::Call::Bind(operation, std::move(arguments), admin::Notation::kSql);
  VARVE_RETURN_IF_ERROR(OperationError(bound.status()));
  return bound;
}

std::optional<LakeFunctionQuery> ExtractLakeFunction(const PgQuery__Node& statement,
                                                     StatementScope* scope) {
  const bool is_copy = statement.node_case == PG_QUERY__NODE__NODE_COPY_STMT;
  const PgQuery__Node* const select = is_copy ? statement.copy_stmt->query : &statement;
  if (select == nullptr || select->node_case != PG_QUERY__NODE__NODE_SELECT_STMT)
    return std::nullopt;
  const PgQuery__FuncCall* const call = OperationBelow(*select->select_stmt);
  if (call == nullptr) return std::nullopt;

  LakeFunctionQuery query{
      .call = call, .rows = ResultTableOf(*OperationOf(*call)), .is_wrapped = is_copy};
  NodeArena& arena = scope->arena;
  PgQuery__RangeVar* const table = arena.Make(pg_query__range_var__init);
  table->schemaname = arena.Text(kVarveSchema);
  table->relname = arena.Text(query.rows->name());
  PgQuery__Node* root = arena.Copy(statement);
  if (is_copy) root->copy_stmt = arena.Copy(*statement.copy_stmt);
  PgQuery__Node** const outermost = is_copy ? &root->copy_stmt->query : &root;
  ReplaceCall(outermost, table, &arena, &query);
  query.statement = root;
  query.select = (*outermost)->select_stmt;
  scope->overlaid_names.push_back(
      std::make_unique<OverlaidNames>(*scope->context.names, *table, query.rows));
  scope->context.names = scope->overlaid_names.back().get();
  return query;
}

absl::StatusOr<LakeRef> LakeOfCall(const admin::Call& call, const Database& database,
                                   const LakeChoice& choice) {
  absl::StatusOr<LakeRef> chosen = ChooseLake(database, choice);
  if (call.operation().target == admin::Target::kLake && !call.Has(admin::kMetadataSchema.name))
    return chosen;
  return chosen.value_or(database.DefaultLake());
}

absl::StatusOr<admin::Report> RunOperation(const admin::Call& call, admin::Context context,
                                           const Database& database, LakeRef lake) {
  const std::string schema =
      call.Has(admin::kMetadataSchema.name) ? call.Text(admin::kMetadataSchema.name) : lake->schema;
  context.metadata_schema = schema;
  context.caller.lake_role = context.caller.RoleIn(schema);
  if (context.caller_on != nullptr) {
    context.caller_on = [&, on_all = context.caller_on](std::string_view ref) {
      absl::StatusOr<admin::Caller> caller = on_all(ref);
      if (caller.ok()) caller->lake_role = caller->RoleIn(schema);
      return caller;
    };
  }
  CommitTurn::Token turn;
  context.release_turn = [&] { turn.reset(); };
  std::shared_ptr<const Database> target;
  context.open_lake = [&]() -> absl::StatusOr<std::shared_ptr<Catalog>> {
    const auto found = DatabaseFor(call, database);
    VARVE_RETURN_IF_ERROR(
        admin::WithoutOtherRefs(found.status(), call.Text(admin::kRef.name), context));
    target = *found;
    lake = (target == nullptr ? database : *target).FindLake(schema);
    if (lake == nullptr) {
      return MakeError(sqlstate::kInvalidSchemaName,
                       StrCat("schema \"", schema, "\" does not exist"));
    }
    if (call.operation().takes_commit_turn && call.needs_write_access()) {
      turn = lake->turn->Take(CommitTurn::kLongestTurn, context.is_cancelled);
      if (turn == nullptr) return absl::CancelledError("canceled while waiting to commit");
      VARVE_RETURN_IF_ERROR(SkipLostIds(lake->catalog.get()));
    }
    // Operations start from the published state.
    VARVE_RETURN_IF_ERROR(lake->catalog->Refresh());
    VARVE_RETURN_IF_ERROR(lake->catalog->WaitForPublication(lake->catalog->Written()));
    return lake->catalog;
  };
  absl::StatusOr<admin::Report> report = admin::Run(call, context);
  VARVE_RETURN_IF_ERROR(OperationError(report.status()));
  return report;
}

absl::Status OperationError(const absl::Status& error) {
  const std::string state = admin::SqlStateOf(error);
  return state.empty() ? error : MakeError(state, std::string(MessageOf(error)));
}

}  // namespace varve::sql
