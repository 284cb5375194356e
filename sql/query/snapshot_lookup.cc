#include "sql/query/snapshot_lookup.h"

#include <algorithm>
#include <cassert>

#include "relations/relation_directory.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {
namespace {

bool IsBareColumn(const PgQuery__Node* node) {
  return node != nullptr && node->node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
         node->column_ref->n_fields == 1;
}

bool IsSnapshotId(const PgQuery__Node* node) {
  return IsBareColumn(node) && StringOf(node->column_ref->fields[0]) == "snapshot_id";
}

// Whether each name in it means the same with another list of such targets.
bool NamesOnlyColumns(const PgQuery__SelectStmt& select) {
  const auto is_plain_target = [](const PgQuery__Node* node) {
    return TextOf(node->res_target->name).empty() && IsBareColumn(node->res_target->val);
  };
  const auto is_plain_key = [](const PgQuery__Node* node) {
    return IsBareColumn(node->sort_by->node);
  };
  return select.n_from_clause == 1 &&
         select.from_clause[0]->node_case == PG_QUERY__NODE__NODE_RANGE_VAR &&
         select.from_clause[0]->range_var->alias == nullptr && select.n_locking_clause == 0 &&
         std::ranges::all_of(ListOf(select.n_target_list, select.target_list), is_plain_target) &&
         std::ranges::all_of(ListOf(select.n_sort_clause, select.sort_clause), is_plain_key);
}

// Of `snapshot_id = (subquery)`; null for any other condition.
const PgQuery__SelectStmt* SubqueryOfId(const PgQuery__Node* condition) {
  if (condition == nullptr || condition->node_case != PG_QUERY__NODE__NODE_A_EXPR) return nullptr;
  const PgQuery__AExpr& equality = *condition->a_expr;
  if (equality.kind != PG_QUERY__A__EXPR__KIND__AEXPR_OP || OperatorOf(equality) != "=" ||
      !IsSnapshotId(equality.lexpr) || equality.rexpr->node_case != PG_QUERY__NODE__NODE_SUB_LINK ||
      equality.rexpr->sub_link->sub_link_type != PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK) {
    return nullptr;
  }
  return equality.rexpr->sub_link->subselect->select_stmt;
}

bool ReturnsOneId(const PgQuery__SelectStmt& select) {
  const PgQuery__Node* const limit = select.limit_count;
  return select.n_target_list == 1 && IsSnapshotId(select.target_list[0]->res_target->val) &&
         limit != nullptr && limit->node_case == PG_QUERY__NODE__NODE_A_CONST &&
         limit->a_const->val_case == PG_QUERY__A__CONST__VAL_IVAL &&
         limit->a_const->ival->ival == 1;
}

bool NameSameTable(const PgQuery__RangeVar& a, const PgQuery__RangeVar& b) {
  return TextOf(a.catalogname) == TextOf(b.catalogname) &&
         TextOf(a.schemaname) == TextOf(b.schemaname) && TextOf(a.relname) == TextOf(b.relname);
}

}  // namespace

std::optional<PgQuery__SelectStmt> WithoutSnapshotLookup(const PgQuery__SelectStmt& select,
                                                         const Table& table) {
  assert(select.n_from_clause == 1 && select.with_clause == nullptr);
  const PgQuery__SelectStmt* const inner = SubqueryOfId(select.where_clause);
  if (inner == nullptr || !ReturnsOneId(*inner) || !NamesOnlyColumns(*inner) ||
      !NamesOnlyColumns(select) || select.n_sort_clause > 0 || select.limit_count != nullptr ||
      select.limit_offset != nullptr ||
      !NameSameTable(*select.from_clause[0]->range_var, *inner->from_clause[0]->range_var)) {
    return std::nullopt;
  }
  const auto* const stored = dynamic_cast<const LakeTable*>(&table);
  if (stored == nullptr || stored->relation()->id != kSnapshot) return std::nullopt;
  PgQuery__SelectStmt merged = *inner;
  merged.n_target_list = select.n_target_list;
  merged.target_list = select.target_list;
  return merged;
}

}  // namespace varve::sql
