// Calls of functions: which one a name and its arguments mean, and where it is to be found.

#include <algorithm>

#include "base/status.h"
#include "sql/general/duckdb_database.h"
#include "sql/general/duckdb_values.h"
#include "sql/general/function_rules.h"
#include "sql/general/shared_operands.h"
#include "sql/general/translator.h"
#include "sql/limits/limits.h"
#include "sql/limits/query_guard.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/scalar_function.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// How well a type fits an argument: 0, not at all; an exact one counts more than a cast.
int Fit(const Expression& argument, char letter) {
  if (letter == 'w' || letter == 'e') {
    return 1;
  }
  const Oid type = argument.type.oid;
  if (letter == 'A') {
    return argument.form == Form::kList || type == kInt2VectorOid || type == kOidVectorOid ? 3 : 0;
  }
  if (letter == 'a') {
    return IsArrayType(type) ? 3 : argument.is_unknown() ? 1 : 0;
  }
  const Oid wanted = letter == 'j' && type == kJsonbOid ? type : TypeOfLetter(letter);
  if (argument.is_unknown()) {
    // Texts go first, then the types that their kind prefers.
    return wanted == kTextOid ? 3 : wanted == kFloat8Oid || wanted == kTimestampTzOid ? 2 : 1;
  }
  if (letter == 'c' && type != wanted) return 0;
  if (type == wanted || (IsTextType(type) && wanted == kTextOid)) {
    return 3;
  }
  return HasCast(type, wanted, CastContext::kImplicit) ? 1 : 0;
}

// The letter of each of `count` arguments; nullopt: the rule takes more or fewer.
std::optional<std::string> LettersFor(const FunctionRule& rule, size_t count) {
  std::string letters(rule.arguments);
  const bool repeats = letters.ends_with('*');
  const size_t required = std::min(letters.find_first_of("?*"), letters.size());
  letters.erase(required, 1);
  if (count < required || (count > letters.size() && !repeats)) return std::nullopt;
  letters.resize(count, repeats ? letters.back() : '\0');
  return letters;
}

const FunctionRule* BestRule(std::span<const FunctionRule> rules,
                             std::span<const Expression> arguments) {
  const FunctionRule* best = nullptr;
  int best_score = 0;
  for (const FunctionRule& rule : rules) {
    const std::optional<std::string> letters = LettersFor(rule, arguments.size());
    if (!letters.has_value()) continue;
    int score = 1;
    for (size_t i = 0; i < arguments.size(); ++i) {
      const int fit = Fit(arguments[i], (*letters)[i]);
      score = fit == 0 || score == 0 ? 0 : score + fit;
    }
    if (score > best_score) {
      best = &rule;
      best_score = score;
    }
  }
  return best;
}

std::string Filled(std::string_view pattern, std::span<const std::string> arguments) {
  std::string sql;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] != '$') {
      sql.push_back(pattern[i]);
    } else if (pattern[++i] == '*') {
      sql += StrJoin(arguments, ", ");
    } else {
      sql += arguments[static_cast<size_t>(pattern[i] - '1')];
    }
  }
  return sql;
}

bool RepeatsArgument(std::string_view pattern) {
  for (size_t at = pattern.find('$'); at != std::string_view::npos;
       at = pattern.find('$', at + 1)) {
    if (pattern.rfind(pattern.substr(at, 2)) != at) {
      return true;
    }
  }
  return false;
}

}  // namespace

absl::Status Translator::NoFunction(std::string_view name, std::span<const Expression> arguments,
                                    int32_t location) {
  std::string types;
  for (const Expression& argument : arguments) {
    StrAppend(&types, types.empty() ? "" : ", ",
              argument.is_unknown() ? "unknown" : FormatType({argument.type.oid}));
  }
  return ErrorAt(location, sqlstate::kUndefinedFunction,
                 StrCat("function ", name, "(", types, ") does not exist"),
                 "No function matches the given name and argument types. You might need to add "
                 "explicit type casts.");
}

absl::StatusOr<std::optional<Expression>> Translator::CallByRule(std::string_view name,
                                                                 std::vector<Expression>* arguments,
                                                                 int32_t location) {
  const FunctionRule* rule = BestRule(RulesOf(name), *arguments);
  if (rule == nullptr) {
    return std::nullopt;
  }
  const std::string letters = *LettersFor(*rule, arguments->size());
  Expression result;
  result.location = location;
  std::vector<std::string> texts;
  for (size_t i = 0; i < arguments->size(); ++i) {
    Expression argument = (*arguments)[i];
    const char letter = letters[i];
    Combine(argument, &result);
    const Oid wanted =
        letter == 'j' && argument.type.oid == kJsonbOid ? Oid{kJsonbOid} : TypeOfLetter(letter);
    if (letter == 'e') {
      // An element is of the type that the array beside it has.
      const auto array = std::find_if(arguments->begin(), arguments->end(),
                                      [](const Expression& e) { return IsArrayType(e.type.oid); });
      const Oid type =
          array != arguments->end() ? FindPgType(array->type.oid)->element : Oid{kTextOid};
      VARVE_ASSIGN_OR_RETURN(argument, CoerceTo(std::move(argument), {type}));
      argument = Plain(std::move(argument));
    } else if (letter == 'a' || letter == 'A') {
      if (argument.is_unknown()) {
        VARVE_ASSIGN_OR_RETURN(argument, CoerceTo(std::move(argument), {kTextArrayOid}));
      }
      argument = AsList(std::move(argument));
    } else if (letter == 'w') {
      VARVE_ASSIGN_OR_RETURN(argument.sql, AsShown(argument));
    } else if (argument.type.oid != wanted || argument.form != Form::kPlain) {
      VARVE_ASSIGN_OR_RETURN(argument, CoerceTo(std::move(argument), {wanted}));
      argument = Plain(std::move(argument));
    }
    if (i == 0) {
      result.type = argument.type;
    }
    texts.push_back(std::move(argument.sql));
  }
  switch (rule->result) {
    case kLikeFirst: break;
    case kElementOfFirst: result.type = {FindPgType(result.type.oid)->element}; break;
    case kArrayOfFirst: {
      VARVE_ASSIGN_OR_RETURN(result.type, ArrayTypeOf(result.type.oid, location));
      break;
    }
    default: result.type = {rule->result}; break;
  }
  result.returns_set = result.returns_set || rule->returns_set;
  if (!rule->sql.empty()) {
    SharedOperands shared;
    if (!rule->returns_set && RepeatsArgument(rule->sql)) shared.Share(texts);
    result.sql = shared.Around(Filled(rule->sql, texts));
    result.form = IsArrayType(result.type.oid) ? Form::kList : Form::kPlain;
    return result;
  }
  const Oid type = rule->returns_set ? Oid{kTextArrayOid} : result.type.oid;
  const int64_t number =
      FunctionNumber(StrCat("rule ", name, " ", rule->arguments, " ", type), [&] {
        CalledFunction function{.result = {type}, .is_strict = rule->is_strict};
        for (const char letter : rule->arguments) {
          if (letter != '?' && letter != '*') function.arguments.push_back({TypeOfLetter(letter)});
        }
        function.call = rule->call;
        return function;
      });
  result.sql = CallOf(number, type, texts, rule->each_time && result.is_constant);
  if (rule->returns_set) {
    result.sql = StrCat("CAST(unnest(", AsList({.sql = result.sql, .type = {type}}).sql, ") AS ",
                        DuckDbTypeName(result.type.oid), ")");
  }
  return result;
}

absl::StatusOr<std::optional<Expression>> Translator::CallSystem(
    std::string_view name, std::vector<Expression>* arguments) {
  const ScalarFunction* best = nullptr;
  int best_score = 0;
  for (const ScalarFunction& function : FindScalarFunctions(name)) {
    if (arguments->size() != function.arguments.size()) {
      continue;
    }
    int score = 1;
    for (size_t i = 0; i < arguments->size(); ++i) {
      const Expression& argument = (*arguments)[i];
      const Oid wanted = function.arguments[i];
      const Oid type = argument.type.oid;
      const bool is_any = wanted == kAnyOid || wanted == kAnyElementOid;
      const int fit = wanted == kAnyArrayOid                          ? (IsArrayType(type)       ? 3
                                                                         : argument.is_unknown() ? 1
                                                                                                 : 0)
                      : is_any || argument.is_unknown()               ? 1
                      : type == wanted                                ? 3
                      : IsTextType(type) && IsTextType(wanted)        ? 2
                      : HasCast(type, wanted, CastContext::kImplicit) ? 1
                                                                      : 0;
      score = fit == 0 || score == 0 ? 0 : score + fit;
    }
    if (score > best_score) {
      best = &function;
      best_score = score;
    }
  }
  if (best == nullptr) {
    return std::nullopt;
  }
  Expression result;
  std::vector<std::string> texts;
  for (size_t i = 0; i < arguments->size(); ++i) {
    Expression argument = std::move((*arguments)[i]);
    Combine(argument, &result);
    const Oid wanted = best->arguments[i];
    if (wanted == kAnyArrayOid) {
      if (argument.is_unknown()) {
        VARVE_ASSIGN_OR_RETURN(argument, CoerceTo(std::move(argument), {kTextArrayOid}));
      }
    } else {
      const bool is_any = wanted == kAnyOid || wanted == kAnyElementOid;
      VARVE_ASSIGN_OR_RETURN(argument,
                             CoerceTo(std::move(argument), {is_any ? Oid{kTextOid} : wanted},
                                      is_any ? CastContext::kExplicit : CastContext::kImplicit));
    }
    texts.push_back(Plain(std::move(argument)).sql);
  }
  const int64_t number =
      FunctionNumber(StrCat("system ", name, " ", best - ScalarFunctions().data()), [&] {
        CalledFunction function{
            .result = {best->result},
            .is_strict = best->is_strict,
            .asks_system = true,
            .uses_storage = best->volatility == Volatility::kVolatile ||
                            (best->result != kTextOid && best->result != kTextArrayOid),
            .sequence_use = SequenceUseOf(best->name)};
        for (const Oid type : best->arguments) {
          const bool is_any = type == kAnyOid || type == kAnyElementOid || type == kAnyArrayOid;
          function.arguments.push_back({is_any ? Oid{kTextOid} : type});
        }
        function.call = [best](const RunContext& run, std::span<const Datum> values,
                               ColumnVector* out) {
          static const SystemContext& empty = *new SystemContext;
          return CallScalarFunction(*best, run.system == nullptr ? empty : *run.system, values,
                                    out);
        };
        return function;
      });
  result.type = {best->result};
  result.sql = CallOf(number, best->result, texts,
                      best->volatility == Volatility::kVolatile ||
                          (result.is_constant && best->volatility != Volatility::kImmutable));
  return result;
}

// What DuckDB has beyond PostgreSQL, with the type that DuckDB says.
absl::StatusOr<std::optional<Expression>> Translator::CallDuckDb(std::string_view name,
                                                                 std::vector<Expression> arguments,
                                                                 int32_t location) {
  std::vector<std::string> texts;
  std::vector<DuckDbDatabase::Argument> described;
  Expression result;
  result.location = location;
  for (Expression& argument : arguments) {
    Combine(argument, &result);
    DuckDbDatabase::Argument& description = described.emplace_back();
    if (argument.literal.has_value()) description.literal = QuoteLiteral(*argument.literal);
    if (argument.is_unknown()) {
      VARVE_ASSIGN_OR_RETURN(argument, CoerceTo(std::move(argument), {kTextOid}));
    }
    // To PostgreSQL, last(r) may be a field of the row r.
    if (argument.type.oid == kRecordOid) {
      return ErrorAt(location, sqlstate::kFeatureNotSupported,
                     StrCat("function ", name, " is not supported for a row"));
    }
    if (argument.form == Form::kList) {
      description.type = StrCat(DuckDbTypeName(FindPgType(argument.type.oid)->element), "[]");
    } else {
      argument = Plain(std::move(argument));
      description.type = DuckDbTypeName(argument.type.oid);
    }
    texts.push_back(argument.sql);
  }
  VARVE_ASSIGN_OR_RETURN(DuckDbDatabase* const database, DuckDbDatabase::Get());
  const std::optional<PgType> type = database->TypeOfCall(name, described);
  if (!type.has_value()) {
    return std::nullopt;
  }
  result.type = *type;
  result.form = IsArrayType(type->oid) ? Form::kList : Form::kPlain;
  result.sql = StrCat("\"", name, "\"(", StrJoin(texts, ", "), ")");
  if (result.type.oid == kNumericOid) {
    result.sql = StrCat("CAST(", result.sql, " AS VARCHAR)");
  }
  return result;
}

absl::StatusOr<Expression> Translator::CallFunction(std::string_view name,
                                                    std::vector<Expression> arguments,
                                                    int32_t location) {
  VARVE_ASSIGN_OR_RETURN(std::optional<Expression> found,
                         CallSpecially(name, &arguments, location));
  if (!found.has_value()) {
    VARVE_ASSIGN_OR_RETURN(found, CallByRule(name, &arguments, location));
  }
  if (!found.has_value() &&
      std::all_of(arguments.begin(), arguments.end(),
                  [](const Expression& e) { return e.literal.has_value() || e.is_constant; })) {
    std::vector<std::string> texts;
    for (const Expression& argument : arguments) {
      texts.push_back(argument.literal.value_or(argument.sql));
    }
    if (const auto value = Unguarded([&] { return names_->SessionFunction(name, texts); })) {
      if (value->is_null) {
        found = NullOf(value->type);
      } else {
        Expression constant;
        constant.literal = value->text;
        constant.location = location;
        VARVE_ASSIGN_OR_RETURN(found, CoerceTo(std::move(constant), value->type));
      }
    }
  }
  if (!found.has_value()) {
    VARVE_ASSIGN_OR_RETURN(found, CallSystem(name, &arguments));
  }
  if (!found.has_value()) {
    VARVE_ASSIGN_OR_RETURN(found, CallDuckDb(name, arguments, location));
    if (!found.has_value()) return NoFunction(name, arguments, location);
  }
  found->location = location;
  return *std::move(found);
}

absl::StatusOr<Expression> Translator::TranslateCall(const PgQuery__FuncCall& call, Scope* scope) {
  const std::string_view name = FunctionOf(call);
  VARVE_RETURN_IF_ERROR(CheckLimit(call.n_args, kMaxListEntries, "arguments"));
  bool is_aggregate = false;
  VARVE_ASSIGN_OR_RETURN(Expression aggregate,
                         TranslateAggregate(call, name, scope, &is_aggregate));
  if (is_aggregate) {
    return aggregate;
  }
  if (call.over != nullptr || call.agg_star || call.agg_distinct || call.agg_filter != nullptr ||
      call.n_agg_order > 0) {
    return ErrorAt(call.location, sqlstate::kWrongObjectType,
                   StrCat(name, " is not an aggregate function"));
  }
  if ((name == "row_to_json" || name == "to_json" || name == "to_jsonb") && call.n_args == 1) {
    VARVE_ASSIGN_OR_RETURN(std::optional<Expression> row,
                           RowAsJson(*call.args[0], name == "to_jsonb", scope));
    if (row.has_value()) {
      return *std::move(row);
    }
  }
  std::vector<Expression> arguments;
  for (const PgQuery__Node* node : ListOf(call.n_args, call.args)) {
    if (node->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      return ErrorAt(call.location, sqlstate::kFeatureNotSupported,
                     "arguments by name are not supported");
    }
    VARVE_ASSIGN_OR_RETURN(arguments.emplace_back(), TranslateExpression(node, scope));
  }
  // text(x), int4(x): a cast written as a call.
  if (arguments.size() == 1 && RulesOf(name).empty() && FindScalarFunctions(name).empty()) {
    const PgTypeInfo* type = FindPgType(name);
    if (type != nullptr && type->name == name && !IsArrayType(type->oid)) {
      return CoerceTo(std::move(arguments[0]), {type->oid}, CastContext::kExplicit);
    }
  }
  return CallFunction(name, std::move(arguments), call.location);
}

}  // namespace varve::sql
