// Operators: which two types they take, and what DuckDB must do to answer as PostgreSQL does.

#include <algorithm>
#include <cassert>

#include "base/status.h"
#include "sql/general/bounded_functions.h"
#include "sql/general/operands.h"
#include "sql/general/pattern_text.h"
#include "sql/general/shared_operands.h"
#include "sql/general/translator.h"
#include "sql/general/volatility.h"
#include "sql/limits/limits.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

constexpr std::string_view kNotDistinct = "IS NOT DISTINCT FROM";

absl::Status Translator::NoOperator(std::string_view op, const Expression* left,
                                    const Expression& right, int32_t location) {
  const auto name = [](const Expression& e) { return FormatType({e.type.oid}); };
  return ErrorAt(location, sqlstate::kUndefinedFunction,
                 StrCat("operator does not exist: ", left == nullptr ? "" : name(*left) + " ", op,
                        " ", name(right)),
                 "No operator matches the given name and argument types. You might need to add "
                 "explicit type casts.");
}

// --- Comparing -----------------------------------------------------------------------------------

namespace {

// Whether texts of two different types are compared as character(n), and not as text.
bool ComparesPadded(Oid a, Oid b) {
  return (a == kBpcharOid && b == kVarcharOid) || (a == kVarcharOid && b == kBpcharOid);
}

}  // namespace

absl::StatusOr<Expression> Translator::Compare(std::string_view op, Expression left,
                                               Expression right, int32_t location) {
  if (left.is_unknown() && right.is_unknown()) {
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {kTextOid}));
  }
  for (auto [known, unknown] : {std::pair(&left, &right), std::pair(&right, &left)}) {
    if (unknown->is_unknown()) {
      // A varchar is compared as text, without its length.
      const Oid type = known->type.oid == kVarcharOid ? Oid{kTextOid} : known->type.oid;
      VARVE_ASSIGN_OR_RETURN(*unknown, CoerceTo(std::move(*unknown), {type}));
    }
  }
  Expression result = ResultOf(left, right, kBoolOid, location);
  const Oid a = left.type.oid;
  const Oid b = right.type.oid;
  const auto answer = [&](std::string_view x, std::string_view y) {
    result.sql = StrCat("(", x, " ", op, " ", y, ")");
    return result;
  };
  if (IsNumberType(a) && IsNumberType(b)) {
    const Oid type = HigherNumber(left, right);
    if (type == kFloat8Oid) {
      return answer(AsDouble(left), AsDouble(right));
    }
    if (type != kNumericOid) {
      return answer(left.sql, right.sql);
    }
    if (IsFixed(left) && IsFixed(right)) {
      const int32_t scale = std::max(left.scale, right.scale);
      return left.scale == right.scale && scale == 0
                 ? answer(left.sql, right.sql)
                 : answer(AsDecimal(left, scale), AsDecimal(right, scale));
    }
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {kNumericOid}));
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), {kNumericOid}));
    return answer(OrderOf(Plain(std::move(left))), OrderOf(Plain(std::move(right))));
  }
  const auto is_number_of_object = [](Oid type) { return IsOidType(type) || IsIntegerType(type); };
  if (is_number_of_object(a) && is_number_of_object(b)) {
    return answer(AsOid(std::move(left)).sql, AsOid(std::move(right)).sql);
  }
  if (IsTextType(a) && IsTextType(b)) {
    // Blanks behind a character(n) do not count.
    const auto compared = [](const Expression& text, Oid other) {
      const bool is_padded = text.type.oid == kBpcharOid || ComparesPadded(text.type.oid, other);
      return is_padded ? StrCat("rtrim(", text.sql, ", ' ')") : text.sql;
    };
    return answer(compared(left, b), compared(right, a));
  }
  if (IsTime(a) && IsTime(b) && a != b) {
    const PgType type{a == kTimestampTzOid || b == kTimestampTzOid ? Oid{kTimestampTzOid}
                                                                   : Oid{kTimestampOid}};
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), type));
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), type));
    return answer(left.sql, right.sql);
  }
  if (a == kRecordOid && op != "<>" && op.find_first_of("<>") == 0) {
    return ErrorAt(location, sqlstate::kFeatureNotSupported, "use ROW(…) on both sides to compare");
  }
  if ((IsArrayType(a) && IsArrayType(b)) || (a == b && a != kJsonOid)) {
    return answer(OrderOf(left), OrderOf(right));
  }
  const std::string_view shown = op.find("DISTINCT") != std::string_view::npos ? "=" : op;
  return NoOperator(shown, &left, right, location);
}

absl::Status Translator::UnifyToCompare(std::vector<Expression>* operands) {
  assert(operands->size() >= 2);
  const Oid a = operands->front().type.oid;
  const Oid b = operands->back().type.oid;
  Oid type = kNoType;
  if (a != b && IsNumberType(a) && IsNumberType(b)) {
    type = HigherNumber(operands->front(), operands->back());
  } else if (a != b && IsTextType(a) && IsTextType(b)) {
    type = ComparesPadded(a, b) ? kBpcharOid : kTextOid;
  }
  for (Expression& operand : *operands) {
    if (type == kNoType) break;
    VARVE_ASSIGN_OR_RETURN(operand, CoerceTo(std::move(operand), {type}));
  }
  return Unify(operands, "IN").status();
}

// (a, b) < (c, d): a < c OR (a = c AND b < d). DuckDB's own comparison of rows gives false where a
// NULL makes the answer unknown.
absl::StatusOr<Expression> Translator::CompareRows(std::string_view op,
                                                   const PgQuery__RowExpr& left,
                                                   const PgQuery__RowExpr& right, Scope* scope,
                                                   int32_t location) {
  if (left.n_args != right.n_args || left.n_args == 0) {
    return ErrorAt(location, sqlstate::kSyntaxError,
                   "unequal number of entries in row expressions");
  }
  VARVE_RETURN_IF_ERROR(CheckLimit(left.n_args, kMaxNesting, "fields in a row comparison"));
  VARVE_ASSIGN_OR_RETURN(std::vector<Expression> a,
                         TranslateList(ListOf(left.n_args, left.args), scope));
  VARVE_ASSIGN_OR_RETURN(std::vector<Expression> b,
                         TranslateList(ListOf(right.n_args, right.args), scope));
  const bool by_order = op != "<>" && op.find_first_of("<>") == 0;
  const bool asks_equal = op == "=" || op == kNotDistinct;
  Expression result;
  for (size_t i = a.size(); i-- > 0;) {
    // Before the last fields only strictly less, or more, decides.
    const std::string_view here = by_order && i + 1 < a.size() ? op.substr(0, 1) : op;
    VARVE_ASSIGN_OR_RETURN(Expression part, Compare(here, a[i], b[i], location));
    if (i + 1 == a.size()) {
      result = std::move(part);
      continue;
    }
    if (by_order) {
      VARVE_ASSIGN_OR_RETURN(const Expression equal, Compare("=", a[i], b[i], location));
      part.sql = StrCat("(", part.sql, " OR (", equal.sql, " AND ", result.sql, "))");
    } else {
      part.sql = StrCat("(", part.sql, asks_equal ? " AND " : " OR ", result.sql, ")");
    }
    Combine(result, &part);
    result = std::move(part);
  }
  return result;
}

absl::StatusOr<Expression> Translator::Concatenate(Expression left, Expression right,
                                                   int32_t location) {
  const bool left_is_array = IsArrayType(left.type.oid);
  const bool right_is_array = IsArrayType(right.type.oid);
  if (left_is_array || right_is_array) {
    Expression& array = left_is_array ? left : right;
    Expression& other = left_is_array ? right : left;
    const PgType array_type = array.type;
    const PgType element{FindPgType(array_type.oid)->element};
    const bool joins = IsArrayType(other.type.oid) || other.is_unknown();
    VARVE_ASSIGN_OR_RETURN(other, CoerceTo(std::move(other), joins ? array_type : element));
    Expression result = ResultOf(left, right, array_type.oid, location);
    result.form = Form::kList;
    left = left_is_array || joins ? AsList(std::move(left)) : Plain(std::move(left));
    right = right_is_array || joins ? AsList(std::move(right)) : Plain(std::move(right));
    result.sql = joins           ? StrCat("list_concat(", left.sql, ", ", right.sql, ")")
                 : left_is_array ? StrCat("list_append(", left.sql, ", ", right.sql, ")")
                                 : StrCat("list_prepend(", left.sql, ", ", right.sql, ")");
    return result;
  }
  const auto is_jsonb = [](const Expression& e) {
    return e.is_unknown() || e.type.oid == kJsonbOid;
  };
  if (is_jsonb(left) && is_jsonb(right) && !(left.is_unknown() && right.is_unknown())) {
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {kJsonbOid}));
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), {kJsonbOid}));
    return CallFunction("jsonb_concat", {std::move(left), std::move(right)}, location);
  }
  if (left.type.oid == kByteaOid || right.type.oid == kByteaOid) {
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {kByteaOid}));
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), {kByteaOid}));
    Expression result = ResultOf(left, right, kByteaOid, location);
    result.sql = StrCat("(", left.sql, " || ", right.sql, ")");
    return result;
  }
  // One side must be a text; whatever the other is, is written as one.
  const auto is_text = [](const Expression& e) { return e.is_unknown() || IsTextType(e.type.oid); };
  if (!is_text(left) && !is_text(right)) {
    return NoOperator("||", &left, right, location);
  }
  VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {kTextOid}, CastContext::kExplicit));
  VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), {kTextOid}, CastContext::kExplicit));
  Expression result = ResultOf(left, right, kTextOid, location);
  result.sql = StrCat("(", left.sql, " || ", right.sql, ")");
  return result;
}

// LIKE, regular expressions.
absl::StatusOr<Expression> Translator::Match(std::string_view op, Expression text,
                                             Expression pattern, int32_t location) {
  const bool is_negated = op.starts_with('!');
  std::string_view kind = op.substr(is_negated ? 1 : 0);
  for (const Expression* side : {&text, &pattern}) {
    if (!side->is_unknown() && !IsTextType(side->type.oid)) {
      return NoOperator(op, &text, pattern, location);
    }
  }
  const std::optional<std::string> constant = pattern.literal;
  const Oid type = text.type.oid == kBpcharOid ? kBpcharOid : kTextOid;  // its padding counts
  VARVE_ASSIGN_OR_RETURN(text, CoerceTo(std::move(text), {type}));
  VARVE_ASSIGN_OR_RETURN(pattern, CoerceTo(std::move(pattern), {kTextOid}));
  Expression result = ResultOf(text, pattern, kBoolOid, location);
  const std::string_view is_not = is_negated ? "NOT " : "";
  if (kind.starts_with("~~")) {
    // A backslash makes % and _ themselves, in PostgreSQL also unasked.
    const bool needs_escape = !constant.has_value() || constant->find('\\') != std::string::npos;
    const bool is_simple = constant.has_value() && IsSimpleLikePattern(*constant);
    const std::string_view function = kind == "~~*" ? (needs_escape ? "ilike_escape" : "~~*")
                                                    : (needs_escape ? "like_escape" : "~~");
    result.sql = StrCat("(", is_not, is_simple ? "system.main.\"" : "\"", function, "\"(", text.sql,
                        ", ", pattern.sql, needs_escape ? ", '\\'))" : "))");
    return result;
  }
  if (constant.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const std::string regex, RegexForDuckDb(*constant));
    pattern.sql = QuoteLiteral(regex);
  } else {
    static const int64_t number = FunctionNumber("regex", [] {
      return CalledFunction{
          .arguments = {{kTextOid}},
          .result = {kTextOid},
          .call = [](const RunContext&, std::span<const Datum> arguments, ColumnVector* out) {
            VARVE_ASSIGN_OR_RETURN(const std::string regex, RegexForDuckDb(arguments[0].bytes()));
            out->AppendBytes(regex);
            return absl::OkStatus();
          }};
    });
    pattern.sql = CallOf(number, kTextOid, std::span(&pattern.sql, 1), false);
  }
  // ~ asks for a part that matches, where DuckDB's ~ asks for the whole.
  result.sql = StrCat("(", is_not, "regexp_matches(", text.sql, ", ", pattern.sql,
                      kind == "~*" ? ", 'si'))" : ", 's'))");
  return result;
}

// --- Any operator --------------------------------------------------------------------------------

absl::StatusOr<Expression> Translator::OperateOnOne(std::string_view op, Expression operand,
                                                    int32_t location) {
  if (operand.is_unknown()) {
    VARVE_ASSIGN_OR_RETURN(operand, CoerceTo(std::move(operand), {kFloat8Oid}));
  }
  const Oid type = operand.type.oid;
  if (op == "@" || op == "|/" || op == "||/") {
    std::vector<Expression> arguments = {std::move(operand)};
    return CallFunction(op == "@"    ? "abs"
                        : op == "|/" ? "sqrt"
                                     : "cbrt",
                        std::move(arguments), location);
  }
  const bool is_sign = op == "-" || op == "+";
  if (!(is_sign && (IsNumberType(type) || type == kIntervalOid)) &&
      !(op == "~" && IsIntegerType(type))) {
    return NoOperator(op, nullptr, operand, location);
  }
  if (op == "+") {
    return operand;
  }
  if (type == kNumericOid && operand.form == Form::kPlain) {
    return CallFunction("numeric_uminus", {std::move(operand)}, location);
  }
  operand.sql = StrCat("(", op, operand.sql, ")");
  operand.table = kNoType;
  operand.attribute = 0;
  operand.location = location;
  return operand;
}

absl::StatusOr<Expression> Translator::Operate(std::string_view op, Expression left,
                                               Expression right, int32_t location) {
  if (op == "=" || op == "<>" || op == "<" || op == "<=" || op == ">" || op == ">=") {
    return Compare(op, std::move(left), std::move(right), location);
  }
  if (op == "||") {
    return Concatenate(std::move(left), std::move(right), location);
  }
  if (op.find('~') != std::string_view::npos) {
    return Match(op, std::move(left), std::move(right), location);
  }
  if (op == "^@") {
    return CallFunction("starts_with", {std::move(left), std::move(right)}, location);
  }
  if ((left.type.oid == kJsonbOid || right.type.oid == kJsonbOid) &&
      (op.find_first_of("@?") != std::string_view::npos || op.ends_with('-'))) {
    return ErrorAt(location, sqlstate::kFeatureNotSupported,
                   StrCat("the operator ", op, " is not supported for jsonb"),
                   "Use ->, ->>, #> or #>> to read a part.");
  }
  if (op == "@>" || op == "<@" || op == "&&") {
    if (op == "<@") {
      std::swap(left, right);
    }
    if (left.is_unknown() && IsArrayType(right.type.oid)) {
      VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), right.type));
    }
    if (!IsArrayType(left.type.oid)) {
      return NoOperator(op, &left, right, location);
    }
    VARVE_ASSIGN_OR_RETURN(right, CoerceTo(std::move(right), left.type));
    Expression result = ResultOf(left, right, kBoolOid, location);
    // No array contains a NULL, which DuckDB would overlook.
    std::string lists[] = {OrderOf(left), OrderOf(right)};
    SharedOperands shared;
    shared.Share(lists);
    result.sql = shared.Around(op == "&&" ? StrCat("list_has_any(", lists[0], ", ", lists[1], ")")
                                          : StrCat("(list_has_all(", lists[0], ", ", lists[1],
                                                   ") AND (", lists[0], " IS NULL OR list_count(",
                                                   lists[1], ") = len(", lists[1], ")))"));
    return result;
  }
  if (op == "->" || op == "->>" || op == "#>" || op == "#>>") {
    // Operators have rules as functions do.
    std::vector<Expression> operands = {left, right};
    VARVE_ASSIGN_OR_RETURN(std::optional<Expression> part, CallByRule(op, &operands, location));
    if (left.is_unknown() || !part.has_value()) return NoOperator(op, &left, right, location);
    return *std::move(part);
  }

  const auto takes_time = [](const Expression& e) {
    return IsTime(e.type.oid) || e.type.oid == kIntervalOid || e.type.oid == kTimeOid;
  };
  if (takes_time(left) || takes_time(right)) {
    // A quoted constant is of the type of the other side, except what is added to a time.
    for (auto [known, unknown] : {std::pair(&left, &right), std::pair(&right, &left)}) {
      if (unknown->is_unknown()) {
        const Oid type = op == "+"                ? Oid{kIntervalOid}
                         : op == "*" || op == "/" ? Oid{kFloat8Oid}
                                                  : known->type.oid;
        VARVE_ASSIGN_OR_RETURN(*unknown, CoerceTo(std::move(*unknown), {type}));
      }
    }
    return CalculateWithTime(op, std::move(left), std::move(right), location);
  }
  for (auto [known, unknown] : {std::pair(&left, &right), std::pair(&right, &left)}) {
    if (unknown->is_unknown() && !known->is_unknown()) {
      VARVE_ASSIGN_OR_RETURN(*unknown, CoerceTo(std::move(*unknown), {known->type.oid}));
    }
  }
  if (op == "+" || op == "-" || op == "*" || op == "/" || op == "%") {
    for (Expression* side : {&left, &right}) {
      if (side->type.oid == kOidOid) {
        side->type = {kInt8Oid};
      }
    }
    if (IsNumberType(left.type.oid) && IsNumberType(right.type.oid)) {
      return Calculate(op, std::move(left), std::move(right), location);
    }
  }
  if (op == "^" && IsNumberType(left.type.oid) && IsNumberType(right.type.oid)) {
    return CallFunction("power", {std::move(left), std::move(right)}, location);
  }
  if ((op == "&" || op == "|" || op == "#" || op == "<<" || op == ">>") &&
      IsIntegerType(left.type.oid) && IsIntegerType(right.type.oid)) {
    const bool shifts = op == "<<" || op == ">>";
    const Oid type = shifts ? left.type.oid : HigherNumber(left, right);
    VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {type}));
    Expression result = ResultOf(left, right, type, location);
    result.sql = op == "#" ? StrCat("xor(", left.sql, ", ", right.sql, ")")
                           : StrCat("(", left.sql, " ", op, " ", right.sql, ")");
    return result;
  }
  return NoOperator(op, &left, right, location);
}

absl::StatusOr<Expression> Translator::TranslateOperator(const PgQuery__AExpr& node, Scope* scope) {
  std::string_view op = OperatorOf(node);
  switch (node.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT: op = "IS DISTINCT FROM"; break;
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT: op = kNotDistinct; break;
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN:
      return TranslateIn(node, ListOf(node.rexpr->list->n_items, node.rexpr->list->items), scope);
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL: return TranslateAnyOf(node, scope);
    default: break;
  }
  if (node.lexpr == nullptr) {
    VARVE_ASSIGN_OR_RETURN(Expression operand, TranslateExpression(node.rexpr, scope));
    return OperateOnOne(op, std::move(operand), node.location);
  }
  if (node.kind != PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF &&
      node.lexpr->node_case == PG_QUERY__NODE__NODE_ROW_EXPR && node.rexpr != nullptr &&
      node.rexpr->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
    return CompareRows(op, *node.lexpr->row_expr, *node.rexpr->row_expr, scope, node.location);
  }
  VARVE_ASSIGN_OR_RETURN(Expression left, TranslateExpression(node.lexpr, scope));

  switch (node.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN:
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM: {
      VARVE_ASSIGN_OR_RETURN(Expression low,
                             TranslateExpression(node.rexpr->list->items[0], scope));
      VARVE_ASSIGN_OR_RETURN(Expression high,
                             TranslateExpression(node.rexpr->list->items[1], scope));
      SharedOperands shared;
      shared.Share({&left, &low, &high});
      const bool is_symmetric = node.kind == PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN_SYM ||
                                node.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM;
      const bool is_negated = node.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN ||
                              node.kind == PG_QUERY__A__EXPR__KIND__AEXPR_NOT_BETWEEN_SYM;
      VARVE_ASSIGN_OR_RETURN(Expression result, Compare(">=", left, low, node.location));
      VARVE_ASSIGN_OR_RETURN(const Expression above, Compare("<=", left, high, node.location));
      Combine(above, &result);
      result.sql = StrCat("(", result.sql, " AND ", above.sql, ")");
      if (is_symmetric) {
        VARVE_ASSIGN_OR_RETURN(const Expression a, Compare(">=", left, high, node.location));
        VARVE_ASSIGN_OR_RETURN(const Expression b, Compare("<=", left, low, node.location));
        result.sql = StrCat("(", result.sql, " OR (", a.sql, " AND ", b.sql, "))");
      }
      result.sql = shared.Around(std::move(result.sql));
      if (is_negated) {
        result.sql = StrCat("(NOT ", result.sql, ")");
      }
      return result;
    }
    default: break;
  }
  VARVE_ASSIGN_OR_RETURN(Expression right, TranslateExpression(node.rexpr, scope));
  switch (node.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_DISTINCT:
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT:
      return Compare(op, std::move(left), std::move(right), node.location);
    case PG_QUERY__A__EXPR__KIND__AEXPR_NULLIF: {
      if (left.is_unknown()) {
        VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {kTextOid}));
      }
      SharedOperands shared;
      shared.Share({&left, &right}, IsVolatile(*node.lexpr));
      VARVE_ASSIGN_OR_RETURN(const Expression equal, Compare("=", left, right, node.location));
      // The result is of the type that = takes on its left side.
      const bool meets_larger = IsIntegerType(left.type.oid) && !right.is_unknown() &&
                                RankOf(right) > RankOf(left) && !IsIntegerType(right.type.oid);
      if (left.type.oid == kVarcharOid || (meets_larger && IsNumberType(right.type.oid))) {
        const Oid common = left.type.oid == kVarcharOid ? Oid{kTextOid} : right.type.oid;
        VARVE_ASSIGN_OR_RETURN(left, CoerceTo(std::move(left), {common}));
      }
      left.sql =
          shared.Around(StrCat("CASE WHEN ", equal.sql, " THEN NULL ELSE ", left.sql, " END"));
      left.table = kNoType;
      left.attribute = 0;
      Combine(equal, &left);
      return left;
    }
    default: return Operate(op, std::move(left), std::move(right), node.location);
  }
}

}  // namespace varve::sql
