#include "sql/query/native_query.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/volatility.h"
#include "sql/query/column_names.h"
#include "sql/query/expression.h"
#include "sql/query/native_plan.h"
#include "sql/query/snapshot_lookup.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/scalar_function.h"
#include "sql/tables/scan_conditions.h"
#include "sql/tables/sort_clause.h"
#include "sql/values/literal.h"
#include "sql/values/sort_key.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

// Whether values of the type are ordered as their datums are.
bool IsOrderedAsStored(const PgType& type) {
  const PgTypeInfo* info = FindPgType(type.oid);
  return info != nullptr && (info->value_type.has_value() || info->category == 'S') &&
         type.oid != kJsonOid && type.oid != kIntervalOid && !HasSortKey(type.oid);
}

class Planner {
 public:
  Planner(const PgQuery__SelectStmt& select, const StatementContext& context,
          std::span<const Oid> parameter_types)
      : select_(select), context_(context) {
    plan_->context = &context;
    plan_->parameters.assign(parameter_types.begin(), parameter_types.end());
    plan_->client_parameters = parameter_types.size();
  }

  absl::StatusOr<std::unique_ptr<GeneralQuery>> Run() && {
    if (!HasOnlyKnownClauses()) return nullptr;
    VARVE_ASSIGN_OR_RETURN(const bool has_table, FindTable());
    if (!has_table) return nullptr;
    if (plan_->table != nullptr) {
      if (const auto merged = WithoutSnapshotLookup(select_, *plan_->table))
        return PlanNatively(*merged, context_, plan_->parameters);
    }
    VARVE_ASSIGN_OR_RETURN(const bool has_where, TakeWhere());
    if (!has_where) return nullptr;
    for (const PgQuery__Node* node : ListOf(select_.n_target_list, select_.target_list)) {
      VARVE_ASSIGN_OR_RETURN(const bool is_taken, TakeTarget(*node->res_target));
      if (!is_taken) return nullptr;
    }
    if (plan_->outputs.empty() || !AggregatesStandAlone() || !TakeSort()) return nullptr;
    plan_->limit = select_.limit_count;
    plan_->offset = select_.limit_offset;
    for (const PgQuery__Node* bound : {plan_->limit, plan_->offset}) {
      if (bound == nullptr) continue;
      InferFromCast(*bound);
      if (bound->node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
        InferParameter(*bound->param_ref, kInt8Oid);
      }
    }
    return MakeNativeQuery(std::move(plan_));
  }

 private:
  bool HasOnlyKnownClauses() const {
    return select_.op == PG_QUERY__SET_OPERATION__SETOP_NONE && select_.n_distinct_clause == 0 &&
           select_.into_clause == nullptr && select_.n_group_clause == 0 &&
           select_.having_clause == nullptr && select_.n_window_clause == 0 &&
           select_.n_values_lists == 0 && select_.with_clause == nullptr &&
           select_.n_from_clause <= 1 &&
           select_.limit_option != PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
  }

  absl::StatusOr<bool> FindTable() {
    if (select_.n_from_clause == 0) {
      return select_.where_clause == nullptr && select_.n_sort_clause == 0 &&
             select_.limit_count == nullptr && select_.limit_offset == nullptr;
    }
    const PgQuery__Node& from = *select_.from_clause[0];
    if (from.node_case != PG_QUERY__NODE__NODE_RANGE_VAR) return false;
    const PgQuery__RangeVar& name = *from.range_var;
    if (name.alias != nullptr && name.alias->n_colnames > 0) return false;
    VARVE_ASSIGN_OR_RETURN(plan_->table, context_.names->FindTable(name));
    plan_->qualifier.name = VisibleNameOf(name);
    if (name.alias == nullptr) plan_->qualifier.schema = TextOf(name.schemaname);
    return plan_->table->view() == nullptr;
  }

  // Scalar subqueries without references to this query become parameters.
  PgQuery__Node* ReplaceSubqueries(PgQuery__Node* node, bool* is_taken) {
    if (node->node_case == PG_QUERY__NODE__NODE_BOOL_EXPR &&
        node->bool_expr->boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR) {
      std::vector<PgQuery__Node*> arguments;
      bool changed = false;
      for (PgQuery__Node* argument : ListOf(node->bool_expr->n_args, node->bool_expr->args)) {
        arguments.push_back(ReplaceSubqueries(argument, is_taken));
        changed = changed || arguments.back() != argument;
      }
      if (!changed) return node;
      PgQuery__Node* copy = plan_->arena.Copy(*node);
      copy->bool_expr = plan_->arena.Copy(*node->bool_expr);
      copy->bool_expr->args = plan_->arena.List(arguments);
      return copy;
    }
    if (node->node_case != PG_QUERY__NODE__NODE_A_EXPR ||
        node->a_expr->kind != PG_QUERY__A__EXPR__KIND__AEXPR_OP || node->a_expr->lexpr == nullptr) {
      return node;
    }
    PgQuery__Node* left = ReplaceSubquery(node->a_expr->lexpr, is_taken);
    PgQuery__Node* right = ReplaceSubquery(node->a_expr->rexpr, is_taken);
    if (left == node->a_expr->lexpr && right == node->a_expr->rexpr) return node;
    PgQuery__Node* copy = plan_->arena.Copy(*node);
    copy->a_expr = plan_->arena.Copy(*node->a_expr);
    copy->a_expr->lexpr = left;
    copy->a_expr->rexpr = right;
    return copy;
  }

  PgQuery__Node* ReplaceSubquery(PgQuery__Node* node, bool* is_taken) {
    if (node->node_case != PG_QUERY__NODE__NODE_SUB_LINK) return node;
    if (node->sub_link->sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK ||
        std::ranges::count(plan_->parameters, kNoType) > 0 || IsVolatile(*node)) {
      *is_taken = false;
      return node;
    }
    // A column of this query in it makes it fail here, and be the general engine's.
    absl::StatusOr<std::unique_ptr<GeneralQuery>> query =
        PlanNatively(*node->sub_link->subselect->select_stmt, context_,
                     std::span(plan_->parameters).first(plan_->client_parameters));
    if (!query.ok() || *query == nullptr || (*query)->columns().size() != 1) {
      *is_taken = false;
      return node;
    }
    plan_->parameters.push_back((*query)->columns()[0].type.oid);
    plan_->subqueries.push_back(*std::move(query));
    PgQuery__Node* parameter = plan_->arena.Make(pg_query__node__init);
    parameter->node_case = PG_QUERY__NODE__NODE_PARAM_REF;
    parameter->param_ref = plan_->arena.Make(pg_query__param_ref__init);
    parameter->param_ref->number = static_cast<int32_t>(plan_->parameters.size());
    return parameter;
  }

  absl::StatusOr<bool> TakeWhere() {
    if (select_.where_clause == nullptr) return true;
    InferParameters(*select_.where_clause);
    bool is_taken = true;
    plan_->where = ReplaceSubqueries(select_.where_clause, &is_taken);
    if (!is_taken) return false;
    absl::Status unknown;
    const ScanConditions conditions = TakeScanConditions(plan_->where, *plan_->table,
                                                         [&](const PgQuery__ColumnRef& reference) {
                                                           const std::optional<size_t> column =
                                                               plan_->Resolve(reference);
                                                           if (!column.has_value() && unknown.ok())
                                                             unknown = CheckColumn(reference);
                                                           return column;
                                                         },
                                                         {.types = plan_->parameters});
    VARVE_RETURN_IF_ERROR(unknown);
    return conditions.exact;
  }

  absl::Status CheckColumn(const PgQuery__ColumnRef& reference) const {
    return CheckColumnExists(reference, *plan_->table, plan_->qualifier,
                             context_.PositionOf(reference.location));
  }

  // A parameter that is compared with a column is of its type.
  void InferParameters(const PgQuery__Node& node) {
    if (node.node_case == PG_QUERY__NODE__NODE_BOOL_EXPR) {
      for (const PgQuery__Node* argument : ListOf(node.bool_expr->n_args, node.bool_expr->args)) {
        InferParameters(*argument);
      }
      return;
    }
    if (node.node_case != PG_QUERY__NODE__NODE_A_EXPR || node.a_expr->lexpr == nullptr ||
        node.a_expr->rexpr == nullptr) {
      return;
    }
    const bool is_array = node.a_expr->kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY ||
                          node.a_expr->kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL;
    InferFrom(*node.a_expr->lexpr, *node.a_expr->rexpr, is_array);
    InferFrom(*node.a_expr->rexpr, *node.a_expr->lexpr, /*is_array=*/false);
  }
  // `is_array`: the column is compared with the elements of the value.
  void InferFrom(const PgQuery__Node& column_node, const PgQuery__Node& value, bool is_array) {
    InferFromCast(value);
    if (column_node.node_case != PG_QUERY__NODE__NODE_COLUMN_REF) return;
    const std::optional<size_t> column = plan_->Resolve(*column_node.column_ref);
    if (!column.has_value()) return;
    Oid type = *column == kCtidColumn ? Oid{kTidOid} : plan_->table->columns()[*column].type.oid;
    if (is_array) {
      const PgTypeInfo* const element = FindPgType(type == kVarcharOid ? Oid{kTextOid} : type);
      type = element == nullptr ? kNoType : element->array;
    }
    if (value.node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
      InferParameter(*value.param_ref, type);
    } else if (value.node_case == PG_QUERY__NODE__NODE_LIST) {
      for (const PgQuery__Node* item : ListOf(value.list->n_items, value.list->items)) {
        if (item->node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
          InferParameter(*item->param_ref, type);
        }
      }
    }
  }
  // The client is asked for $1::type as that type, wherever it stands.
  void InferFromCast(const PgQuery__Node& value) {
    if (plan_->client_parameters == 0) return;
    WalkMessages(value.base, [this](const ProtobufCMessage& message) {
      if (message.descriptor != &pg_query__type_cast__descriptor) return true;
      const auto& cast = reinterpret_cast<const PgQuery__TypeCast&>(message);
      if (cast.arg->node_case != PG_QUERY__NODE__NODE_PARAM_REF) return true;
      const absl::StatusOr<PgType> type = ResolveType(*cast.type_name, context_);
      if (type.ok()) InferParameter(*cast.arg->param_ref, type->oid);
      return false;
    });
  }
  void InferParameter(const PgQuery__ParamRef& parameter, Oid type) {
    const size_t place = static_cast<size_t>(parameter.number) - 1;
    // PostgreSQL asks for text where a varchar column is compared.
    if (place < plan_->client_parameters && plan_->parameters[place] == kNoType) {
      plan_->parameters[place] = type == kVarcharOid ? Oid{kTextOid} : type;
    }
  }

  absl::StatusOr<bool> TakeTarget(const PgQuery__ResTarget& target) {
    const PgQuery__Node& value = *target.val;
    std::string name = TextOf(target.name).empty() ? NameOfTarget(value) : std::string(target.name);
    if (value.node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
      return TakeColumn(*value.column_ref, std::move(name));
    }
    if (plan_->table != nullptr && value.node_case == PG_QUERY__NODE__NODE_FUNC_CALL) {
      const bool is_aggregate = TakeAggregate(*value.func_call, name);
      if (is_aggregate) return true;
    }
    if (plan_->table != nullptr && value.node_case == PG_QUERY__NODE__NODE_TYPE_CAST &&
        value.type_cast->arg->node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
      return TakeCast(*value.type_cast, std::move(name));
    }
    if (plan_->table != nullptr && IsVolatile(value)) return false;
    InferFromCast(value);
    bool has_native_subquery = true;
    const PgQuery__Node* const expression = ReplaceSubquery(target.val, &has_native_subquery);
    if (!has_native_subquery) return false;
    PgType type;
    Row row(1);
    VARVE_ASSIGN_OR_RETURN(
        const bool is_taken,
        Evaluate(*expression, context_, {.types = plan_->parameters}, &type, &row, 0));
    if (!is_taken) return false;
    if (expression != &value) type = plan_->subqueries.back()->columns().front().type;
    if (type.oid == kUnknownOid) {
      type = {kTextOid};
      if (value.node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
        InferParameter(*value.param_ref, kTextOid);
      }
    }
    plan_->outputs.push_back({.kind = NativeOutput::Kind::kExpression, .expression = expression});
    plan_->columns.push_back({.name = std::move(name), .type = type});
    return true;
  }

  absl::StatusOr<bool> TakeColumn(const PgQuery__ColumnRef& reference, std::string name) {
    if (plan_->table == nullptr) {
      return MakeErrorAt(
          context_.PositionOf(reference.location), sqlstate::kUndefinedColumn,
          StrCat("column \"", LastName(reference.n_fields, reference.fields), "\" does not exist"));
    }
    const std::vector<ResultColumn>& columns = plan_->table->columns();
    if (IsStar(*reference.fields[reference.n_fields - 1])) {
      if (!IsQualifierOf(reference, plan_->qualifier)) return false;
      for (size_t i = 0; i < columns.size(); ++i) {
        plan_->outputs.push_back({.column = i});
        plan_->columns.push_back(columns[i]);
      }
      return true;
    }
    const std::optional<size_t> column = plan_->Resolve(reference);
    if (!column.has_value()) {
      VARVE_RETURN_IF_ERROR(CheckColumn(reference));
      return false;
    }
    plan_->outputs.push_back({.column = *column});
    plan_->columns.push_back(*column == kCtidColumn
                                 ? ResultColumn{.name = "ctid", .type = {kTidOid}}
                                 : columns[*column]);
    plan_->columns.back().name = std::move(name);
    return true;
  }

  absl::StatusOr<bool> TakeCast(const PgQuery__TypeCast& cast, std::string name) {
    const std::optional<size_t> column = plan_->Resolve(*cast.arg->column_ref);
    if (!column.has_value() || *column == kCtidColumn) return false;
    VARVE_ASSIGN_OR_RETURN(const PgType type, ResolveType(*cast.type_name, context_));
    if (!HasCast(plan_->table->columns()[*column].type.oid, type.oid, CastContext::kExplicit)) {
      return false;
    }
    plan_->outputs.push_back({.column = *column, .cast = type});
    plan_->columns.push_back({.name = std::move(name), .type = type});
    return true;
  }

  bool TakeAggregate(const PgQuery__FuncCall& call, const std::string& name) {
    if (call.agg_distinct || call.agg_filter != nullptr || call.over != nullptr ||
        call.n_agg_order > 0 || call.n_args > 1) {
      return false;
    }
    const std::string_view function = FunctionOf(call);
    NativeOutput output;
    PgType type{kInt8Oid};
    if (function == "count" && call.agg_star) {
      output = {.kind = NativeOutput::Kind::kCount, .counts_rows = true};
    } else if (call.n_args == 1 && call.args[0]->node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
      const std::optional<size_t> column = plan_->Resolve(*call.args[0]->column_ref);
      if (!column.has_value() || *column == kCtidColumn) return false;
      const PgType& from = plan_->table->columns()[*column].type;
      if (function == "count") {
        output = {.kind = NativeOutput::Kind::kCount, .column = *column};
      } else if ((function == "min" || function == "max") && IsOrderedAsStored(from) &&
                 from.oid != kUuidOid && from.oid != kBoolOid) {
        output = {.kind = function == "min" ? NativeOutput::Kind::kMin : NativeOutput::Kind::kMax,
                  .column = *column};
        type = from.oid == kVarcharOid ? PgType{kTextOid} : PgType{from.oid};
      } else {
        return false;
      }
    } else {
      return false;
    }
    plan_->outputs.push_back(output);
    plan_->columns.push_back({.name = name, .type = type});
    return true;
  }

  // Rows cannot stand beside one row of all.
  bool AggregatesStandAlone() const {
    const auto is_aggregate = [](const NativeOutput& output) {
      return output.kind >= NativeOutput::Kind::kCount;
    };
    const size_t aggregates =
        std::count_if(plan_->outputs.begin(), plan_->outputs.end(), is_aggregate);
    return aggregates == 0 || (aggregates == plan_->outputs.size() && select_.n_sort_clause == 0 &&
                               select_.limit_count == nullptr && select_.limit_offset == nullptr);
  }

  bool TakeSort() {
    for (const PgQuery__Node* node : ListOf(select_.n_sort_clause, select_.sort_clause)) {
      const PgQuery__SortBy& sort = *node->sort_by;
      if (sort.sortby_dir == PG_QUERY__SORT_BY_DIR__SORTBY_USING) return false;
      const std::optional<size_t> column = SortedColumn(*sort.node);
      if (!column.has_value() || *column == kCtidColumn ||
          !IsOrderedAsStored(plan_->table->columns()[*column].type)) {
        return false;
      }
      const auto [descending, nulls_first] = DirectionOf(sort);
      plan_->sort.push_back({*column, descending, nulls_first});
    }
    return true;
  }

  std::optional<size_t> SortedColumn(const PgQuery__Node& node) const {
    const std::optional<size_t> place = SortedOutput(node, plan_->columns);
    if (!place.has_value() && node.node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
      return plan_->Resolve(*node.column_ref);
    }
    if (!place.has_value() || *place >= plan_->outputs.size() ||
        plan_->outputs[*place].kind != NativeOutput::Kind::kColumn ||
        plan_->outputs[*place].cast.has_value()) {
      return std::nullopt;
    }
    return plan_->outputs[*place].column;
  }

  const PgQuery__SelectStmt& select_;
  const StatementContext& context_;
  std::unique_ptr<NativePlan> plan_ = std::make_unique<NativePlan>();
};

}  // namespace

absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanNatively(const PgQuery__SelectStmt& select,
                                                           const StatementContext& context,
                                                           std::span<const Oid> parameter_types) {
  return Planner(select, context, parameter_types).Run();
}

}  // namespace varve::sql
