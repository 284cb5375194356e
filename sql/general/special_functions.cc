// Functions whose text depends on more than the types of their arguments: those of numerics, which
// are DECIMAL or text to DuckDB; regular expressions; parts of times.

#include <algorithm>

#include "base/status.h"
#include "sql/general/number_functions.h"
#include "sql/general/pattern_text.h"
#include "sql/general/shared_operands.h"
#include "sql/general/translator.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Whether a regular expression has parts in round brackets whose text is kept.
int CountGroups(std::string_view regex) {
  int groups = 0;
  bool in_brackets = false;
  for (size_t i = 0; i < regex.size(); ++i) {
    if (regex[i] == '\\') {
      ++i;
    } else if (regex[i] == '[') {
      in_brackets = true;
    } else if (regex[i] == ']') {
      in_brackets = false;
    } else if (regex[i] == '(' && !in_brackets && !regex.substr(i).starts_with("(?")) {
      ++groups;
    }
  }
  return groups;
}

// Parts of a time that are whole numbers, by DuckDB's names.
std::string_view WholePart(std::string_view field) {
  for (const std::string_view part :
       {"year", "month", "day", "hour", "minute", "dow", "isodow", "doy", "week", "quarter",
        "decade", "century", "millennium", "isoyear"}) {
    if (field == part || (field.ends_with('s') && field.substr(0, field.size() - 1) == part)) {
      return part;
    }
  }
  return field == "microseconds" || field == "microsecond" ? std::string_view("microsecond")
                                                           : std::string_view();
}

}  // namespace

// A value as JSON has it: numbers, truths and JSON as they are, all else in quotes.
absl::StatusOr<std::string> Translator::AsJson(Expression value, bool is_key) {
  const Oid type = value.type.oid;
  const bool is_bare =
      !is_key && (IsNumberType(type) || type == kBoolOid || type == kJsonOid || type == kJsonbOid);
  VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), {kTextOid}, CastContext::kExplicit));
  const std::string text = Plain(std::move(value)).sql;
  return is_bare ? text : StrCat("CAST(to_json(", text, ") AS VARCHAR)");
}

// A relation's row, where a name means that: {"a":1,"b":"x"}; as jsonb: {"a": 1, "b": "x"}, short
// names first.
absl::StatusOr<std::optional<Expression>> Translator::RowAsJson(const PgQuery__Node& node,
                                                                bool is_binary, Scope* scope) {
  if (node.node_case != PG_QUERY__NODE__NODE_COLUMN_REF || node.column_ref->n_fields != 1 ||
      scope->from == nullptr) {
    return std::nullopt;
  }
  const std::string_view name = StringOf(node.column_ref->fields[0]);
  const auto& all = scope->from->columns;
  if (std::any_of(all.begin(), all.end(), [&](const auto& c) { return c.name == name; })) {
    return std::nullopt;
  }
  for (const ScopeRelation& relation : scope->from->relations) {
    if (relation.name != name) {
      continue;
    }
    Expression row;
    row.type = {is_binary ? kJsonbOid : kJsonOid};
    row.is_constant = false;
    std::vector<ScopeColumn> columns = relation.columns;
    if (is_binary) {
      std::sort(columns.begin(), columns.end(), [](const ScopeColumn& a, const ScopeColumn& b) {
        return std::pair(a.name.size(), a.name) < std::pair(b.name.size(), b.name);
      });
    }
    for (const ScopeColumn& column : columns) {
      VARVE_ASSIGN_OR_RETURN(const std::string value,
                             AsJson(ReferenceTo(column, *scope, scope, nullptr), false));
      StrAppend(&row.sql,
                row.sql.empty() ? "('{' || "
                : is_binary     ? " || ', ' || "
                                : " || ',' || ",
                QuoteLiteral(StrCat("\"", column.name, is_binary ? "\": " : "\":")),
                " || coalesce(", value, ", 'null')");
    }
    row.sql += " || '}')";
    return row;
  }
  return std::nullopt;
}

// to_json, json_build_object and json_build_array, whose texts have blanks of their own.
absl::StatusOr<std::optional<Expression>> Translator::CallJson(std::string_view name,
                                                               std::vector<Expression>* arguments) {
  const bool is_binary = name.find("jsonb") != std::string_view::npos;
  const bool is_object = name.ends_with("_build_object");
  const bool is_array = name.ends_with("_build_array");
  if (!is_object && !is_array && arguments->size() != 1) {
    return std::nullopt;
  }
  Expression result;
  result.type = {is_binary ? kJsonbOid : kJsonOid};
  std::string texts;
  for (size_t i = 0; i < arguments->size(); ++i) {
    Combine((*arguments)[i], &result);
    const bool is_key = is_object && i % 2 == 0;
    VARVE_ASSIGN_OR_RETURN(const std::string text, AsJson(std::move((*arguments)[i]), is_key));
    const std::string_view before = i == 0                 ? ""
                                    : !is_object || is_key ? " || ', ' || "
                                    : is_binary            ? " || ': ' || "
                                                           : " || ' : ' || ";
    StrAppend(&texts, before,
              is_object || is_array ? StrCat("coalesce(", text, ", 'null')") : text);
  }
  texts = texts.empty() ? "''" : texts;
  result.sql = is_object  ? StrCat("('{' || ", texts, " || '}')")
               : is_array ? StrCat("('[' || ", texts, " || ']')")
                          : texts;
  return result;
}

// extract(part FROM time) is a numeric, date_part(part, time) a float8.
absl::StatusOr<std::optional<Expression>> Translator::CallExtract(
    std::string_view name, std::vector<Expression>* arguments, int32_t location) {
  Expression& source = (*arguments)[1];
  if (!(*arguments)[0].literal.has_value()) {
    return std::nullopt;
  }
  const std::string field = AsciiStrToLower(*(*arguments)[0].literal);
  if (source.is_unknown()) {
    VARVE_ASSIGN_OR_RETURN(source, CoerceTo(std::move(source), {kTimestampTzOid}));
  }
  const bool has_zone = source.type.oid == kTimestampTzOid;
  const bool is_date = source.type.oid == kDateOid;
  if (field == "timezone" || field == "timezone_hour" || field == "timezone_minute") {
    return std::nullopt;
  }
  // Parts are those of the session's clocks; seconds since 1970 those of UTC.
  if (has_zone && field != "epoch") {
    VARVE_ASSIGN_OR_RETURN(source,
                           CoerceTo(std::move(source), {kTimestampOid}, CastContext::kExplicit));
  }
  Expression result;
  Combine(source, &result);
  result.type = {kNumericOid};
  result.form = Form::kDecimal;
  result.location = location;
  const auto micros = [&](std::string_view part) {
    return StrCat("CAST(", part == "epoch" ? "epoch_us(" : "date_part('microsecond', ", source.sql,
                  ") AS DECIMAL(38,0))");
  };
  if (const std::string_view part = WholePart(field); !part.empty()) {
    result.sql = StrCat("date_part('", part, "', ", source.sql, ")");
  } else if (field == "epoch" && is_date) {
    result.sql = StrCat("(epoch_us(", source.sql, ") // 1000000)");
  } else if (field == "epoch" || field == "second" || field == "seconds") {
    result.sql = StrCat("(", micros(field == "epoch" ? "epoch" : "second"), " * 0.000001)");
    result.scale = 6;
  } else if (field == "millisecond" || field == "milliseconds") {
    result.sql = StrCat("(", micros("second"), " * 0.001)");
    result.scale = 3;
  } else {
    return ErrorAt(location, sqlstate::kInvalidParameterValue,
                   StrCat("unit \"", field, "\" not recognized for type ",
                          FormatType({has_zone ? Oid{kTimestampTzOid} : source.type.oid})));
  }
  if (name == "date_part") {
    result.sql = AsDouble(result);
    result.type = {kFloat8Oid};
    result.form = Form::kPlain;
    result.scale = 0;
  }
  return result;
}

absl::StatusOr<std::optional<Expression>> Translator::CallRegex(std::string_view name,
                                                                std::vector<Expression>* arguments,
                                                                int32_t location) {
  const bool replaces = name == "regexp_replace";
  const size_t flags_at = replaces ? 3 : 2;
  if (arguments->size() < (replaces ? 3U : 2U) || arguments->size() > flags_at + 1) {
    return std::nullopt;
  }
  if (!(*arguments)[1].literal.has_value() ||
      (arguments->size() > flags_at && !(*arguments)[flags_at].literal.has_value())) {
    return ErrorAt(location, sqlstate::kFeatureNotSupported,
                   StrCat(name, " needs its pattern and options as constants"));
  }
  const std::string flags =
      arguments->size() > flags_at ? *(*arguments)[flags_at].literal : std::string();
  const bool is_global = flags.find('g') != std::string::npos;
  VARVE_ASSIGN_OR_RETURN(const std::string options, RegexOptions(flags));
  const std::string regex = RegexForDuckDb(*(*arguments)[1].literal);
  const std::string pattern = QuoteLiteral(regex);
  VARVE_ASSIGN_OR_RETURN(Expression text, CoerceTo((*arguments)[0], {kTextOid}));
  const bool extracts = name == "substring" || name == "regexp_substr";
  SharedOperands shared;
  if (extracts || (name == "regexp_match" && !is_global)) shared.Share({&text});
  Expression result;
  Combine(text, &result);
  result.type = {kTextOid};
  const std::string found =
      StrCat("regexp_matches(", text.sql, ", ", pattern, ", '", options, "')");
  const int groups = CountGroups(regex);
  if (replaces) {
    Expression replacement = (*arguments)[2];
    if (replacement.literal.has_value()) {
      replacement.literal = ReplacementForDuckDb(*replacement.literal);
    }
    VARVE_ASSIGN_OR_RETURN(replacement, CoerceTo(std::move(replacement), {kTextOid}));
    Combine(replacement, &result);
    result.sql = StrCat("regexp_replace(", text.sql, ", ", pattern, ", ", replacement.sql, ", '",
                        options, is_global ? "g')" : "')");
    return result;
  }
  if (extracts) {
    result.sql = StrCat("CASE WHEN ", found, " THEN regexp_extract(", text.sql, ", ", pattern, ", ",
                        groups > 0 ? 1 : 0, ", '", options, "') END");
    result.sql = shared.Around(std::move(result.sql));
    return result;
  }
  if (name == "regexp_like") {
    result.type = {kBoolOid};
    result.sql = found;
    return result;
  }
  result.type = {kTextArrayOid};
  result.form = Form::kList;
  if (name == "regexp_split_to_array" || name == "regexp_split_to_table") {
    result.sql = StrCat("string_split_regex(", text.sql, ", ", pattern, ", '", options, "')");
    if (name == "regexp_split_to_table") {
      result.sql = StrCat("unnest(", result.sql, ")");
      result.type = {kTextOid};
      result.form = Form::kPlain;
      result.returns_set = true;
    }
    return result;
  }
  // regexp_match, regexp_matches: the texts of the groups, or of the whole without any.
  if (is_global) {
    if (groups > 1) {
      return ErrorAt(location, sqlstate::kFeatureNotSupported,
                     "regexp_matches with several groups finds one match only");
    }
    result.sql = StrCat("unnest(list_transform(regexp_extract_all(", text.sql, ", ", pattern, ", ",
                        groups, ", '", options, "'), lambda x : [x]))");
    result.returns_set = true;
    return result;
  }
  std::string parts;
  for (int group = groups > 0 ? 1 : 0; group <= groups; ++group) {
    StrAppend(&parts, parts.empty() ? "" : ", ", "regexp_extract(", text.sql, ", ", pattern, ", ",
              group, ", '", options, "')");
    VARVE_RETURN_IF_ERROR(budget_.CheckLength(parts));
  }
  result.sql = shared.Around(StrCat("CASE WHEN ", found, " THEN [", parts, "] END"));
  if (name == "regexp_matches") {
    result.sql = StrCat("unnest(CASE WHEN ", found, " THEN [[", parts, "]] ELSE [] END)");
    result.returns_set = true;
  }
  return result;
}

absl::StatusOr<std::optional<Expression>> Translator::CallWithNumeric(
    std::string_view name, std::vector<Expression>* arguments) {
  static constexpr std::string_view kOfOne[] = {"abs", "floor", "ceil", "ceiling", "sign", "sqrt"};
  const bool has_places = (name == "round" || name == "trunc") && arguments->size() == 2;
  const bool is_numeric =
      std::any_of(arguments->begin(), arguments->end(),
                  [](const Expression& e) { return e.type.oid == kNumericOid; });
  if (!is_numeric && !has_places && name != "div") {
    return std::nullopt;
  }
  if (arguments->size() == 2 && (name == "mod" || name == "div")) {
    VARVE_ASSIGN_OR_RETURN(const Expression left, CoerceTo((*arguments)[0], {kNumericOid}));
    VARVE_ASSIGN_OR_RETURN(const Expression right, CoerceTo((*arguments)[1], {kNumericOid}));
    VARVE_ASSIGN_OR_RETURN(Expression result,
                           Calculate(name == "mod" ? "%" : "/", left, right, -1));
    if (name == "div") {
      const std::string texts[] = {Plain(result).sql, "0"};
      result.sql = CallOf(NumericPlacesFunction("trunc"), kNumericOid, texts, false);
      result.form = Form::kPlain;
      result.scale = 0;
    }
    return result;
  }
  Expression result;
  for (const Expression& argument : *arguments) {
    Combine(argument, &result);
  }
  result.type = {kNumericOid};
  const bool is_of_one = arguments->size() == 1 &&
                         std::find(std::begin(kOfOne), std::end(kOfOne), name) != std::end(kOfOne);
  const bool rounds = (name == "round" || name == "trunc") && arguments->size() <= 2;
  if (!is_of_one && !rounds) {
    return std::nullopt;
  }
  VARVE_ASSIGN_OR_RETURN(Expression number, CoerceTo((*arguments)[0], {kNumericOid}));
  if (name == "abs" && number.form == Form::kDecimal) {
    result.sql = StrCat("abs(", number.sql, ")");
    result.form = Form::kDecimal;
    result.scale = number.scale;
    return result;
  }
  std::vector<std::string> texts = {Plain(std::move(number)).sql};
  if (is_of_one) {
    result.sql =
        CallOf(NumericFunction(name == "ceiling" ? "ceil" : name), kNumericOid, texts, false);
    return result;
  }
  texts.emplace_back("0");
  if (has_places) {
    VARVE_ASSIGN_OR_RETURN(const Expression places, CoerceTo((*arguments)[1], {kInt4Oid}));
    texts[1] = places.sql;
  }
  result.sql = CallOf(NumericPlacesFunction(name), kNumericOid, texts, false);
  return result;
}

absl::StatusOr<std::optional<Expression>> Translator::CallSpecially(
    std::string_view name, std::vector<Expression>* arguments, int32_t location) {
  const size_t count = arguments->size();
  if ((name == "extract" || name == "date_part") && count == 2) {
    return CallExtract(name, arguments, location);
  }
  const bool takes_pattern = name == "substring" && count == 2 &&
                             ((*arguments)[1].is_unknown() || IsTextType((*arguments)[1].type.oid));
  if (takes_pattern || name.starts_with("regexp_")) {
    return CallRegex(name, arguments, location);
  }
  if (name == "to_json" || name == "to_jsonb" || name == "json_build_object" ||
      name == "jsonb_build_object" || name == "json_build_array" || name == "jsonb_build_array") {
    return CallJson(name, arguments);
  }
  if (name == "pg_typeof" && count == 1) {
    const Expression& value = (*arguments)[0];
    Expression type = TextConstant(value.is_unknown() ? "unknown" : FormatType({value.type.oid}));
    type.type = {kRegtypeOid};
    return type;
  }
  const bool asks_places =
      name == "generate_subscripts" || name == "array_upper" || name == "array_lower";
  if (asks_places && count == 2 &&
      ((*arguments)[0].type.oid == kInt2VectorOid || (*arguments)[0].type.oid == kOidVectorOid)) {
    // Vectors count from 0.
    VARVE_ASSIGN_OR_RETURN(const Expression dimension, CoerceTo((*arguments)[1], {kInt4Oid}));
    const std::string length = StrCat("CASE WHEN ", dimension.sql, " = 1 THEN CAST(len(",
                                      AsList((*arguments)[0]).sql, ") AS INTEGER) END");
    Expression places;
    Combine((*arguments)[0], &places);
    places.type = {kInt4Oid};
    places.returns_set = name == "generate_subscripts";
    places.sql = name == "array_upper"   ? StrCat("(", length, " - 1)")
                 : name == "array_lower" ? StrCat("(", length, " * 0)")
                                         : StrCat("unnest(CAST(generate_series(0, coalesce(",
                                                  length, ", 0) - 1) AS INTEGER[]))");
    return places;
  }
  if (name == "_pg_expandarray" && count == 1 && IsArrayType((*arguments)[0].type.oid)) {
    const std::string list = AsList((*arguments)[0]).sql;
    Expression rows;
    Combine((*arguments)[0], &rows);
    rows.type = {kRecordOid};
    rows.form = Form::kRecord;
    rows.returns_set = true;
    rows.sql = StrCat("unnest(list_transform(generate_series(1, len(", list,
                      ")), lambda i : struct_pack(x := CAST(", list,
                      "[i] AS SMALLINT), n := CAST(i AS INTEGER))))");
    return rows;
  }
  if (name == "mod" && count == 2 && IsIntegerType((*arguments)[0].type.oid) &&
      IsIntegerType((*arguments)[1].type.oid)) {
    return Calculate("%", (*arguments)[0], (*arguments)[1], location);
  }
  return CallWithNumeric(name, arguments);
}

}  // namespace varve::sql
