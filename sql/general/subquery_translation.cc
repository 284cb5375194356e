// Subqueries in expressions: EXISTS, IN, ANY, ALL, ARRAY and those of one value.

#include <utility>

#include "base/status.h"
#include "sql/general/translator.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Whether a row is among those of a query. To DuckDB rows with NULLs in them can be equal; to
// PostgreSQL nobody knows, unless other fields differ. `only_truth`: false will do for NULL.
// `has_aggregate`: of the outer query, which a subquery cannot refer to.
std::string RowIsIn(std::span<const std::string> left, std::span<const std::string> right,
                    std::string_view query, bool only_truth, bool has_aggregate) {
  std::string left_nulls;
  std::string right_nulls;
  std::string may_equal;
  std::string may_equal_element;
  for (size_t i = 0; i < left.size(); ++i) {
    const std::string_view or_else = i == 0 ? "" : " OR ";
    StrAppend(&left_nulls, or_else, left[i], " IS NULL");
    StrAppend(&right_nulls, or_else, right[i], " IS NULL");
    StrAppend(&may_equal, " AND (", left[i], " = ", right[i], " OR ", left[i], " IS NULL OR ",
              right[i], " IS NULL)");
    StrAppend(&may_equal_element, " AND coalesce(o[1][", i + 1, "] = r[", i + 1, "], true)");
  }
  const std::string from = StrCat(" FROM (", query, ") AS a WHERE ");
  const std::string is_in = StrCat("((", StrJoin(left, ", "), ") IN (SELECT (",
                                   StrJoin(right, ", "), ")", from, "NOT (", right_nulls, ")))");
  if (only_truth) return is_in;
  // Two subqueries, as in each most rows are ruled out before any are compared.
  const std::string is_unknown =
      has_aggregate
          ? StrCat("len(list_transform([row(row(", StrJoin(left, ", "), "), ARRAY(SELECT row(",
                   StrJoin(right, ", "), ")", from, "true))], lambda o : list_filter(o[2], ",
                   "lambda r : true", may_equal_element, "))[1]) > 0")
          : StrCat("EXISTS (SELECT 1", from, "(", right_nulls, ")", may_equal,
                   ") OR EXISTS (SELECT 1", from, "(", left_nulls, ")", may_equal, ")");
  return StrCat("(CASE WHEN ", is_in, " THEN true WHEN ", is_unknown, " THEN NULL ELSE false END)");
}

}  // namespace

void Translator::NoteTruths(const PgQuery__Node& condition) {
  if (condition.node_case == PG_QUERY__NODE__NODE_SUB_LINK) {
    truths_.insert(condition.sub_link);
  } else if (condition.node_case == PG_QUERY__NODE__NODE_BOOL_EXPR &&
             condition.bool_expr->boolop != PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR) {
    for (const PgQuery__Node* part :
         ListOf(condition.bool_expr->n_args, condition.bool_expr->args)) {
      NoteTruths(*part);
    }
  }
}

absl::StatusOr<Expression> Translator::TranslateSubLink(const PgQuery__SubLink& link,
                                                        Scope* scope) {
  const auto translate = [&] {
    const bool was_in_condition = std::exchange(is_in_condition_, false);
    absl::StatusOr<Query> query = TranslateQuery(*link.subselect->select_stmt, scope);
    is_in_condition_ = was_in_condition;
    return query;
  };
  Expression result;
  result.is_constant = false;
  result.location = link.location;
  result.type = {kBoolOid};
  if (link.sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK) {
    VARVE_ASSIGN_OR_RETURN(const Query query, translate());
    result.sql = StrCat("EXISTS (", query.sql, ")");
    return result;
  }
  VARVE_ASSIGN_OR_RETURN(Query query, translate());
  const bool is_row =
      link.testexpr != nullptr && link.testexpr->node_case == PG_QUERY__NODE__NODE_ROW_EXPR;
  if (query.outputs.size() != 1 && !is_row) {
    return ErrorAt(link.location, sqlstate::kSyntaxError, "subquery must return only one column");
  }
  Expression value = query.outputs[0].value;
  value.is_constant = false;
  value.ungrouped = nullptr;
  value.location = link.location;
  switch (link.sub_link_type) {
    case PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK:
      value.literal.reset();
      value.parameter = 0;
      value.type = value.is_unknown() ? PgType{kTextOid} : value.type;
      value.sql = StrCat("(", query.sql, ")");
      value.table = kNoType;
      value.attribute = 0;
      return value;
    case PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK: {
      const Oid element = value.is_unknown() ? Oid{kTextOid} : value.type.oid;
      VARVE_ASSIGN_OR_RETURN(result.type, ArrayTypeOf(element, link.location));
      result.form = Form::kList;
      value.sql = "a.c0";
      result.sql = StrCat("ARRAY(SELECT ", Plain(value).sql, " FROM (", query.sql, ") AS a)");
      return result;
    }
    case PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK:
    case PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK: break;
    default:
      return ErrorAt(link.location, sqlstate::kFeatureNotSupported,
                     "comparing a row with a subquery is not supported here");
  }

  // x = ANY (SELECT …), also as IN. Both sides take one type.
  const bool is_any = link.sub_link_type == PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK;
  std::vector<Expression> tests;
  const bool had_aggregate = std::exchange(scope->has_aggregate, false);
  if (is_row) {
    VARVE_ASSIGN_OR_RETURN(
        tests, TranslateList(ListOf(link.testexpr->row_expr->n_args, link.testexpr->row_expr->args),
                             scope));
  } else {
    VARVE_ASSIGN_OR_RETURN(tests.emplace_back(), TranslateExpression(link.testexpr, scope));
  }
  const bool tests_aggregate = std::exchange(scope->has_aggregate, had_aggregate);
  scope->has_aggregate |= tests_aggregate;
  if (tests.size() != query.outputs.size()) {
    return ErrorAt(link.location, sqlstate::kSyntaxError,
                   tests.size() < query.outputs.size() ? "subquery has too many columns"
                                                       : "subquery has too few columns");
  }
  std::vector<std::string> left;
  std::vector<std::string> right;
  for (size_t i = 0; i < tests.size(); ++i) {
    Expression output = query.outputs[i].value;
    output.sql = StrCat("a.c", i);
    output.is_constant = false;
    if (output.is_unknown()) {
      output.type = {kTextOid};
      output.literal.reset();
    }
    std::vector<Expression> both = {std::move(tests[i]), std::move(output)};
    if (!UnifyToCompare(&both).ok()) {
      return NoOperator(link.n_oper_name == 0 ? "=" : LastName(link.n_oper_name, link.oper_name),
                        &both[0], both[1], link.location);
    }
    Combine(both[0], &result);
    left.push_back(OrderOf(both[0]));
    right.push_back(OrderOf(both[1]));
  }
  result.is_constant = false;
  const std::string_view op =
      link.n_oper_name == 0 ? std::string_view("=") : LastName(link.n_oper_name, link.oper_name);
  if (is_row && op == (is_any ? "=" : "<>")) {
    const bool only_truth = is_any && truths_.contains(&link);
    result.sql = RowIsIn(left, right, query.sql, only_truth, tests_aggregate);
    result.sql = is_any ? result.sql : StrCat("(NOT ", result.sql, ")");
    return result;
  }
  const std::string row = StrJoin(left, ", ");
  const std::string targets = StrJoin(right, ", ");
  result.sql =
      StrCat("(", is_row ? StrCat("(", row, ")") : row,
             op == "=" && is_any ? " IN " : StrCat(" ", op, is_any ? " ANY " : " ALL "), "(SELECT ",
             is_row ? StrCat("(", targets, ")") : targets, " FROM (", query.sql, ") AS a))");
  return result;
}

}  // namespace varve::sql
