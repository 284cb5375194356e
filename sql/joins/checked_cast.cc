#include "sql/joins/checked_cast.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/time/civil_time.h"
#include "base/strings.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

// An expression of one column as a text that is equal for equal trees, whatever the column is.
class ExpressionShape {
 public:
  explicit ExpressionShape(const PgQuery__Node& expression) { Add(&expression); }

  // Empty: it has nodes that no checked cast has, or several columns.
  std::string_view text() const { return is_known_ ? std::string_view(text_) : ""; }
  const PgQuery__Node* column() const { return column_; }

 private:
  static constexpr size_t kLongestShape = 4096;  // also bounds the recursion

  void AddList(size_t count, PgQuery__Node* const* nodes) {
    for (const PgQuery__Node* node : ListOf(count, nodes)) Add(node);
    text_ += ';';
  }
  void AddText(std::string_view text) { StrAppend(&text_, text.size(), ":", text); }

  void Add(const PgQuery__Node* node) {
    is_known_ = is_known_ && text_.size() < kLongestShape;
    if (!is_known_) return;
    StrAppend(&text_, "(", node == nullptr ? 0 : static_cast<int>(node->node_case), " ");
    if (node != nullptr) AddParts(*node);
    text_ += ')';
  }

  void AddParts(const PgQuery__Node& node) {
    switch (node.node_case) {
      case PG_QUERY__NODE__NODE_STRING: return AddText(StringOf(&node));
      case PG_QUERY__NODE__NODE_LIST: return AddList(node.list->n_items, node.list->items);
      case PG_QUERY__NODE__NODE_A_CONST: return AddConstant(*node.a_const);
      case PG_QUERY__NODE__NODE_COLUMN_REF: return AddColumn(node);
      case PG_QUERY__NODE__NODE_FUNC_CALL: return AddCall(*node.func_call);
      case PG_QUERY__NODE__NODE_CASE_EXPR:
        Add(node.case_expr->arg);
        AddList(node.case_expr->n_args, node.case_expr->args);
        return Add(node.case_expr->defresult);
      case PG_QUERY__NODE__NODE_CASE_WHEN:
        Add(node.case_when->expr);
        return Add(node.case_when->result);
      case PG_QUERY__NODE__NODE_BOOL_EXPR:
        StrAppend(&text_, static_cast<int>(node.bool_expr->boolop));
        return AddList(node.bool_expr->n_args, node.bool_expr->args);
      case PG_QUERY__NODE__NODE_A_EXPR:
        StrAppend(&text_, static_cast<int>(node.a_expr->kind));
        AddList(node.a_expr->n_name, node.a_expr->name);
        Add(node.a_expr->lexpr);
        return Add(node.a_expr->rexpr);
      case PG_QUERY__NODE__NODE_TYPE_CAST: {
        const PgQuery__TypeName& type = *node.type_cast->type_name;
        is_known_ = type.n_typmods == 0 && type.n_array_bounds == 0;
        AddText(LastName(type.n_names, type.names));
        return Add(node.type_cast->arg);
      }
      default: is_known_ = false;
    }
  }

  void AddConstant(const PgQuery__AConst& constant) {
    if (constant.val_case == PG_QUERY__A__CONST__VAL_IVAL) {
      StrAppend(&text_, constant.ival->ival);
    } else if (constant.val_case == PG_QUERY__A__CONST__VAL_SVAL) {
      AddText(TextOf(constant.sval->sval));
    } else {
      is_known_ = false;
    }
  }

  void AddColumn(const PgQuery__Node& node) {
    if (column_ == nullptr) column_ = &node;
    const PgQuery__ColumnRef& first = *column_->column_ref;
    is_known_ = std::ranges::equal(ListOf(first.n_fields, first.fields),
                                   ListOf(node.column_ref->n_fields, node.column_ref->fields), {},
                                   StringOf, StringOf);
  }

  void AddCall(const PgQuery__FuncCall& call) {
    is_known_ = !call.agg_star && !call.agg_distinct && !call.func_variadic &&
                call.n_agg_order == 0 && call.agg_filter == nullptr && call.over == nullptr;
    AddList(call.n_funcname, call.funcname);
    AddList(call.n_args, call.args);
  }

  std::string text_;
  const PgQuery__Node* column_ = nullptr;
  bool is_known_ = true;
};

std::string SqlOfCheckedCast(Oid type, bool takes_infinity) {
  const std::string time = R"( ([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,6})?)";
  const std::string form =
      StrCat("^[0-9]{4}-(0[1-9]|1[0-2])-([0][1-9]|[12][0-9]|3[01])",
             type == kTimestampOid ? StrCat("(", time, ")?") : "",
             type == kTimestampTzOid ? time + "(Z|[+-](0[0-9]|1[0-5])(:[0-5][0-9])?)" : "", "$");
  const std::string year = "substring(x FROM 1 FOR 4)::integer";
  const std::string month = "substring(x FROM 6 FOR 2)::integer";
  const std::string day = "substring(x FROM 9 FOR 2)::integer";
  const std::string is_leap =
      StrCat("mod(", year, ", 4) = 0 AND (mod(", year, ", 100) <> 0 OR mod(", year, ", 400) = 0)");
  const std::string days =
      StrCat("CASE WHEN ", month, " = 2 THEN CASE WHEN ", is_leap, " THEN 29 ELSE 28 END WHEN ",
             month, " IN (4, 6, 9, 11) THEN 30 ELSE 31 END");
  const std::string cast = StrCat("x::", FindPgType(type)->name);
  return StrCat("SELECT CASE WHEN x ~ '", form, "' THEN CASE WHEN ", year, " > 0 AND ", day,
                " <= ", days, " THEN ", cast, " END",
                takes_infinity ? " WHEN x IN ('infinity', '-infinity') THEN " + cast : "", " END");
}

using ShapesOfCasts = std::vector<std::pair<std::string, CheckedCast>>;

ShapesOfCasts MakeShapesOfCasts() {
  ShapesOfCasts shapes;
  for (const Oid type : {kDateOid, kTimestampOid, kTimestampTzOid}) {
    for (const bool takes_infinity : {false, true}) {
      const auto tree = SyntaxTree::Parse(SqlOfCheckedCast(type, takes_infinity));
      if (!tree.ok()) continue;
      const PgQuery__SelectStmt& select = *(*tree)->statements()[0]->stmt->select_stmt;
      shapes.emplace_back(ExpressionShape(*select.target_list[0]->res_target->val).text(),
                          CheckedCast{.type = type, .takes_infinity = takes_infinity});
    }
  }
  return shapes;
}

// Consumes a text from its front.
class IsoReader {
 public:
  explicit IsoReader(std::string_view text) : rest_(text) {}

  bool at_end() const { return rest_.empty(); }

  bool TakeDate() {
    int year = 0;
    int month = 0;
    int day = 0;
    return TakeNumber(4, 9999, &year) && Take('-') && TakeNumber(2, 12, &month) && Take('-') &&
           TakeNumber(2, 31, &day) && year > 0 && month > 0 &&
           absl::CivilDay(year, month, day).day() == day;
  }

  bool TakeTime() {
    if (!Take(' ') || !TakeField(23) || !Take(':') || !TakeField(59) || !Take(':') ||
        !TakeField(59)) {
      return false;
    }
    if (!Take('.')) return true;
    const size_t digits = std::min(rest_.find_first_not_of("0123456789"), rest_.size());
    rest_.remove_prefix(digits);
    return digits >= 1 && digits <= 6;
  }

  bool TakeZone() {
    return Take('Z') ||
           ((Take('+') || Take('-')) && TakeField(15) && (!Take(':') || TakeField(59)));
  }

 private:
  bool Take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  bool TakeField(int most) {
    int number = 0;
    return TakeNumber(2, most, &number);
  }
  bool TakeNumber(size_t digits, int most, int* number) {
    for (size_t i = 0; i < digits; ++i) {
      if (rest_.empty() || !absl::ascii_isdigit(rest_.front())) return false;
      *number = *number * 10 + (rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    return *number <= most;
  }

  std::string_view rest_;
};

}  // namespace

std::optional<CheckedCast> RecognizeCheckedCast(const PgQuery__Node& expression) {
  const ExpressionShape shape(expression);
  if (shape.text().empty()) return std::nullopt;
  static const ShapesOfCasts& known = *new ShapesOfCasts(MakeShapesOfCasts());
  const auto found = std::ranges::find(known, shape.text(), &ShapesOfCasts::value_type::first);
  if (found == known.end()) return std::nullopt;
  CheckedCast cast = found->second;
  cast.column = shape.column();
  return cast;
}

bool PassesCheck(std::string_view text, Oid type, bool takes_infinity) {
  if (text == "infinity" || text == "-infinity") return takes_infinity;
  IsoReader reader(text);
  if (!reader.TakeDate()) return false;
  if (type == kTimestampOid && !reader.at_end() && !reader.TakeTime()) return false;
  if (type == kTimestampTzOid && !(reader.TakeTime() && reader.TakeZone())) return false;
  return reader.at_end();
}

}  // namespace varve::sql
