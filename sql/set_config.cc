#include "sql/set_config.h"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <string>

#include "base/status.h"
#include "sql/dml/changed_rows.h"
#include "sql/query/expression.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/system_tables.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::array<Oid, 3> kSetConfigTypes = {kTextOid, kTextOid, kBoolOid};

bool IsExportSnapshot(const PgQuery__FuncCall& call) {
  return FunctionOf(call) == "pg_export_snapshot" && call.n_args == 0;
}

bool IsSessionCall(const PgQuery__Node* target) {
  const PgQuery__Node& value = *target->res_target->val;
  if (value.node_case != PG_QUERY__NODE__NODE_FUNC_CALL) return false;
  const PgQuery__FuncCall& call = *value.func_call;
  return IsExportSnapshot(call) ||
         (FunctionOf(call) == "set_config" && call.n_args == kSetConfigTypes.size());
}

absl::StatusOr<const PgQuery__SelectStmt*> ReplaceSetConfig(
    const PgQuery__SelectStmt& select, NodeArena* arena,
    const std::function<absl::StatusOr<std::string>(const PgQuery__FuncCall&)>& result_of) {
  const auto targets = ListOf(select.n_target_list, select.target_list);
  // Over tables it is refused at the first row. pg_dump's call finds none.
  if (std::ranges::none_of(targets, IsSessionCall) || select.n_from_clause > 0) return &select;
  if (select.where_clause != nullptr || select.having_clause != nullptr ||
      select.limit_count != nullptr) {
    return UnsupportedSetConfig();
  }
  PgQuery__SelectStmt* const query = arena->Copy(select);
  query->target_list = arena->List(targets);
  for (size_t i = 0; i < targets.size(); ++i) {
    if (!IsSessionCall(targets[i])) continue;
    const PgQuery__ResTarget& target = *targets[i]->res_target;
    VARVE_ASSIGN_OR_RETURN(const std::string result, result_of(*target.val->func_call));
    PgQuery__Node* const constant = MakeNode(arena, PG_QUERY__NODE__NODE_A_CONST);
    constant->a_const = arena->Make(pg_query__a__const__init);
    constant->a_const->val_case = PG_QUERY__A__CONST__VAL_SVAL;
    constant->a_const->sval = MakeString(arena, result)->string;
    query->target_list[i] = MakeTarget(arena, constant);
    query->target_list[i]->res_target->name =
        TextOf(target.name).empty() ? arena->Text(FunctionOf(*target.val->func_call)) : target.name;
  }
  return query;
}

absl::StatusOr<std::string> CallSetConfig(const PgQuery__FuncCall& call,
                                          const StatementScope& scope, SessionState* state) {
  const ParameterValues parameters{.types = scope.statement->parameters(),
                                   .values = &scope.parameters};
  Row arguments(kSetConfigTypes.size());
  for (size_t i = 0; i < kSetConfigTypes.size(); ++i) {
    VARVE_ASSIGN_OR_RETURN(const bool is_constant,
                           EvaluateFor(*call.args[i], {kSetConfigTypes[i]}, "", scope.context,
                                       parameters, &arguments, i));
    if (!is_constant) return UnsupportedSetConfig();
  }
  if (arguments[0].is_null()) return MakeError("22004", "SET requires parameter name");
  const std::string_view name = arguments[0].bytes();
  std::optional<std::string> value;
  if (!arguments[1].is_null()) value = arguments[1].bytes();
  VARVE_RETURN_IF_ERROR(
      state->ChangeSetting(name, value, !arguments[2].is_null() && arguments[2].bool_value()));
  return state->settings.Get(name).value_or("");
}

}  // namespace

absl::StatusOr<const PgQuery__SelectStmt*> RunSetConfig(const PgQuery__SelectStmt& select,
                                                        StatementScope* scope,
                                                        SessionState* state) {
  return ReplaceSetConfig(select, &scope->arena, [&](const PgQuery__FuncCall& call) {
    return IsExportSnapshot(call) ? state->transaction->ExportSnapshot()
                                  : CallSetConfig(call, *scope, state);
  });
}

absl::StatusOr<const PgQuery__SelectStmt*> DescribeSetConfig(const PgQuery__SelectStmt& select,
                                                             StatementScope* scope,
                                                             std::vector<Oid>* types) {
  return ReplaceSetConfig(select, &scope->arena, [&](const PgQuery__FuncCall& call) {
    for (size_t i = 0; i < call.n_args; ++i) {
      if (call.args[i]->node_case != PG_QUERY__NODE__NODE_PARAM_REF) continue;
      const size_t place = static_cast<size_t>(call.args[i]->param_ref->number) - 1;
      if (place < types->size() && (*types)[place] == kNoType) (*types)[place] = kSetConfigTypes[i];
    }
    return std::string();
  });
}

}  // namespace varve::sql
