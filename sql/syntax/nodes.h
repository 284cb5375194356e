// Short ways to what is often asked of a parse node.
//
// Thread-safety: free functions. Texts are those of the tree.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

inline std::string_view TextOf(const char* text) {
  return text == nullptr ? std::string_view() : std::string_view(text);
}

// Of a String node; empty: it is none.
inline std::string_view StringOf(const PgQuery__Node* node) {
  return node != nullptr && node->node_case == PG_QUERY__NODE__NODE_STRING
             ? TextOf(node->string->sval)
             : std::string_view();
}

// The last part of a name: "now" of pg_catalog.now. Empty: there is none.
inline std::string_view LastName(size_t count, PgQuery__Node* const* names) {
  return count == 0 ? std::string_view() : StringOf(names[count - 1]);
}

// The one word of an operator or a function: A_Expr.name, FuncCall.funcname.
inline std::string_view OperatorOf(const PgQuery__AExpr& expression) {
  return LastName(expression.n_name, expression.name);
}
inline std::string_view FunctionOf(const PgQuery__FuncCall& call) {
  return LastName(call.n_funcname, call.funcname);
}

inline bool IsStar(const PgQuery__Node& node) {
  return node.node_case == PG_QUERY__NODE__NODE_A_STAR;
}

inline std::span<PgQuery__Node* const> ListOf(size_t count, PgQuery__Node* const* nodes) {
  return {nodes, count};
}

// Names the system column ctid in generated queries. Imported and older tables may have a column
// "ctid" of their own; this name is longer than any identifier.
inline constexpr std::string_view kSystemCtid =
    "ctid (the system column, also where a column of the table has that name)";
constexpr bool NamesCtid(std::string_view name) {
  return name == "ctid" || name == kSystemCtid;
}

// The operands of AND, however they are nested. Empty for null.
inline std::vector<const PgQuery__Node*> ConjunctsOf(const PgQuery__Node* condition) {
  std::vector<const PgQuery__Node*> conjuncts;
  std::vector<const PgQuery__Node*> pending;
  if (condition != nullptr) pending.push_back(condition);
  while (!pending.empty()) {
    const PgQuery__Node* const node = pending.back();
    pending.pop_back();
    if (node->node_case == PG_QUERY__NODE__NODE_BOOL_EXPR &&
        node->bool_expr->boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR) {
      const auto operands = ListOf(node->bool_expr->n_args, node->bool_expr->args);
      pending.insert(pending.end(), operands.rbegin(), operands.rend());
    } else {
      conjuncts.push_back(node);
    }
  }
  return conjuncts;
}

// What the rest of its query calls the table.
inline std::string_view VisibleNameOf(const PgQuery__RangeVar& table) {
  return TextOf(table.alias != nullptr ? table.alias->aliasname : table.relname);
}

// Whether the name means this query of a WITH, where that is in scope.
inline bool NamesQuery(const PgQuery__RangeVar& name, const PgQuery__CommonTableExpr& query) {
  return TextOf(name.schemaname).empty() && TextOf(name.relname) == TextOf(query.ctename);
}

// Whether it is this column, without a table.
inline bool IsBareColumn(const PgQuery__Node* node, std::string_view name) {
  return node != nullptr && node->node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
         node->column_ref->n_fields == 1 && StringOf(node->column_ref->fields[0]) == name;
}

}  // namespace varve::sql
