#include "sql/dml/assigned_values.h"

#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/dml/changed_rows.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/lake_table.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

using NodeList = std::span<PgQuery__Node* const>;

constexpr std::string_view kRowCount = "number of rows";

PgQuery__Alias* MakeAlias(NodeArena* arena, std::string_view name,
                          std::span<PgQuery__Node* const> columns) {
  PgQuery__Alias* alias = arena->Make(pg_query__alias__init);
  alias->aliasname = arena->Text(name);
  alias->n_colnames = columns.size();
  alias->colnames = arena->List(columns);
  return alias;
}

PgQuery__Node* MakeSubquery(NodeArena* arena, PgQuery__Node* select, PgQuery__Alias* alias) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_RANGE_SUBSELECT);
  node->range_subselect = arena->Make(pg_query__range_subselect__init);
  node->range_subselect->subquery = select;
  node->range_subselect->alias = alias;
  return node;
}

PgQuery__Node* MakeJoin(NodeArena* arena, PgQuery__JoinType type, PgQuery__Node* left,
                        PgQuery__Node* right) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_JOIN_EXPR);
  node->join_expr = arena->Make(pg_query__join_expr__init);
  node->join_expr->jointype = type;
  node->join_expr->larg = left;
  node->join_expr->rarg = right;
  return node;
}

// count(*) OVER ()
PgQuery__Node* MakeRowCount(NodeArena* arena) {
  constexpr int32_t kDefaultFrame = 1058;  // RANGE from the first row to the current one
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_FUNC_CALL);
  node->func_call = arena->Make(pg_query__func_call__init);
  PgQuery__Node* name[] = {MakeString(arena, "count")};
  node->func_call->n_funcname = 1;
  node->func_call->funcname = arena->List(name);
  node->func_call->agg_star = 1;
  node->func_call->over = arena->Make(pg_query__window_def__init);
  node->func_call->over->frame_options = kDefaultFrame;
  return node;
}

absl::Status WrongCount(int32_t location, const StatementContext& context) {
  return MakeErrorAt(context.PositionOf(location), sqlstate::kSyntaxError,
                     "number of columns does not match number of values");
}

class Assigner {
 public:
  Assigner(const WritableTable& table, const StatementContext& context, NodeArena* arena)
      : table_(table), context_(context), arena_(arena) {}

  absl::StatusOr<AssignedValues> Run(NodeList targets) && {
    VARVE_ASSIGN_OR_RETURN(set_.columns, TargetColumns(targets, table_, context_));
    VARVE_ASSIGN_OR_RETURN(const auto generated, GeneratedColumnsOf(table_));
    for (size_t i = 0; i < targets.size(); ++i) {
      PgQuery__Node* value = targets[i]->res_target->val;
      if (value->node_case == PG_QUERY__NODE__NODE_MULTI_ASSIGN_REF) {
        VARVE_ASSIGN_OR_RETURN(value, PartOf(*value->multi_assign_ref));
      }
      if (value->node_case == PG_QUERY__NODE__NODE_SET_TO_DEFAULT) {
        VARVE_ASSIGN_OR_RETURN(value, DefaultOf(set_.columns[i]));
      } else {
        VARVE_RETURN_IF_ERROR(CheckAssignable(table_, generated, set_.columns[i]));
      }
      set_.values.push_back(value);
    }
    return std::move(set_);
  }

 private:
  // One column of (a, b, …) = source.
  absl::StatusOr<PgQuery__Node*> PartOf(const PgQuery__MultiAssignRef& part) {
    const PgQuery__Node& source = *part.source;
    if (source.node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
      if (source.row_expr->n_args != static_cast<size_t>(part.ncolumns)) {
        return WrongCount(source.row_expr->location, context_);
      }
      return source.row_expr->args[part.colno - 1];
    }
    if (source.node_case != PG_QUERY__NODE__NODE_SUB_LINK ||
        source.sub_link->sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) {
      const bool is_constant = source.node_case == PG_QUERY__NODE__NODE_A_CONST;
      return MakeErrorAt(context_.PositionOf(is_constant ? source.a_const->location : -1),
                         sqlstate::kFeatureNotSupported,
                         "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() "
                         "expression");
    }
    // The tree repeats the source for every column.
    if (part.colno == 1) {
      VARVE_RETURN_IF_ERROR(AddSubquery(*source.sub_link, static_cast<size_t>(part.ncolumns)));
    }
    return Reference(StrCat(part.colno));
  }

  // LATERAL (SELECT count(*) OVER (), q.* FROM (subquery) AS q) AS "values 1" ("number …", "1", …)
  absl::Status AddSubquery(const PgQuery__SubLink& source, size_t columns) {
    PgQuery__Node* const subquery = source.subselect;
    const PgQuery__SelectStmt& asked = *subquery->select_stmt;
    bool is_counted = asked.n_target_list > 0;
    for (const PgQuery__Node* node : ListOf(asked.n_target_list, asked.target_list)) {
      const PgQuery__Node& value = *node->res_target->val;
      is_counted =
          is_counted && !(value.node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
                          IsStar(*value.column_ref->fields[value.column_ref->n_fields - 1]));
    }
    if (is_counted && asked.n_target_list != columns) return WrongCount(source.location, context_);

    PgQuery__Node* select = MakeNode(arena_, PG_QUERY__NODE__NODE_SELECT_STMT);
    select->select_stmt = MakeSelect(arena_);
    PgQuery__Node* star = MakeNode(arena_, PG_QUERY__NODE__NODE_COLUMN_REF);
    star->column_ref = arena_->Make(pg_query__column_ref__init);
    PgQuery__Node* fields[] = {MakeString(arena_, "q"),
                               MakeNode(arena_, PG_QUERY__NODE__NODE_A_STAR)};
    fields[1]->a_star = arena_->Make(pg_query__a__star__init);
    star->column_ref->n_fields = 2;
    star->column_ref->fields = arena_->List(fields);
    PgQuery__Node* targets[] = {MakeTarget(arena_, MakeRowCount(arena_)), MakeTarget(arena_, star)};
    select->select_stmt->n_target_list = 2;
    select->select_stmt->target_list = arena_->List(targets);
    PgQuery__Node* from[] = {MakeSubquery(arena_, subquery, MakeAlias(arena_, "q", {}))};
    select->select_stmt->n_from_clause = 1;
    select->select_stmt->from_clause = arena_->List(from);

    // No name that a statement would have.
    relation_ = StrCat("values ", set_.subqueries.size() + 1);
    std::vector<PgQuery__Node*> names = {MakeString(arena_, kRowCount)};
    for (size_t i = 1; i <= columns; ++i) names.push_back(MakeString(arena_, StrCat(i)));
    PgQuery__Node* item = MakeSubquery(arena_, select, MakeAlias(arena_, relation_, names));
    item->range_subselect->lateral = 1;
    set_.subqueries.push_back(item);
    set_.row_counts.push_back(Reference(kRowCount));
    return absl::OkStatus();
  }

  PgQuery__Node* Reference(std::string_view column) {
    PgQuery__Node* node = MakeNode(arena_, PG_QUERY__NODE__NODE_COLUMN_REF);
    node->column_ref = arena_->Make(pg_query__column_ref__init);
    node->column_ref->location = -1;
    PgQuery__Node* fields[] = {MakeString(arena_, relation_), MakeString(arena_, column)};
    node->column_ref->n_fields = 2;
    node->column_ref->fields = arena_->List(fields);
    return node;
  }

  absl::StatusOr<PgQuery__Node*> DefaultOf(size_t column) {
    VARVE_ASSIGN_OR_RETURN(const std::string text, table_.default_expression(column));
    VARVE_ASSIGN_OR_RETURN(DefaultExpression expression, DefaultExpression::Parse(text));
    if (expression.node == nullptr) {
      PgQuery__Node* null = MakeNode(arena_, PG_QUERY__NODE__NODE_A_CONST);
      null->a_const = arena_->Make(pg_query__a__const__init);
      null->a_const->isnull = 1;
      return null;
    }
    set_.defaults.push_back(std::move(expression));
    return set_.defaults.back().node;
  }

  const WritableTable& table_;
  const StatementContext& context_;
  NodeArena* arena_;
  AssignedValues set_;
  std::string relation_;  // of the subquery at hand
};

}  // namespace

absl::StatusOr<AssignedValues> AssignedValuesOf(NodeList targets, const WritableTable& table,
                                                const StatementContext& context, NodeArena* arena) {
  return Assigner(table, context, arena).Run(targets);
}

std::vector<PgQuery__Node*> WithSubqueries(std::vector<PgQuery__Node*> tables, NodeList subqueries,
                                           NodeArena* arena) {
  if (subqueries.empty()) return tables;
  PgQuery__Node* joined = tables[0];
  for (size_t i = 1; i < tables.size(); ++i) {
    joined = MakeJoin(arena, PG_QUERY__JOIN_TYPE__JOIN_INNER, joined, tables[i]);
  }
  // A subquery without rows gives NULLs.
  for (PgQuery__Node* subquery : subqueries) {
    joined = MakeJoin(arena, PG_QUERY__JOIN_TYPE__JOIN_LEFT, joined, subquery);
  }
  return {joined};
}

absl::Status CheckRowCounts(const ColumnBatch& batch, size_t first, size_t count) {
  for (size_t i = first; i < first + count; ++i) {
    for (size_t r = 0; r < batch.num_rows(); ++r) {
      const Datum rows = batch.column(i).at(r);
      if (!rows.is_null() && rows.int64_value() > 1) {
        return MakeError(sqlstate::kCardinalityViolation,
                         "more than one row returned by a subquery used as an expression");
      }
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<size_t>> GeneratedColumnsOf(const WritableTable& table) {
  std::vector<size_t> generated;
  const auto* const stored = dynamic_cast<const LakeTable*>(&table);
  if (stored == nullptr) return generated;
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(stored->transaction()));
  for (size_t i = 0; i < table.columns().size(); ++i) {
    const auto* const sequence = definitions->IdentityOf(table.name(), table.columns()[i].name);
    if (sequence != nullptr && sequence->is_always) generated.push_back(i);
  }
  return generated;
}

absl::Status CheckAssignable(const WritableTable& table, std::span<const size_t> generated,
                             size_t column) {
  if (std::ranges::count(generated, column) == 0) return absl::OkStatus();
  return MakeError("428C9",
                   StrCat("column \"", table.columns()[column].name,
                          "\" is GENERATED ALWAYS and can only be set to DEFAULT"),
                   "In an INSERT, use OVERRIDING SYSTEM VALUE to override.");
}

}  // namespace varve::sql
