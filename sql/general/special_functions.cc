// Functions whose text depends on more than the types of their arguments, or that take any type.

#include <algorithm>

#include "base/status.h"
#include "sql/general/json_functions.h"
#include "sql/general/operands.h"
#include "sql/general/translator.h"
#include "sql/syntax/nodes.h"
#include "sql/values/json_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

// A value as JSON, which is NULL if the value is.
absl::StatusOr<std::string> Translator::AsJson(Expression value, bool is_key) {
  if (value.is_unknown()) {
    VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), {kTextOid}));
  }
  const Oid type = value.type.oid;
  if (is_key &&
      (IsArrayType(type) || type == kJsonOid || type == kJsonbOid || type == kRecordOid)) {
    return ErrorAt(value.location, sqlstate::kInvalidParameterValue,
                   "key value must be scalar, not array, composite, or json");
  }
  if (type == kRecordOid || FindPgType(type)->element == kRecordOid) {
    return ErrorAt(value.location, sqlstate::kFeatureNotSupported,
                   "a row cannot be converted to JSON here", "Use json_build_object.");
  }
  const bool has_zone = type == kTimestampTzOid || IsArrayType(type);  // which is the session's
  const bool each_time = has_zone && value.is_constant;
  const std::string text = Plain(std::move(value)).sql;
  return CallOf(ToJsonFunction(type, is_key), kJsonOid, std::span(&text, 1), each_time);
}

// Gives a text of JSON its type; a jsonb is written anew.
absl::StatusOr<std::optional<Expression>> Translator::FinishJson(Expression json, bool is_binary) {
  json.type = {kJsonOid};
  return CoerceTo(std::move(json), {is_binary ? kJsonbOid : kJsonOid}, CastContext::kExplicit);
}

// A relation's row, where a name means that: {"a":1,"b":"x"}.
absl::StatusOr<std::optional<Expression>> Translator::RowAsJson(const PgQuery__Node& node,
                                                                bool is_binary, Scope* scope) {
  if (node.node_case != PG_QUERY__NODE__NODE_COLUMN_REF || node.column_ref->n_fields != 1 ||
      scope->from == nullptr) {
    return std::nullopt;
  }
  const std::string_view name = StringOf(node.column_ref->fields[0]);
  const auto& relations = scope->from->relations;
  const auto relation = std::ranges::find(relations, name, &ScopeRelation::name);
  if (relation == relations.end() ||
      std::ranges::count(scope->from->columns, name, &ScopeColumn::name) > 0) {
    return std::nullopt;
  }
  Expression row = {.sql = "('{'", .is_constant = false};
  for (size_t i = 0; i < relation->columns.size(); ++i) {
    const ScopeColumn& column = relation->columns[i];
    VARVE_ASSIGN_OR_RETURN(const std::string value,
                           AsJson(ReferenceTo(column, *scope, scope, nullptr), false));
    // The row of a table has the table's names, whatever aliases its columns have.
    std::string key = i == 0 ? "" : ",";
    AppendJsonString(
        relation->source < 0
            ? column.name
            : result_.sources[static_cast<size_t>(relation->source)].table->columns()[i].name,
        &key);
    StrAppend(&row.sql, " || ", QuoteLiteral(key + ":"), " || coalesce(", value, ", 'null')");
  }
  row.sql += " || '}')";
  row = {.sql = UnlessPadded(*relation, std::move(row)).sql, .is_constant = false};
  return FinishJson(std::move(row), is_binary);
}

// to_json, json_build_object and json_build_array, whose texts have blanks of their own.
absl::StatusOr<std::optional<Expression>> Translator::CallJson(std::string_view name,
                                                               std::vector<Expression>* arguments) {
  const bool is_object = name.ends_with("_build_object");
  const bool is_array = name.ends_with("_build_array");
  if (!is_object && !is_array && arguments->size() != 1) {
    return std::nullopt;
  }
  if (is_object && arguments->size() % 2 != 0) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     "argument list must have even number of elements");
  }
  Expression result;
  std::string texts;
  for (size_t i = 0; i < arguments->size(); ++i) {
    Combine((*arguments)[i], &result);
    const bool is_key = is_object && i % 2 == 0;
    VARVE_ASSIGN_OR_RETURN(const std::string text, AsJson(std::move((*arguments)[i]), is_key));
    const std::string_view before = i == 0                 ? ""
                                    : !is_object || is_key ? " || ', ' || "
                                                           : " || ' : ' || ";
    StrAppend(&texts, before,
              is_object || is_array ? StrCat("coalesce(", text, ", 'null')") : text);
  }
  texts = texts.empty() ? "''" : texts;
  result.sql = is_object  ? StrCat("('{' || ", texts, " || '}')")
               : is_array ? StrCat("('[' || ", texts, " || ']')")
                          : texts;
  return FinishJson(std::move(result), name.find("jsonb") != std::string_view::npos);
}

// array_position and array_remove, which compare elements as = does.
absl::StatusOr<std::optional<Expression>> Translator::SearchArray(std::string_view name,
                                                                  Expression array,
                                                                  Expression wanted) {
  if (array.is_unknown()) {
    VARVE_ASSIGN_OR_RETURN(
        const PgType type,
        ArrayTypeOf(wanted.is_unknown() ? Oid{kTextOid} : wanted.type.oid, array.location));
    VARVE_ASSIGN_OR_RETURN(array, CoerceTo(std::move(array), type));
  }
  if (!IsArrayType(array.type.oid)) return std::nullopt;
  const Expression element = {.sql = "x", .type = {FindPgType(array.type.oid)->element}};
  VARVE_ASSIGN_OR_RETURN(wanted, CoerceTo(std::move(wanted), element.type));
  const std::string key = OrderOf(Plain(wanted));
  Expression result = ResultOf(array, wanted, array.type.oid, array.location);
  if (name == "array_position") {
    result.type = {kInt4Oid};
    result.sql = StrCat("CAST(list_position(", OrderOf(array), ", ", key, ") AS INTEGER)");
  } else {
    result.form = Form::kList;
    result.sql = StrCat("list_filter(", AsList(array).sql, ", lambda x : ", OrderOf(element),
                        " IS DISTINCT FROM ", key, ")");
  }
  return result;
}

absl::StatusOr<std::optional<Expression>> Translator::CallSpecially(
    std::string_view name, std::vector<Expression>* arguments, int32_t location) {
  const size_t count = arguments->size();
  if ((name == "array_position" || name == "array_remove") && count == 2) {
    return SearchArray(name, (*arguments)[0], (*arguments)[1]);
  }
  // DuckDB's function of this name takes keys and values in turn.
  if (name == "json_object" && count > 0 &&
      (IsArrayType((*arguments)[0].type.oid) ||
       (*arguments)[0].literal.value_or("").starts_with('{'))) {
    return ErrorAt(location, sqlstate::kFeatureNotSupported,
                   "json_object of arrays is not supported", "Use json_build_object.");
  }
  if (name == "to_json" || name == "to_jsonb" || name == "array_to_json" ||
      name == "json_build_object" || name == "jsonb_build_object" || name == "json_build_array" ||
      name == "jsonb_build_array") {
    return CallJson(name, arguments);
  }
  if (name == "make_timestamptz" && (count == 6 || count == 7)) {
    VARVE_ASSIGN_OR_RETURN(
        Expression time,
        CallFunction("make_timestamp", {arguments->begin(), arguments->begin() + 6}, location));
    if (count == 7) {  // the zone is written as in a time's text
      VARVE_ASSIGN_OR_RETURN(time, Concatenate(std::move(time), TextConstant(" "), location));
      VARVE_ASSIGN_OR_RETURN(time, Concatenate(std::move(time), arguments->back(), location));
    }
    return CoerceTo(std::move(time), {kTimestampTzOid}, CastContext::kExplicit);
  }
  if (name == "generate_series" && count == 3 && !types_.format.time_zone.is_utc()) {
    VARVE_ASSIGN_OR_RETURN(std::optional<Expression> series, CallByRule(name, arguments, location));
    if (!series.has_value() || series->type.oid != kTimestampTzOid) return series;
    return CallByRule("generate_series in a zone", arguments, location);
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
  if (name == "mod" && count == 2) return Operate("%", (*arguments)[0], (*arguments)[1], location);
  return std::nullopt;
}

}  // namespace varve::sql
