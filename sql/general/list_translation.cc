// The part of Translator that tests a value against a list or an array.

#include <algorithm>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "base/status.h"
#include "sql/general/operands.h"
#include "sql/general/shared_operands.h"
#include "sql/general/translator.h"
#include "sql/general/volatility.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

std::optional<Oid> TypeOfList(std::span<const Expression> items) {
  std::vector<const Expression*> pointers;
  pointers.reserve(items.size());
  for (const Expression& item : items) pointers.push_back(&item);
  const absl::StatusOr<PgType> type = CommonType(pointers, "IN");
  return type.ok() ? std::optional(type->oid) : std::nullopt;
}

struct TypedItems {
  size_t count = 0;
  Oid type = kNoType;
};

// PostgreSQL gives one type to the elements of an array, and to the constants of IN if there are
// several. It compares each other item as it is. `operands`: the value, and then the items, of
// which this puts the former first.
TypedItems GatherList(bool is_array, std::vector<Expression>* operands) {
  const Oid own = operands->front().type.oid;
  std::span<Expression> items = std::span(*operands).subspan(1);
  const bool are_alike = std::ranges::all_of(items, [own](const Expression& item) {
    return item.is_unknown() || item.type.oid == own ||
           (IsIntegerType(own) && IsIntegerType(item.type.oid));
  });
  if (!is_array && !are_alike) {
    items = {items.begin(), std::stable_partition(items.begin(), items.end(),
                                                  std::mem_fn(&Expression::is_constant))};
    if (items.size() < 2) return {};
  }
  std::optional<Oid> type = TypeOfList(std::span(*operands).first(1 + items.size()));
  if (type.has_value() && is_array && !are_alike) type = TypeOfList(items);
  return type.has_value() ? TypedItems{items.size(), *type} : TypedItems();
}

Expression AnyOfTests(std::span<const Expression> tests, bool is_negated, int32_t location) {
  Expression result{.type = {kBoolOid}, .location = location};
  for (const Expression& test : tests) {
    Combine(test, &result);
    StrAppend(&result.sql, result.sql.empty() ? "" : " OR ", test.sql);
  }
  if (tests.size() > 1) result.sql = StrCat("(", result.sql, ")");
  if (is_negated) result.sql = StrCat("(NOT ", result.sql, ")");
  return result;
}

}  // namespace

absl::StatusOr<Expression> Translator::TestList(std::vector<Expression> operands, Oid type) {
  const std::span<Expression> items = std::span(operands).subspan(1);
  Expression result;
  for (const Expression& operand : operands) Combine(operand, &result);
  if (!std::ranges::all_of(operands,
                           [](const Expression& e) { return IsIntegerType(e.type.oid); })) {
    for (Expression& item : items) {
      VARVE_ASSIGN_OR_RETURN(item, CoerceTo(std::move(item), {type}));
    }
    VARVE_RETURN_IF_ERROR(UnifyToCompare(&operands));
  }
  std::string list;
  for (const Expression& item : items) StrAppend(&list, list.empty() ? "" : ", ", OrderOf(item));
  // A single item may be a scalar subquery, which IN would take for a set of rows.
  const std::string_view test = items.size() == 1 ? " = (" : " IN (";
  result.sql = StrCat("(", OrderOf(operands.front()), test, list, "))");
  return result;
}

absl::StatusOr<Expression> Translator::TranslateIn(const PgQuery__AExpr& node,
                                                   std::span<PgQuery__Node* const> items,
                                                   Scope* scope) {
  const bool is_negated = OperatorOf(node) == "<>";
  if (node.lexpr->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
    std::vector<Expression> tests;
    for (const PgQuery__Node* item : items) {
      if (item->node_case != PG_QUERY__NODE__NODE_ROW_EXPR) {
        return ErrorAt(node.location, sqlstate::kFeatureNotSupported,
                       "a row can be compared with rows only");
      }
      VARVE_ASSIGN_OR_RETURN(
          tests.emplace_back(),
          CompareRows("=", *node.lexpr->row_expr, *item->row_expr, scope, node.location));
    }
    return AnyOfTests(tests, is_negated, node.location);
  }
  VARVE_ASSIGN_OR_RETURN(Expression left, TranslateExpression(node.lexpr, scope));
  VARVE_ASSIGN_OR_RETURN(std::vector<Expression> all, TranslateList(items, scope));
  // An array has its type before it is compared. Without one it is of texts, unless only the value
  // tells what its literals mean.
  const bool is_array = node.kind != PG_QUERY__A__EXPR__KIND__AEXPR_IN;
  if (is_array && (IsTextType(left.type.oid) ||
                   !std::ranges::all_of(all, std::mem_fn(&Expression::is_unknown)))) {
    VARVE_RETURN_IF_ERROR(Unify(&all, "ARRAY").status());
  }
  all.insert(all.begin(), std::move(left));
  if (const auto object =
          std::ranges::find_if(all, [](const Expression& e) { return IsOidType(e.type.oid); });
      object != all.end()) {
    // By number: what all of them have.
    for (const PgType type{object->type.oid}; Expression & other : all) {
      VARVE_ASSIGN_OR_RETURN(other, CoerceTo(std::move(other), type));
      other = AsOid(std::move(other));
      other.type = {kInt8Oid};
    }
  }
  SharedOperands shared;  // DuckDB too repeats the value for each item of a short list
  if (IsVolatile(*node.lexpr)) {
    for (Expression& operand : all) {
      if (&operand == &all.front() || !operand.is_constant)
        shared.Share({&operand}, /*is_volatile=*/true);
    }
  }
  const auto [count, type] = GatherList(is_array, &all);
  std::vector<Expression> tests;
  for (const Expression& item : std::span(all).subspan(1 + count)) {
    VARVE_ASSIGN_OR_RETURN(tests.emplace_back(), Compare("=", all.front(), item, node.location));
  }
  if (count > 0) {
    all.resize(1 + count);
    VARVE_ASSIGN_OR_RETURN(tests.emplace_back(), TestList(std::move(all), type));
  }
  Expression result = AnyOfTests(tests, is_negated, node.location);
  result.sql = shared.Around(std::move(result.sql));
  return result;
}

// x = ANY (array), x <> ALL (array).
absl::StatusOr<Expression> Translator::TranslateAnyOf(const PgQuery__AExpr& node, Scope* scope) {
  // = ANY and <> ALL are IN and NOT IN.
  const bool is_any = node.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY;
  const bool is_in = OperatorOf(node) == (is_any ? "=" : "<>");
  if (is_in && node.rexpr->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR &&
      node.rexpr->a_array_expr->n_elements > 0) {
    const PgQuery__AArrayExpr& array = *node.rexpr->a_array_expr;
    return TranslateIn(node, ListOf(array.n_elements, array.elements), scope);
  }
  VARVE_ASSIGN_OR_RETURN(Expression left, TranslateExpression(node.lexpr, scope));
  VARVE_ASSIGN_OR_RETURN(Expression right, TranslateExpression(node.rexpr, scope));
  const std::string_view op = OperatorOf(node);
  if (right.is_unknown()) {
    const Oid element =
        left.is_unknown() || left.type.oid == kVarcharOid ? Oid{kTextOid} : left.type.oid;
    VARVE_ASSIGN_OR_RETURN(const PgType array, ArrayTypeOf(element, node.location));
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), array));
  }
  if (!IsArrayType(right.type.oid)) {
    return ErrorAt(node.location, sqlstate::kWrongObjectType,
                   "op ANY/ALL (array) requires array on right side");
  }
  right = AsList(std::move(right));
  Expression element = right;
  element.type = {FindPgType(right.type.oid)->element};
  element.form = Form::kPlain;
  element.sql = "a.x";
  element.is_constant = false;
  Expression result = ResultOf(left, right, kBoolOid, node.location);
  VARVE_ASSIGN_OR_RETURN(const Expression comparison, Operate(op, left, element, node.location));
  if (const std::string plain = StrCat("(", left.sql, " ", op, " a.x)");
      is_in && comparison.sql == plain) {
    // ANY makes a subquery, which DuckDB does not take everywhere. A NULL among the elements makes
    // unknown what is not found.
    SharedOperands shared;
    const bool is_volatile = IsVolatile(*node.lexpr) || IsVolatile(*node.rexpr);
    if (is_volatile || !right.is_constant || left.sql.size() > right.sql.size())
      shared.Share({&left, &right}, is_volatile);
    result.sql = StrCat("CASE WHEN list_contains(", right.sql, ", ", left.sql, ") THEN ",
                        is_any ? "true" : "false", " WHEN len(", right.sql, ") = 0 OR (", left.sql,
                        " IS NOT NULL AND NOT list_contains(list_transform(", right.sql,
                        ", lambda e : e IS NULL), true)) THEN ", is_any ? "false" : "true", " END");
    result.sql = shared.Around(std::move(result.sql));
    return result;
  }
  // Any other operator, element by element. One that decides goes before a NULL, and that before
  // the answer of an empty array. The operands are fields, as a lambda cannot have subqueries.
  if (left.is_unknown()) {
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), element.type));
  }
  Expression operand = left;
  operand.sql = "struct_extract(o, 'l')";
  element.sql = "x";
  VARVE_ASSIGN_OR_RETURN(const Expression test, Operate(op, operand, element, node.location));
  const std::string_view decides = is_any ? "true" : "false";
  result.sql = StrCat("list_extract(list_transform(list_transform([struct_pack(l := ", left.sql,
                      ", r := ", right.sql,
                      ")], lambda o : list_transform(struct_extract(o, 'r'), lambda x : ", test.sql,
                      ")), lambda t : CASE WHEN list_contains(t, ", decides, ") THEN ", decides,
                      " WHEN list_count(t) = len(t) THEN NOT ", decides, " END), 1)");
  return result;
}

}  // namespace varve::sql
