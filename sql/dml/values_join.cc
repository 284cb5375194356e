#include "sql/dml/values_join.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string_view>

#include "sql/dml/changed_rows.h"
#include "sql/dml/late_reads.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {

namespace {

using NodeList = std::span<PgQuery__Node* const>;

// A list of VALUES with the names that a statement gives it and its columns.
struct NamedValues {
  std::string_view name;
  std::vector<std::string_view> columns;
  NodeList rows;
};

std::optional<NamedValues> FindValues(const PgQuery__UpdateStmt& update, const QueryNames& tables) {
  if (update.n_from_clause != 1 || update.n_returning_list > 0) return std::nullopt;
  const PgQuery__Node& from = *update.from_clause[0];
  const PgQuery__Node* query = nullptr;
  NamedValues found;
  NodeList names;
  if (from.node_case == PG_QUERY__NODE__NODE_RANGE_VAR &&
      NamesQueryOf(update.with_clause, *from.range_var) && update.with_clause->n_ctes == 1 &&
      from.range_var->alias == nullptr && tables.CheckHasNoAt(*from.range_var).ok()) {
    const PgQuery__CommonTableExpr& cte = *update.with_clause->ctes[0]->common_table_expr;
    found.name = TextOf(cte.ctename);
    names = ListOf(cte.n_aliascolnames, cte.aliascolnames);
    query = cte.ctequery;
  } else if (from.node_case == PG_QUERY__NODE__NODE_RANGE_SUBSELECT &&
             update.with_clause == nullptr && from.range_subselect->alias != nullptr) {
    const PgQuery__Alias& alias = *from.range_subselect->alias;
    found.name = TextOf(alias.aliasname);
    names = ListOf(alias.n_colnames, alias.colnames);
    query = from.range_subselect->subquery;
  }
  if (query == nullptr || query->node_case != PG_QUERY__NODE__NODE_SELECT_STMT ||
      query->select_stmt->n_values_lists == 0 || query->select_stmt->limit_count != nullptr ||
      query->select_stmt->limit_offset != nullptr || query->select_stmt->with_clause != nullptr) {
    return std::nullopt;
  }
  for (const PgQuery__Node* name : names) found.columns.push_back(StringOf(name));
  found.rows = ListOf(query->select_stmt->n_values_lists, query->select_stmt->values_lists);
  return found;
}

// A function may give another value each time, and a column would be taken for one of the table.
bool MayBeRepeated(const PgQuery__Node& value) {
  const PgQuery__Node* inner = &value;
  while (inner->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) inner = inner->type_cast->arg;
  const auto any = [](const ProtobufCMessage&) { return true; };
  return inner->node_case == PG_QUERY__NODE__NODE_A_CONST ||
         !(AnyMessage<ProtobufCMessage>(inner->base, pg_query__func_call__descriptor, any) ||
           AnyMessage<ProtobufCMessage>(inner->base, pg_query__column_ref__descriptor, any));
}

// Puts the values of one row in the place of the columns they are called by.
class Substitution {
 public:
  Substitution(const NamedValues& values, NodeList row, const Table& table, NodeArena* arena)
      : values_(values), row_(row), table_(table), arena_(arena) {}

  // False once something was met whose columns cannot be told apart.
  bool is_possible() const { return is_possible_; }

  PgQuery__Node* Replace(PgQuery__Node* node) {
    if (node == nullptr || !is_possible_) return node;
    switch (node->node_case) {
      case PG_QUERY__NODE__NODE_A_CONST:
      case PG_QUERY__NODE__NODE_PARAM_REF: return node;
      case PG_QUERY__NODE__NODE_COLUMN_REF: return ReplaceColumn(node);
      case PG_QUERY__NODE__NODE_A_EXPR: {
        PgQuery__Node* copy = arena_->Copy(*node);
        copy->a_expr = arena_->Copy(*node->a_expr);
        copy->a_expr->lexpr = Replace(node->a_expr->lexpr);
        copy->a_expr->rexpr = Replace(node->a_expr->rexpr);
        return copy;
      }
      case PG_QUERY__NODE__NODE_BOOL_EXPR: {
        PgQuery__Node* copy = arena_->Copy(*node);
        copy->bool_expr = arena_->Copy(*node->bool_expr);
        copy->bool_expr->args = ReplaceAll(node->bool_expr->n_args, node->bool_expr->args);
        return copy;
      }
      case PG_QUERY__NODE__NODE_LIST: {
        PgQuery__Node* copy = arena_->Copy(*node);
        copy->list = arena_->Copy(*node->list);
        copy->list->items = ReplaceAll(node->list->n_items, node->list->items);
        return copy;
      }
      case PG_QUERY__NODE__NODE_NULL_TEST: {
        PgQuery__Node* copy = arena_->Copy(*node);
        copy->null_test = arena_->Copy(*node->null_test);
        copy->null_test->arg = Replace(node->null_test->arg);
        return copy;
      }
      case PG_QUERY__NODE__NODE_TYPE_CAST: {
        PgQuery__Node* copy = arena_->Copy(*node);
        copy->type_cast = arena_->Copy(*node->type_cast);
        copy->type_cast->arg = Replace(node->type_cast->arg);
        return copy;
      }
      default: is_possible_ = false; return node;
    }
  }

 private:
  PgQuery__Node** ReplaceAll(size_t count, PgQuery__Node** nodes) {
    std::vector<PgQuery__Node*> replaced;
    for (PgQuery__Node* node : ListOf(count, nodes)) replaced.push_back(Replace(node));
    return arena_->List(replaced);
  }

  PgQuery__Node* ReplaceColumn(PgQuery__Node* node) {
    const PgQuery__ColumnRef& reference = *node->column_ref;
    const std::string_view name = LastName(reference.n_fields, reference.fields);
    const bool is_qualified = reference.n_fields > 1;
    if (is_qualified && StringOf(reference.fields[reference.n_fields - 2]) != values_.name) {
      return node;
    }
    for (size_t i = 0; i < values_.columns.size(); ++i) {
      if (values_.columns[i] != name) continue;
      // Where both have the name, PostgreSQL calls it ambiguous.
      is_possible_ =
          i < row_.size() && MayBeRepeated(*row_[i]) && (is_qualified || !IsColumnOfTable(name));
      return is_possible_ ? row_[i] : node;
    }
    // Of the table, or an error that the general engine words.
    if (is_qualified || !IsColumnOfTable(name)) is_possible_ = false;
    return node;
  }

  bool IsColumnOfTable(std::string_view name) const {
    for (const ResultColumn& column : table_.columns()) {
      if (column.name == name) return true;
    }
    return NamesCtid(name);
  }

  const NamedValues& values_;
  NodeList row_;
  const Table& table_;
  NodeArena* arena_;
  bool is_possible_ = true;
};

// Of `column = integer`.
std::optional<int64_t> EquatedInteger(const PgQuery__Node& condition) {
  if (condition.node_case != PG_QUERY__NODE__NODE_A_EXPR) return std::nullopt;
  const PgQuery__AExpr& test = *condition.a_expr;
  if (test.kind != PG_QUERY__A__EXPR__KIND__AEXPR_OP || OperatorOf(test) != "=" ||
      test.lexpr == nullptr || test.lexpr->node_case != PG_QUERY__NODE__NODE_COLUMN_REF ||
      test.rexpr->node_case != PG_QUERY__NODE__NODE_A_CONST ||
      test.rexpr->a_const->val_case != PG_QUERY__A__CONST__VAL_IVAL) {
    return std::nullopt;
  }
  return test.rexpr->a_const->ival->ival;
}

}  // namespace

std::optional<CombinedLookup> CombineLookups(std::span<const ValuesJoinRow> rows,
                                             NodeArena* arena) {
  if (rows.size() < 2) return std::nullopt;
  const std::vector<const PgQuery__Node*> first = ConjunctsOf(rows.front().where);
  if (first.size() < 2) return std::nullopt;  // nothing would narrow the scan
  CombinedLookup lookup;
  std::vector<PgQuery__Node*> listed;
  for (const ValuesJoinRow& row : rows) {
    const std::vector<const PgQuery__Node*> tests = ConjunctsOf(row.where);
    if (tests.size() != first.size()) return std::nullopt;
    for (size_t i = 0; i < tests.size(); ++i) {
      const std::optional<int64_t> key = EquatedInteger(*tests[i]);
      if (!key.has_value() || tests[i]->a_expr->lexpr != first[i]->a_expr->lexpr ||
          (i + 1 < tests.size() && key != EquatedInteger(*first[i]))) {
        return std::nullopt;
      }
    }
    lookup.keys.push_back(*EquatedInteger(*tests.back()));
    listed.push_back(tests.back()->a_expr->rexpr);
  }
  std::vector<PgQuery__Node*> tests(first.size());
  std::ranges::transform(first, tests.begin(),
                         [&](const auto* test) { return arena->Copy(*test); });
  PgQuery__AExpr* const in = tests.back()->a_expr = arena->Copy(*first.back()->a_expr);
  PgQuery__List list = PG_QUERY__LIST__INIT;
  list.n_items = listed.size();
  list.items = arena->List(listed);
  in->kind = PG_QUERY__A__EXPR__KIND__AEXPR_IN;
  in->rexpr = MakeNode(arena, PG_QUERY__NODE__NODE_LIST);
  in->rexpr->list = arena->Copy(list);
  lookup.column = in->lexpr;
  lookup.where = arena->Copy(*rows.front().where);
  assert(lookup.where->node_case == PG_QUERY__NODE__NODE_BOOL_EXPR);
  lookup.where->bool_expr = arena->Copy(*lookup.where->bool_expr);
  lookup.where->bool_expr->n_args = tests.size();
  lookup.where->bool_expr->args = arena->List(tests);
  return lookup;
}

std::vector<ValuesJoinRow> SplitValuesJoin(const PgQuery__UpdateStmt& update, const Table& table,
                                           const QueryNames& names, NodeArena* arena) {
  const std::optional<NamedValues> values = FindValues(update, names);
  if (!values.has_value() || values->columns.empty()) return {};
  std::vector<ValuesJoinRow> rows;
  for (const PgQuery__Node* row : values->rows) {
    Substitution substitution(*values, ListOf(row->list->n_items, row->list->items), table, arena);
    ValuesJoinRow& split = rows.emplace_back();
    split.where = substitution.Replace(update.where_clause);
    for (const PgQuery__Node* target : ListOf(update.n_target_list, update.target_list)) {
      split.values.push_back(substitution.Replace(target->res_target->val));
    }
    if (!substitution.is_possible()) return {};
  }
  return rows;
}

}  // namespace varve::sql
