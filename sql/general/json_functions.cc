#include "sql/general/json_functions.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/expression.h"
#include "sql/general/function_rules.h"
#include "sql/values/array_text.h"
#include "sql/values/json_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using Arguments = std::span<const Datum>;
using JsonValue = std::optional<std::string_view>;

// --- Writing ---

// `text` is what the type's output function gives.
void AppendScalarAsJson(Oid type, std::string text, bool is_key, std::string* out) {
  if (type == kBoolOid) text = text == "t" ? "true" : "false";
  const bool is_finite = !text.empty() && IsDigit(text.back());
  if (!is_key && (type == kBoolOid || type == kJsonOid || type == kJsonbOid ||
                  (IsNumberType(type) && is_finite))) {
    *out += text;
    return;
  }
  if (const size_t blank = text.find(' ');
      (type == kTimestampOid || type == kTimestampTzOid) && blank != std::string::npos) {
    text[blank] = 'T';
    // ISO 8601 as XML Schema has it: the offset has minutes.
    const size_t sign = text.find_first_of("+-", blank);
    if (sign != std::string::npos && text.find(':', sign) == std::string::npos) {
      text.insert(sign + 3, ":00");
    }
  }
  AppendJsonString(text, out);
}

// Takes the elements of one dimension from `next` on.
void AppendDimensionAsJson(Oid type, const ArrayValue& array, size_t dimension, size_t* next,
                           std::string* out) {
  out->push_back('[');
  for (int32_t i = 0; dimension < array.dimensions.size() && i < array.dimensions[dimension].size;
       ++i) {
    if (i > 0) out->push_back(',');
    if (dimension + 1 < array.dimensions.size()) {
      AppendDimensionAsJson(type, array, dimension + 1, next, out);
    } else if (const std::optional<std::string>& element = array.elements[(*next)++]) {
      AppendScalarAsJson(type, *element, /*is_key=*/false, out);
    } else {
      *out += "null";
    }
  }
  out->push_back(']');
}

absl::StatusOr<std::string> JsonOfValue(Oid type, const Datum& value, bool is_key,
                                        const FormatSettings& format) {
  if (value.is_null()) {
    return MakeError(sqlstate::kInvalidParameterValue, "the key of a JSON object must not be null");
  }
  std::string text;
  AppendValueText({type}, value, format, &text);
  std::string json;
  if (!IsArrayType(type)) {
    AppendScalarAsJson(type, std::move(text), is_key, &json);
    return json;
  }
  if (type == kInt2VectorOid || type == kOidVectorOid) {
    std::ranges::replace(text, ' ', ',');
    text = StrCat("{", text, "}");
  }
  ArrayValue array;
  VARVE_RETURN_IF_ERROR(ParseArray(text, &array));
  const PgType element_type = {FindPgType(type)->element};
  for (std::optional<std::string>& element : array.elements) {
    if (element_type.oid != kTimestampTzOid || !element.has_value()) continue;
    // The array may have been written in another zone than the session's.
    Datum time;
    VARVE_RETURN_IF_ERROR(ParseValueText(element_type, *element, format, &text, &time));
    AppendValueText(element_type, time, format, &element.emplace());
  }
  size_t next = 0;
  AppendDimensionAsJson(element_type.oid, array, 0, &next, &json);
  return json;
}

// --- Reading ---

// A step is a key of an object or a place in an array; each is only tried where it is given.
absl::StatusOr<JsonValue> MemberOf(std::string_view json, std::optional<std::string_view> key,
                                   std::optional<int64_t> place) {
  VARVE_ASSIGN_OR_RETURN(const JsonParts parts, SplitJson(json));
  JsonValue found;
  if (parts.type == "object") {
    for (const JsonParts::Member& member : parts.members) {
      if (member.key == key) found = member.value;  // of equal keys, the last counts
    }
  } else if (place.has_value()) {
    const int64_t index = *place < 0 ? *place + std::ssize(parts.members) : *place;
    if (index >= 0 && index < std::ssize(parts.members)) {
      found = parts.members[static_cast<size_t>(index)].value;
    }
  }
  return found;
}

absl::StatusOr<JsonValue> ByKey(Arguments arguments) {
  return MemberOf(arguments[0].bytes(), arguments[1].bytes(), std::nullopt);
}

absl::StatusOr<JsonValue> ByPlace(Arguments arguments) {
  return MemberOf(arguments[0].bytes(), std::nullopt, arguments[1].int64_value());
}

// A scalar counts as an array of itself.
absl::StatusOr<JsonValue> ByPlaceInJsonb(Arguments arguments) {
  const int64_t place = arguments[1].int64_value();
  const bool is_scalar = arguments[0].bytes().find_first_of("[{") != 0;
  return is_scalar && (place == 0 || place == -1) ? arguments[0].bytes() : ByPlace(arguments);
}

absl::StatusOr<JsonValue> BySteps(Arguments arguments) {
  JsonValue json = arguments[0].bytes();
  for (const Datum& step : arguments.subspan(1)) {
    if (step.is_null() || !json.has_value()) return std::nullopt;
    VARVE_ASSIGN_OR_RETURN(json, MemberOf(*json, step.bytes(), ParseNumber<int32_t>(step.bytes())));
  }
  return json;
}

absl::StatusOr<JsonValue> ByPath(Arguments arguments) {
  ArrayValue path;
  VARVE_RETURN_IF_ERROR(ParseArray(arguments[1].bytes(), &path));
  std::vector<Datum> steps = {arguments[0]};
  for (const std::optional<std::string>& step : path.elements) {
    steps.push_back(step.has_value() ? Datum::Bytes(*step) : Datum());
  }
  return BySteps(steps);
}

template <absl::StatusOr<JsonValue> (*kFind)(Arguments)>
absl::Status ExtractJson(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const JsonValue json, kFind(arguments));
  result->Append(json.has_value() ? Datum::Bytes(*json) : Datum());
  return absl::OkStatus();
}

template <absl::StatusOr<JsonValue> (*kFind)(Arguments)>
absl::Status ExtractText(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const JsonValue json, kFind(arguments));
  VARVE_ASSIGN_OR_RETURN(const JsonParts parts, SplitJson(json.value_or("null")));
  result->Append(
      parts.type == "null" ? Datum() : Datum::Bytes(parts.type == "string" ? parts.string : *json));
  return absl::OkStatus();
}

absl::Status JsonTypeOf(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const JsonParts parts, SplitJson(arguments[0].bytes()));
  result->AppendBytes(parts.type);
  return absl::OkStatus();
}

absl::Status JsonArrayLength(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const JsonParts parts, SplitJson(arguments[0].bytes()));
  if (parts.type != "array") {
    return MakeError(
        sqlstate::kInvalidParameterValue,
        StrCat("cannot get array length of a ", parts.type == "object" ? "non-array" : "scalar"));
  }
  result->AppendInt64(std::ssize(parts.members));
  return absl::OkStatus();
}

// Two objects become one. Otherwise the result is an array, in which other values are elements.
absl::Status ConcatenateJsonb(const RunContext& /*run*/, Arguments arguments,
                              ColumnVector* result) {
  const bool are_objects =
      arguments[0].bytes().starts_with('{') && arguments[1].bytes().starts_with('{');
  std::vector<std::string_view> members;
  for (const Datum& argument : arguments) {
    std::string_view json = argument.bytes();
    if (are_objects || json.starts_with('[')) json = json.substr(1, json.size() - 2);
    if (!json.empty()) members.push_back(json);
  }
  std::string canonical;
  VARVE_RETURN_IF_ERROR(ParseJsonb(
      StrCat(are_objects ? "{" : "[", StrJoin(members, ","), are_objects ? "}" : "]"), &canonical));
  result->AppendBytes(canonical);
  return absl::OkStatus();
}

constexpr std::string_view kOtherPaths = "DuckDB reads keys as paths, and writes values anew";
constexpr std::string_view kOnlyArrays = "other values than arrays are errors";

constexpr auto kJsonRules = std::to_array<FunctionRule>({
    {"->", "jt", kLikeFirst, "", kOtherPaths, ExtractJson<ByKey>},
    {"->", "Ji", kLikeFirst, "", kOtherPaths, ExtractJson<ByPlaceInJsonb>},
    {"->", "ji", kLikeFirst, "", kOtherPaths, ExtractJson<ByPlace>},
    {"#>", "jT", kLikeFirst, "", kOtherPaths, ExtractJson<ByPath>},
    {"->>", "jt", kTextOid, "", kOtherPaths, ExtractText<ByKey>},
    {"->>", "Ji", kTextOid, "", kOtherPaths, ExtractText<ByPlaceInJsonb>},
    {"->>", "ji", kTextOid, "", kOtherPaths, ExtractText<ByPlace>},
    {"#>>", "jT", kTextOid, "", kOtherPaths, ExtractText<ByPath>},
    {"json_extract_path", "jt*", kLikeFirst, "", kOtherPaths, ExtractJson<BySteps>},
    {"jsonb_extract_path", "Jt*", kLikeFirst, "", kOtherPaths, ExtractJson<BySteps>},
    {"json_extract_path_text", "jt*", kTextOid, "", kOtherPaths, ExtractText<BySteps>},
    {"jsonb_extract_path_text", "Jt*", kTextOid, "", kOtherPaths, ExtractText<BySteps>},
    {"json_typeof", "j", kTextOid, "", "other names of types", JsonTypeOf},
    {"jsonb_typeof", "J", kTextOid, "", "other names of types", JsonTypeOf},
    {"json_array_length", "j", kInt4Oid, "", kOnlyArrays, JsonArrayLength},
    {"jsonb_array_length", "J", kInt4Oid, "", kOnlyArrays, JsonArrayLength},
    {"jsonb_concat", "JJ", kJsonbOid, "", "there is no such function", ConcatenateJsonb},
});

}  // namespace

std::span<const FunctionRule> JsonRules() {
  return kJsonRules;
}

int64_t ToJsonFunction(Oid type, bool is_key) {
  assert(type != kRecordOid);
  return FunctionNumber(StrCat(is_key ? "JSON key of " : "JSON of ", type), [&] {
    return CalledFunction{
        .arguments = {{type}},
        .result = {kJsonOid},
        .is_strict = !is_key,
        .call = [type, is_key](const RunContext& run, Arguments arguments, ColumnVector* result) {
          VARVE_ASSIGN_OR_RETURN(const std::string json,
                                 JsonOfValue(type, arguments[0], is_key, run.format));
          result->AppendBytes(json);
          return absl::OkStatus();
        }};
  });
}

}  // namespace varve::sql
