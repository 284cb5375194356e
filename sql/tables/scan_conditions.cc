#include "sql/tables/scan_conditions.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "relations/comparison.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/lifetime_condition.h"
#include "sql/values/value_format.h"

namespace varve::sql {
namespace {

// Takes one condition after the other; each Take… says whether the terms it added say all of it.
class Taker {
 public:
  Taker(const Table& table, ColumnResolver column_of, const ParameterValues& parameters)
      : table_(table), column_of_(column_of), parameters_(parameters) {}

  bool Take(const PgQuery__Node& condition);

  std::vector<Term>& terms() { return terms_; }
  bool never() const { return never_; }
  bool lacks_parameters() const { return lacks_parameters_; }

 private:
  struct Column {
    size_t place = 0;
    PgType type;
  };

  // The column that an expression is, also inside of what changes nothing: COLLATE "C", ::text of a
  // text.
  std::optional<Column> ColumnOf(const PgQuery__Node* expression) const;
  bool TakeOperator(const PgQuery__AExpr& expression);
  bool TakeComparison(const PgQuery__Node* left, Comparison op, const PgQuery__Node* right);
  bool TakeConstant(const Column& column, Comparison op, const Constant& constant);
  bool TakeIn(const PgQuery__AExpr& expression);
  bool TakeAnyOf(const Column& column, Comparison op, std::span<const Constant> constants);
  bool TakeRowsIn(const PgQuery__RowExpr& row, std::span<PgQuery__Node* const> rows);
  bool TakeArray(const PgQuery__AExpr& expression);
  bool TakeLike(const PgQuery__AExpr& expression);
  bool TakeOr(const PgQuery__BoolExpr& expression);
  bool TakeBoolean(const PgQuery__Node* expression, bool value);
  bool TakeNullTest(const PgQuery__Node* expression, bool is_null);

  void Add(size_t column, Comparison op, Row constants = {}) {
    terms_.push_back({.column = column, .op = op, .constants = std::move(constants)});
  }
  bool Never() {
    never_ = true;
    return true;
  }
  bool ToCome() {
    lacks_parameters_ = true;
    return true;
  }

  const Table& table_;
  ColumnResolver column_of_;
  const ParameterValues& parameters_;
  std::vector<Term> terms_;
  bool never_ = false;
  bool lacks_parameters_ = false;
};

std::optional<Taker::Column> Taker::ColumnOf(const PgQuery__Node* expression) const {
  if (expression == nullptr) {
    return std::nullopt;
  }
  if (expression->node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
    const std::optional<size_t> place = column_of_(*expression->column_ref);
    if (!place.has_value()) {
      return std::nullopt;
    }
    return Column{*place, *place == kCtidColumn ? PgType{kTidOid} : table_.columns()[*place].type};
  }
  if (expression->node_case == PG_QUERY__NODE__NODE_COLLATE_CLAUSE) {
    const PgQuery__CollateClause& collate = *expression->collate_clause;
    const std::string_view name = collate.collname[collate.n_collname - 1]->string->sval;
    return name == "C" || name == "default" || name == "POSIX" ? ColumnOf(collate.arg)
                                                               : std::nullopt;
  }
  if (expression->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
    const PgQuery__TypeName& type = *expression->type_cast->type_name;
    if (type.n_typmods != 0 || type.n_array_bounds != 0 || type.n_names == 0) {
      return std::nullopt;
    }
    const std::string_view name = type.names[type.n_names - 1]->string->sval;
    if (name != "text" && name != "varchar") {
      return std::nullopt;
    }
    const std::optional<Column> column = ColumnOf(expression->type_cast->arg);
    return column.has_value() && IsText(column->type.oid) ? column : std::nullopt;
  }
  return std::nullopt;
}

// DuckDB scans a table that has pages from (0,0) to (4294967295,0).
bool HoldsForEveryCtid(Comparison op, int64_t bound) {
  constexpr int64_t kLastBlock = int64_t{UINT32_MAX} << 16;
  return (op == Comparison::kGreaterOrEqual && bound == 0) ||
         (op == Comparison::kLessOrEqual && bound >= kLastBlock);
}

bool Taker::TakeConstant(const Column& column, Comparison op, const Constant& constant) {
  Row row(1);
  switch (ConvertConstant(constant, column.type, &row, 0)) {
    case Conversion::kDone:
      if (column.place != kCtidColumn || !HoldsForEveryCtid(op, row[0].int64_value()))
        Add(column.place, op, std::move(row));
      return true;
    case Conversion::kNull: return Never();
    case Conversion::kToCome: return ToCome();
    case Conversion::kRefused: return false;
  }
  return false;
}

bool Taker::TakeComparison(const PgQuery__Node* left, Comparison op, const PgQuery__Node* right) {
  if (left == nullptr || right == nullptr) {
    return false;
  }
  std::optional<Column> column = ColumnOf(left);
  if (!column.has_value()) {
    std::swap(left, right);
    op = Mirrored(op);
    column = ColumnOf(left);
  }
  Constant constant;
  return column.has_value() && ReadConstant(*right, parameters_, &constant) &&
         TakeConstant(*column, op, constant);
}

// column = any of the constants; or <> all of them.
bool Taker::TakeAnyOf(const Column& column, Comparison op, std::span<const Constant> constants) {
  Row values(constants.size());
  bool has_null = false;
  bool to_come = false;
  for (size_t i = 0; i < constants.size(); ++i) {
    switch (ConvertConstant(constants[i], column.type, &values, i)) {
      case Conversion::kDone: break;
      case Conversion::kNull: has_null = true; break;
      case Conversion::kToCome: to_come = true; break;
      case Conversion::kRefused: return false;
    }
  }
  if (to_come) {
    return ToCome();
  }
  if (op == Comparison::kEqual) {
    Add(column.place, Comparison::kIn, std::move(values));
    return true;
  }
  if (has_null) {
    return Never();
  }
  for (const Datum& value : values.values()) {
    Add(column.place, op, Row(std::span(&value, 1)));
  }
  return true;
}

// (a, b) IN ((1, 2), (3, 4)): a IN (1, 3) and b IN (2, 4), and more than that.
bool Taker::TakeRowsIn(const PgQuery__RowExpr& row, std::span<PgQuery__Node* const> rows) {
  for (size_t i = 0; i < row.n_args; ++i) {
    const std::optional<Column> column = ColumnOf(row.args[i]);
    std::vector<Constant> constants(rows.size());
    bool all_constant = column.has_value();
    for (size_t j = 0; j < rows.size() && all_constant; ++j) {
      all_constant = rows[j]->node_case == PG_QUERY__NODE__NODE_ROW_EXPR &&
                     rows[j]->row_expr->n_args == row.n_args &&
                     ReadConstant(*rows[j]->row_expr->args[i], parameters_, &constants[j]);
    }
    if (all_constant) {
      TakeAnyOf(*column, Comparison::kEqual, constants);
    }
  }
  return rows.size() == 1;
}

bool Taker::TakeIn(const PgQuery__AExpr& expression) {
  if (expression.rexpr == nullptr || expression.rexpr->node_case != PG_QUERY__NODE__NODE_LIST) {
    return false;
  }
  const std::span<PgQuery__Node* const> items(expression.rexpr->list->items,
                                              expression.rexpr->list->n_items);
  const bool is_in = OperatorOf(expression) == "=";
  if (is_in && expression.lexpr->node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
    TakeRowsIn(*expression.lexpr->row_expr, items);
    return false;
  }
  const std::optional<Column> column = ColumnOf(expression.lexpr);
  // A list is converted to real, where = would compare in double precision.
  if (column.has_value() && column->type.oid == kFloat4Oid && items.size() > 1) return false;
  std::vector<Constant> constants(items.size());
  for (size_t i = 0; i < items.size(); ++i) {
    if (!column.has_value() || !ReadConstant(*items[i], parameters_, &constants[i])) {
      return false;
    }
  }
  return TakeAnyOf(*column, is_in ? Comparison::kEqual : Comparison::kNotEqual, constants);
}

// column = ANY (array), column <> ALL (array).
bool Taker::TakeArray(const PgQuery__AExpr& expression) {
  const bool is_any = expression.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY;
  if (OperatorOf(expression) != (is_any ? "=" : "<>")) {
    return false;
  }
  const std::optional<Column> column = ColumnOf(expression.lexpr);
  if (!column.has_value() || expression.rexpr == nullptr) {
    return false;
  }
  std::vector<Constant> constants;
  const PgQuery__Node* array = expression.rexpr;
  // A cast of the whole array to arrays of the column's type changes nothing.
  while (array->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
    const PgQuery__TypeName& type = *array->type_cast->type_name;
    const PgTypeInfo* element =
        type.n_names == 0 || type.n_array_bounds != 1 || type.n_typmods != 0
            ? nullptr
            : FindPgType(std::string_view(type.names[type.n_names - 1]->string->sval));
    if (element == nullptr ||
        (element->oid != column->type.oid && !(IsText(element->oid) && IsText(column->type.oid)))) {
      return false;
    }
    array = array->type_cast->arg;
  }
  if (array->node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR) {
    constants.resize(array->a_array_expr->n_elements);
    for (size_t i = 0; i < constants.size(); ++i) {
      if (!ReadConstant(*array->a_array_expr->elements[i], parameters_, &constants[i])) {
        return false;
      }
    }
  } else {
    Constant constant;
    if (!ReadConstant(*array, parameters_, &constant)) {
      return false;
    }
    if (constant.kind == Constant::Kind::kNull) {
      return Never();
    }
    if (constant.kind == Constant::Kind::kToCome) {
      return ToCome();
    }
    const PgTypeInfo* type = FindPgType(constant.type);
    auto elements = ElementsOfArray(
        constant.text, type == nullptr || type->element == kNoType ? kUnknownOid : type->element);
    if (constant.kind != Constant::Kind::kText || !elements.has_value()) {
      return false;
    }
    constants = *std::move(elements);
  }
  return TakeAnyOf(*column, is_any ? Comparison::kEqual : Comparison::kNotEqual, constants);
}

// column LIKE 'beginning%': at or above the beginning, and below the first text after all of them.
bool Taker::TakeLike(const PgQuery__AExpr& expression) {
  const std::optional<Column> column = ColumnOf(expression.lexpr);
  Constant pattern;
  if (OperatorOf(expression) != "~~" || !column.has_value() || !IsText(column->type.oid) ||
      expression.rexpr == nullptr || !ReadConstant(*expression.rexpr, parameters_, &pattern) ||
      (pattern.type != kUnknownOid && !IsText(pattern.type))) {
    return false;
  }
  if (pattern.kind == Constant::Kind::kNull) {
    return Never();
  }
  if (pattern.kind == Constant::Kind::kToCome) {
    lacks_parameters_ = true;
    return false;
  }
  std::string beginning;
  size_t at = 0;
  for (; at < pattern.text.size() && pattern.text[at] != '%' && pattern.text[at] != '_'; ++at) {
    at += pattern.text[at] == '\\' ? 1 : 0;
    if (at == pattern.text.size()) {
      return false;  // PostgreSQL refuses a pattern that ends in an escape
    }
    beginning.push_back(pattern.text[at]);
  }
  const bool exact = at + 1 >= pattern.text.size() && !pattern.text.substr(at).starts_with('_');
  Row row(1);
  row.SetBytes(0, beginning);
  if (at == pattern.text.size()) {
    Add(column->place, Comparison::kEqual, std::move(row));
    return true;
  }
  if (beginning.empty()) {
    Add(column->place, Comparison::kIsNotNull);
    return exact;
  }
  Add(column->place, Comparison::kGreaterOrEqual, std::move(row));
  while (!beginning.empty() && beginning.back() == '\xff') {
    beginning.pop_back();
  }
  if (!beginning.empty()) {
    ++beginning.back();
    Row after(1);
    after.SetBytes(0, beginning);
    Add(column->place, Comparison::kLess, std::move(after));
  }
  return exact;
}

// Equalities of one column are an IN.
bool Taker::TakeOr(const PgQuery__BoolExpr& expression) {
  std::vector<Datum> values;
  std::vector<Term> parts;
  bool exact = true;
  bool to_come = false;
  for (size_t i = 0; i < expression.n_args; ++i) {
    Taker part(table_, column_of_, parameters_);
    exact = part.Take(*expression.args[i]) && exact;
    if (part.never()) {
      continue;
    }
    if (part.lacks_parameters() && part.terms().empty()) {
      to_come = true;
      continue;
    }
    if (part.terms().size() != 1 ||
        (part.terms()[0].op != Comparison::kEqual && part.terms()[0].op != Comparison::kIn) ||
        (!parts.empty() && parts[0].column != part.terms()[0].column)) {
      return false;
    }
    parts.push_back(std::move(part.terms()[0]));
  }
  if (to_come) {
    // Whether it is one column then is known with the values.
    lacks_parameters_ = true;
    return false;
  }
  if (parts.empty()) {
    return Never();
  }
  for (const Term& part : parts) {
    values.insert(values.end(), part.constants.values().begin(), part.constants.values().end());
  }
  Add(parts[0].column, Comparison::kIn, Row(values));
  return exact;
}

bool Taker::TakeBoolean(const PgQuery__Node* expression, bool value) {
  const std::optional<Column> column = ColumnOf(expression);
  if (!column.has_value() || column->type.oid != kBoolOid) {
    return false;
  }
  Row row(1);
  row.Set(0, Datum::Bool(value));
  Add(column->place, Comparison::kEqual, std::move(row));
  return true;
}

bool Taker::TakeNullTest(const PgQuery__Node* expression, bool is_null) {
  const std::optional<Column> column = ColumnOf(expression);
  if (!column.has_value()) {
    return false;
  }
  Add(column->place, is_null ? Comparison::kIsNull : Comparison::kIsNotNull);
  return true;
}

bool Taker::TakeOperator(const PgQuery__AExpr& expression) {
  switch (expression.kind) {
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP: {
      const std::optional<Comparison> op = ComparisonOf(OperatorOf(expression));
      return op.has_value() && TakeComparison(expression.lexpr, *op, expression.rexpr);
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY:
    case PG_QUERY__A__EXPR__KIND__AEXPR_OP_ALL: return TakeArray(expression);
    case PG_QUERY__A__EXPR__KIND__AEXPR_IN: return TakeIn(expression);
    case PG_QUERY__A__EXPR__KIND__AEXPR_LIKE: return TakeLike(expression);
    case PG_QUERY__A__EXPR__KIND__AEXPR_BETWEEN: {
      if (expression.rexpr->node_case != PG_QUERY__NODE__NODE_LIST ||
          expression.rexpr->list->n_items != 2) {
        return false;
      }
      PgQuery__Node* const* bounds = expression.rexpr->list->items;
      const bool low = TakeComparison(expression.lexpr, Comparison::kGreaterOrEqual, bounds[0]);
      const bool high = TakeComparison(expression.lexpr, Comparison::kLessOrEqual, bounds[1]);
      return low && high;
    }
    case PG_QUERY__A__EXPR__KIND__AEXPR_NOT_DISTINCT: {
      const std::optional<Column> column = ColumnOf(expression.lexpr);
      Constant constant;
      if (!column.has_value() || expression.rexpr == nullptr ||
          !ReadConstant(*expression.rexpr, parameters_, &constant)) {
        return false;
      }
      if (constant.kind == Constant::Kind::kNull) {
        Add(column->place, Comparison::kIsNull);
        return true;
      }
      return TakeConstant(*column, Comparison::kEqual, constant);
    }
    default: return false;
  }
}

bool Taker::Take(const PgQuery__Node& condition) {
  switch (condition.node_case) {
    case PG_QUERY__NODE__NODE_A_EXPR: return TakeOperator(*condition.a_expr);
    case PG_QUERY__NODE__NODE_BOOL_EXPR: {
      const PgQuery__BoolExpr& combination = *condition.bool_expr;
      if (combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR) {
        return TakeBoolean(combination.args[0], false);
      }
      if (combination.boolop == PG_QUERY__BOOL_EXPR_TYPE__OR_EXPR) {
        return TakeOr(combination);
      }
      bool exact = true;
      for (size_t i = 0; i < combination.n_args; ++i) {
        exact = Take(*combination.args[i]) && exact;
      }
      return exact;
    }
    case PG_QUERY__NODE__NODE_NULL_TEST:
      return TakeNullTest(condition.null_test->arg,
                          condition.null_test->nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NULL);
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
      switch (condition.boolean_test->booltesttype) {
        case PG_QUERY__BOOL_TEST_TYPE__IS_TRUE:
          return TakeBoolean(condition.boolean_test->arg, true);
        case PG_QUERY__BOOL_TEST_TYPE__IS_FALSE:
          return TakeBoolean(condition.boolean_test->arg, false);
        case PG_QUERY__BOOL_TEST_TYPE__IS_UNKNOWN:
        case PG_QUERY__BOOL_TEST_TYPE__IS_NOT_UNKNOWN: {
          const PgQuery__BooleanTest& test = *condition.boolean_test;
          const std::optional<Column> column = ColumnOf(test.arg);
          return column.has_value() && column->type.oid == kBoolOid &&
                 TakeNullTest(test.arg, test.booltesttype == PG_QUERY__BOOL_TEST_TYPE__IS_UNKNOWN);
        }
        default: return false;
      }
    case PG_QUERY__NODE__NODE_COLUMN_REF: return TakeBoolean(&condition, true);
    case PG_QUERY__NODE__NODE_A_CONST:
      if (condition.a_const->val_case == PG_QUERY__A__CONST__VAL_BOOLVAL &&
          condition.a_const->boolval->boolval) {
        return true;
      }
      return (condition.a_const->isnull ||
              condition.a_const->val_case == PG_QUERY__A__CONST__VAL_BOOLVAL) &&
             Never();
    default: return false;
  }
}

void Flatten(const PgQuery__Node& condition, std::vector<const PgQuery__Node*>* conjuncts) {
  if (condition.node_case == PG_QUERY__NODE__NODE_BOOL_EXPR &&
      condition.bool_expr->boolop == PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR) {
    for (size_t i = 0; i < condition.bool_expr->n_args; ++i) {
      Flatten(*condition.bool_expr->args[i], conjuncts);
    }
  } else {
    conjuncts->push_back(&condition);
  }
}

// The highest begin that a term allows, if it says that alone.
std::optional<int64_t> BeginAtMost(const Term& term) {
  if (term.constants.size() != 1 || term.constants[0].physical() != PhysicalType::kInt64) {
    return std::nullopt;
  }
  if (term.op == Comparison::kLessOrEqual && term.constants[0].int64_value() >= 0) {
    return term.constants[0].int64_value();
  }
  if (term.op == Comparison::kLess && term.constants[0].int64_value() > 0) {
    return term.constants[0].int64_value() - 1;
  }
  return std::nullopt;
}

}  // namespace

std::optional<LifetimeColumns> LifetimeColumnsOf(const Table& table) {
  if (!table.is_versioned()) {
    return std::nullopt;
  }
  std::optional<size_t> begin;
  for (size_t i = 0; i < table.columns().size(); ++i) {
    std::string_view name = table.columns()[i].name;
    if (name.starts_with("_ducklake_")) {
      name.remove_prefix(std::string_view("_ducklake_").size());
    }
    if (name == "begin_snapshot") {
      begin = i;
    } else if (name == "end_snapshot") {
      return begin.has_value() ? std::optional(LifetimeColumns{*begin, i}) : std::nullopt;
    }
  }
  return std::nullopt;
}

ScanConditions TakeScanConditions(const PgQuery__Node* where, const Table& table,
                                  ColumnResolver column_of, const ParameterValues& parameters) {
  ScanConditions conditions;
  if (where == nullptr) {
    return conditions;
  }
  std::vector<const PgQuery__Node*> conjuncts;
  Flatten(*where, &conjuncts);

  const std::optional<LifetimeColumns> lifetime = LifetimeColumnsOf(table);
  std::vector<const PgQuery__ColumnRef*> to_begin;  // of terms of begin alone
  const auto noting_column_of = [&](const PgQuery__ColumnRef& reference) {
    const std::optional<size_t> column = column_of(reference);
    if (lifetime.has_value() && column == lifetime->begin) {
      to_begin.push_back(&reference);
    }
    return column;
  };
  Taker taker(table, noting_column_of, parameters);
  std::vector<const PgQuery__Node*> rest;
  std::vector<const PgQuery__Node*> to_come;  // taken, but for the value of a parameter
  for (const PgQuery__Node* conjunct : conjuncts) {
    const size_t terms = taker.terms().size();
    const size_t references = to_begin.size();
    const bool is_taken = taker.Take(*conjunct);
    if (!is_taken || taker.terms().size() != terms + 1 || !BeginAtMost(taker.terms().back())) {
      to_begin.resize(references);
    }
    if (!is_taken) {
      rest.push_back(conjunct);
    } else if (taker.lacks_parameters() && taker.terms().size() == terms) {
      to_come.push_back(conjunct);
    }
  }
  conditions.terms = std::move(taker.terms());
  conditions.never = taker.never();
  conditions.lacks_parameters = taker.lacks_parameters();
  conditions.exact = rest.empty();

  if (rest.empty() || !lifetime.has_value()) {
    return conditions;
  }
  std::optional<int64_t> begin_at_most;
  for (const Term& term : conditions.terms) {
    const std::optional<int64_t> bound =
        term.column == lifetime->begin ? BeginAtMost(term) : std::nullopt;
    if (bound.has_value() && (!begin_at_most.has_value() || *bound < *begin_at_most)) {
      begin_at_most = bound;
    }
  }
  const size_t count_of_rest = rest.size();
  std::vector<const PgQuery__Node*> others = std::move(rest);
  others.insert(others.end(), to_come.begin(), to_come.end());
  std::vector<const PgQuery__Node*> candidates = others;
  conditions.visible_at = TakeVisibleAt(
      &candidates, begin_at_most,
      [&](const PgQuery__ColumnRef& reference) {
        const std::optional<size_t> column = column_of(reference);
        return column == lifetime->begin ? LifetimeColumn::kBegin
               : column == lifetime->end ? LifetimeColumn::kEnd
                                         : LifetimeColumn::kNone;
      },
      parameters, &conditions.lacks_parameters, &to_begin);
  if (!conditions.visible_at.has_value()) {
    return conditions;
  }
  conditions.lifetime_references = std::move(to_begin);
  // What speaks of begin alone is said by visible_at as well.
  std::erase_if(conditions.terms, [&](const Term& term) {
    return term.column == lifetime->begin && BeginAtMost(term).has_value();
  });
  conditions.exact = std::all_of(
      others.begin(), others.begin() + static_cast<ptrdiff_t>(count_of_rest),
      [&](const PgQuery__Node* condition) {
        return std::find(candidates.begin(), candidates.end(), condition) == candidates.end();
      });
  return conditions;
}

std::string TextOfTerm(const Term& term, const ResultColumn& column) {
  constexpr std::string_view kOperators[] = {" = ",  " <> ",     " < ",          " <= ", " > ",
                                             " >= ", " is null", " is not null", " in "};
  const PgTypeInfo* const type = FindPgType(column.type.oid);
  const bool is_number = type != nullptr && type->category == 'N';
  constexpr size_t kMostShownConstants = 20;
  const size_t shown = std::min(term.constants.size(), kMostShownConstants);
  std::string constants;
  for (const Datum& constant : term.constants.values().first(shown)) {
    std::string text;
    if (!constant.is_null()) AppendValueText(column.type, constant, FormatSettings(), &text);
    StrAppend(&constants, constants.empty() ? "" : ", ",
              constant.is_null() ? "null"
              : is_number        ? text
                                 : QuoteSqlString(text));
  }
  if (shown < term.constants.size())
    StrAppend(&constants, " and ", term.constants.size() - shown, " more");
  const bool is_list = term.op == Comparison::kIn;
  return StrCat(column.name, kOperators[static_cast<size_t>(term.op)], is_list ? "(" : "",
                constants, is_list ? ")" : "");
}

}  // namespace varve::sql
