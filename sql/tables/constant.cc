#include "sql/tables/constant.h"

#include <cmath>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "base/strings.h"
#include "base/text.h"
#include "sql/syntax/type_resolution.h"
#include "sql/values/array_text.h"

namespace varve::sql {
namespace {

bool IsInteger(Oid type) {
  return type == kInt8Oid || type == kInt4Oid || type == kInt2Oid || type == kOidOid;
}

bool FitsInteger(int64_t value, Oid type) {
  switch (type) {
    case kInt2Oid:
      return value >= std::numeric_limits<int16_t>::min() &&
             value <= std::numeric_limits<int16_t>::max();
    case kInt4Oid:
      return value >= std::numeric_limits<int32_t>::min() &&
             value <= std::numeric_limits<int32_t>::max();
    case kOidOid: return value >= 0 && value <= std::numeric_limits<uint32_t>::max();
    default: return true;
  }
}

bool SetLiteral(const PgQuery__AConst& written, Constant* constant) {
  const std::optional<Literal> literal = ReadLiteral(written);
  if (!literal.has_value()) return false;
  const Datum& value = literal->value;
  *constant = {.type = literal->type};
  if (value.is_null()) return true;
  if (IsInteger(literal->type)) {
    constant->kind = Constant::Kind::kInteger;
    constant->integer = value.int64_value();
  } else {
    constant->kind = Constant::Kind::kText;
    constant->text = literal->type != kBoolOid ? value.bytes()
                     : value.bool_value()      ? "true"
                                               : "false";
  }
  return true;
}

bool ReadParameter(int32_t number, const ParameterValues& parameters, Constant* constant) {
  const size_t place = static_cast<size_t>(number) - 1;
  constant->type = place < parameters.types.size() ? parameters.types[place] : Oid{kNoType};
  if (constant->type == kNoType) {
    constant->type = kUnknownOid;
  }
  if (parameters.values == nullptr) {
    constant->kind = Constant::Kind::kToCome;
    return true;
  }
  if (place >= parameters.values->size()) return false;
  const Datum& value = (*parameters.values)[place];
  if (value.is_null()) {
    constant->kind = Constant::Kind::kNull;
    return true;
  }
  if (IsInteger(constant->type) ||
      (constant->type == kTidOid && value.physical() == PhysicalType::kInt64)) {
    constant->kind = Constant::Kind::kInteger;
    constant->integer = value.int64_value();
    return true;
  }
  constant->kind = Constant::Kind::kText;
  const PgTypeInfo* info = FindPgType(constant->type);
  if (value.physical() == PhysicalType::kBytes && constant->type != kByteaOid) {
    constant->text = value.bytes();
    return true;
  }
  if (info == nullptr || !info->value_type.has_value()) {
    return false;
  }
  constant->text = ToText(*info->value_type, value);
  return true;
}

// CAST of a constant, where it changes nothing but the type.
bool Cast(const PgQuery__TypeName& type_name, Constant* constant) {
  const absl::StatusOr<PgType> named = ResolveTypeName(type_name);
  if (!named.ok() || named->modifier >= 0 || type_name.n_array_bounds != 0) {
    return false;
  }
  const Oid type = named->oid;
  switch (constant->kind) {
    case Constant::Kind::kNull:
    case Constant::Kind::kToCome:
      // A parameter is given in the type it is cast to, unless it was declared otherwise.
      if (constant->type != kUnknownOid && constant->type != type) {
        return constant->kind == Constant::Kind::kNull;
      }
      constant->type = type;
      return true;
    case Constant::Kind::kInteger:
      if (!IsInteger(type) || !FitsInteger(constant->integer, type)) {
        return false;
      }
      constant->type = type;
      return true;
    case Constant::Kind::kText: break;
  }
  if (IsInteger(type) && constant->type == kUnknownOid) {
    const auto integer = ParseNumber<int64_t>(constant->text);
    if (!integer.has_value() || !FitsInteger(*integer, type)) {
      return false;
    }
    constant->kind = Constant::Kind::kInteger;
    constant->integer = *integer;
    constant->type = type;
    return true;
  }
  // Names are cut at 63 bytes.
  if (type == kNameOid && constant->text.size() > 63) {
    return false;
  }
  if (constant->type != kUnknownOid && constant->type != type &&
      !(IsText(constant->type) && IsText(type))) {
    return false;
  }
  constant->type = type;
  return true;
}

// Whether a time says its distance from UTC: without it the session's time zone decides.
bool SaysZone(std::string_view time) {
  const size_t clock = time.find(':');
  return clock != std::string_view::npos &&
         time.find_first_of("+-Zz", clock) != std::string_view::npos;
}

// "(block,offset)" as Table gives ctid.
std::optional<int64_t> ParseTid(std::string_view text) {
  const size_t comma = text.find(',');
  if (text.size() < 5 || text.front() != '(' || text.back() != ')' ||
      comma == std::string_view::npos) {
    return std::nullopt;
  }
  const auto block = ParseNumber<uint32_t>(text.substr(1, comma - 1));
  const auto offset = ParseNumber<uint16_t>(text.substr(comma + 1, text.size() - comma - 2));
  if (!block.has_value() || !offset.has_value()) {
    return std::nullopt;
  }
  return static_cast<int64_t>(*block) << 16 | *offset;
}

std::optional<double> NumberOf(const Constant& constant) {
  if (constant.kind == Constant::Kind::kInteger) {
    const auto number = static_cast<double>(constant.integer);
    constexpr int64_t kExact = int64_t{1} << 53;
    return constant.integer > -kExact && constant.integer < kExact ? std::optional(number)
                                                                   : std::nullopt;
  }
  return ParseNumber<double>(constant.text);
}

}  // namespace

std::optional<std::vector<Constant>> ElementsOfArray(std::string_view text, Oid element) {
  ArrayValue array;
  if (!text.starts_with('{') || !ParseArray(text, &array).ok() || array.dimensions.size() > 1) {
    return std::nullopt;
  }
  std::vector<Constant> elements;
  for (const std::optional<std::string>& value : array.elements) {
    Constant constant{.kind = Constant::Kind::kText, .type = element};
    constant.text = value.value_or("");
    if (!value.has_value()) {
      constant.kind = Constant::Kind::kNull;
    } else if (IsInteger(element)) {
      const auto integer = ParseNumber<int64_t>(constant.text);
      if (!integer.has_value()) {
        return std::nullopt;
      }
      constant.kind = Constant::Kind::kInteger;
      constant.integer = *integer;
    }
    elements.push_back(std::move(constant));
  }
  return elements;
}

bool ReadConstant(const PgQuery__Node& expression, const ParameterValues& parameters,
                  Constant* constant) {
  switch (expression.node_case) {
    case PG_QUERY__NODE__NODE_A_CONST: return SetLiteral(*expression.a_const, constant);
    case PG_QUERY__NODE__NODE_PARAM_REF:
      *constant = Constant();
      return ReadParameter(expression.param_ref->number, parameters, constant);
    case PG_QUERY__NODE__NODE_TYPE_CAST:
      return expression.type_cast->arg != nullptr && expression.type_cast->type_name != nullptr &&
             ReadConstant(*expression.type_cast->arg, parameters, constant) &&
             Cast(*expression.type_cast->type_name, constant);
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE: {
      const PgQuery__CollateClause& collate = *expression.collate_clause;
      const std::string_view name = collate.collname[collate.n_collname - 1]->string->sval;
      return (name == "C" || name == "default") && ReadConstant(*collate.arg, parameters, constant);
    }
    case PG_QUERY__NODE__NODE_A_EXPR: {
      const PgQuery__AExpr& sign = *expression.a_expr;
      if (sign.kind != PG_QUERY__A__EXPR__KIND__AEXPR_OP || sign.lexpr != nullptr ||
          sign.n_name != 1 || std::string_view(sign.name[0]->string->sval) != "-" ||
          !ReadConstant(*sign.rexpr, parameters, constant)) {
        return false;
      }
      if (constant->kind != Constant::Kind::kInteger || constant->integer == INT64_MIN) {
        return false;
      }
      constant->integer = -constant->integer;
      return true;
    }
    default: return false;
  }
}

Conversion ConvertConstant(const Constant& constant, const PgType& column, Row* row, size_t place) {
  if (constant.kind == Constant::Kind::kNull) {
    return Conversion::kNull;
  }
  const bool untyped = constant.type == kUnknownOid;
  if (constant.kind == Constant::Kind::kToCome) {
    const bool fits = untyped || constant.type == column.oid ||
                      (IsInteger(constant.type) && IsInteger(column.oid)) ||
                      (IsText(constant.type) && IsText(column.oid));
    return fits ? Conversion::kToCome : Conversion::kRefused;
  }
  if (IsInteger(column.oid)) {
    if (constant.kind == Constant::Kind::kInteger) {
      row->Set(place, Datum::Int64(constant.integer));
      return Conversion::kDone;
    }
    const auto integer = ParseNumber<int64_t>(constant.text);
    if (!untyped || !integer.has_value() || !FitsInteger(*integer, column.oid)) {
      return Conversion::kRefused;
    }
    row->Set(place, Datum::Int64(*integer));
    return Conversion::kDone;
  }
  if (column.oid == kTidOid) {
    const auto tid =
        constant.kind == Constant::Kind::kInteger
            ? (constant.type == kTidOid ? std::optional(constant.integer) : std::nullopt)
            : ParseTid(constant.text);
    if (!tid.has_value() || (!untyped && constant.type != kTidOid)) {
      return Conversion::kRefused;
    }
    row->Set(place, Datum::Int64(*tid));
    return Conversion::kDone;
  }
  if (IsText(column.oid)) {
    if (constant.kind != Constant::Kind::kText || (!untyped && !IsText(constant.type))) {
      return Conversion::kRefused;
    }
    // As a name, a quoted literal is cut.
    if (untyped && column.oid == kNameOid && constant.text.size() > 63) return Conversion::kRefused;
    row->SetBytes(place, constant.text);
    return Conversion::kDone;
  }
  if (column.oid == kFloat8Oid || column.oid == kFloat4Oid) {
    if (!untyped && !IsInteger(constant.type) && constant.type != kNumericOid &&
        constant.type != kFloat8Oid && constant.type != column.oid) {
      return Conversion::kRefused;
    }
    auto number = NumberOf(constant);
    // Zeros of both signs are equal, NaN is above everything: not so in the order of datums.
    if (!number.has_value() || *number == 0 || !std::isfinite(*number)) {
      return Conversion::kRefused;
    }
    if (column.oid == kFloat4Oid && (untyped || constant.type == kFloat4Oid)) {
      number = static_cast<float>(*number);
    }
    row->Set(place, Datum::Float64(*number));
    return Conversion::kDone;
  }
  if (constant.kind != Constant::Kind::kText || (!untyped && constant.type != column.oid)) {
    return Conversion::kRefused;
  }
  switch (column.oid) {
    case kBoolOid:
    case kByteaOid:
    case kDateOid:
    case kTimeOid:
    case kTimestampOid:
    case kUuidOid: break;
    case kTimestampTzOid:
      if (!SaysZone(constant.text)) {
        return Conversion::kRefused;
      }
      break;
    default: return Conversion::kRefused;
  }
  const PgTypeInfo* info = FindPgType(column.oid);
  if (info == nullptr || !info->value_type.has_value()) {
    return Conversion::kRefused;
  }
  std::string scratch;
  Datum value;
  // What is no value of the type is the general engine's to complain about.
  if (!ParseDatum(*info->value_type, constant.text, BlobText::kHex, &scratch, &value).ok()) {
    return Conversion::kRefused;
  }
  row->Set(place, value);
  return Conversion::kDone;
}

}  // namespace varve::sql
