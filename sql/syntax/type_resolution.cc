#include "sql/syntax/type_resolution.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

absl::StatusOr<PgType> ResolveTypeName(const PgQuery__TypeName& name) {
  const PgTypeInfo* const info = FindPgType(LastName(name.n_names, name.names));
  const bool is_array = name.n_array_bounds > 0;
  if (info == nullptr || name.setof || name.pct_type || (is_array && info->array == kNoType)) {
    std::string full;
    for (const PgQuery__Node* part : ListOf(name.n_names, name.names)) {
      StrAppend(&full, full.empty() ? "" : ".", StringOf(part));
    }
    return MakeError(sqlstate::kUndefinedObject,
                     StrCat("type \"", full, is_array ? "[]" : "", "\" does not exist"));
  }
  std::vector<int32_t> numbers;
  for (const PgQuery__Node* node : ListOf(name.n_typmods, name.typmods)) {
    if (node->node_case != PG_QUERY__NODE__NODE_A_CONST ||
        node->a_const->val_case != PG_QUERY__A__CONST__VAL_IVAL) {
      return MakeError(sqlstate::kInvalidParameterValue,
                       "type modifiers must be simple constants or identifiers");
    }
    numbers.push_back(node->a_const->ival->ival);
  }
  VARVE_ASSIGN_OR_RETURN(const int32_t modifier, ModifierOf(info->oid, numbers));
  return PgType{.oid = is_array ? info->array : info->oid, .modifier = modifier};
}

std::optional<Literal> ReadLiteral(const PgQuery__AConst& constant) {
  if (constant.isnull) return Literal();
  switch (constant.val_case) {
    case PG_QUERY__A__CONST__VAL_IVAL: return Literal{kInt4Oid, Datum::Int64(constant.ival->ival)};
    case PG_QUERY__A__CONST__VAL_FVAL: {
      // The grammar calls every number a float whose digits are no int4.
      const std::string_view digits = constant.fval->fval;
      const std::optional<int64_t> integer = ParseNumber<int64_t>(digits);
      if (!integer.has_value()) return Literal{kNumericOid, Datum::Bytes(digits)};
      return Literal{std::in_range<int32_t>(*integer) ? kInt4Oid : kInt8Oid,
                     Datum::Int64(*integer)};
    }
    case PG_QUERY__A__CONST__VAL_BOOLVAL:
      return Literal{kBoolOid, Datum::Bool(constant.boolval->boolval != 0)};
    case PG_QUERY__A__CONST__VAL_SVAL:
      return Literal{kUnknownOid, Datum::Bytes(TextOf(constant.sval->sval))};
    default: return std::nullopt;
  }
}

absl::Status ConvertLiteral(std::string_view text, const PgType& type, CastContext context,
                            const FormatSettings& format, std::string* scratch, Datum* result) {
  const bool has_length =
      type.modifier >= 0 &&
      (type.oid == kVarcharOid || type.oid == kBpcharOid || FindPgType(type.oid)->is_array());
  if (!has_length || context != CastContext::kExplicit) {
    return ParseValueText(type, text, format, scratch, result);
  }
  return ConvertValue({kTextOid}, Datum::Bytes(text), type, context, format, scratch, result);
}

// PostgreSQL's manual, chapter 10.5: the first type stays, unless it is not the preferred one of
// its category and converts to the next implicitly, but not the other way round.
std::optional<Oid> CommonTypeOf(Oid first, Oid next) {
  if (first == kUnknownOid) return next;
  if (next == kUnknownOid || next == first) return first;
  assert(FindPgType(first) != nullptr && FindPgType(next) != nullptr);
  if (FindPgType(first)->category != FindPgType(next)->category) return std::nullopt;
  const bool yields = first != kFloat8Oid && first != kTextOid &&
                      HasCast(first, next, CastContext::kImplicit) &&
                      !HasCast(next, first, CastContext::kImplicit);
  return yields ? next : first;
}

}  // namespace varve::sql
