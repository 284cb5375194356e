// A PostgreSQL expression on its way to DuckDB: the text that means the same there, and its type.
//
// Thread-safety: a value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/strings.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

// How DuckDB holds a value, where there are several ways.
enum class Form : uint8_t {
  kPlain,    // as DuckDbTypeOf says
  kDecimal,  // a numeric that is a DECIMAL of a known scale, or a whole number
  kList,     // an array that is a list of its elements in their plain form
  kOid,      // a regclass and the like that is a BIGINT
  kRecord,   // a row that is a STRUCT
};

struct Expression {
  std::string sql;
  PgType type{kUnknownOid};
  Form form = Form::kPlain;
  int32_t scale = 0;             // of kDecimal
  std::string row_order;         // of a row that is made here: a STRUCT of OrderOf each field
  bool has_loose_field = false;  // … and an equal row may have another text

  // Of type unknown are quoted constants, NULL, and parameters that nothing has given a type yet.
  // They take the type that is expected where they stand.
  std::optional<std::string> literal;
  int32_t parameter = 0;

  // Whether it has the same value for all rows.
  bool is_constant = true;
  bool returns_set = false;
  // A column in it that is neither grouped by nor in an aggregate function.
  const PgQuery__ColumnRef* ungrouped = nullptr;
  int32_t location = -1;
  // Set where it is a column and nothing else.
  Oid table = kNoType;
  int16_t attribute = 0;

  bool is_unknown() const { return type.oid == kUnknownOid; }
  bool is_null() const { return is_unknown() && !literal.has_value() && parameter == 0; }
};

// What is true of a part is true of the whole.
inline void Combine(const Expression& part, Expression* whole) {
  whole->is_constant = whole->is_constant && part.is_constant;
  whole->returns_set = whole->returns_set || part.returns_set;
  whole->ungrouped = whole->ungrouped != nullptr ? whole->ungrouped : part.ungrouped;
}

// Stands for the number of the RunContext in the text of a query, until a plan is made of it. No
// literal has it.
inline constexpr char kRunMark = '\x01';

// 'it''s'
inline std::string QuoteLiteral(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) {
    if (c == kRunMark) {
      quoted += "' || chr(1) || '";
    } else {
      quoted.append(c == '\'' ? 2 : 1, c);
    }
  }
  quoted += "'";
  return text.find(kRunMark) == std::string_view::npos ? quoted : StrCat("(", quoted, ")");
}

inline bool IsIntegerType(Oid type) {
  return type == kInt4Oid || type == kInt8Oid || type == kInt2Oid;
}
// Those whose values are texts and nothing more.
inline bool IsTextType(Oid type) {
  return type == kTextOid || type == kVarcharOid || type == kNameOid || type == kBpcharOid ||
         type == kCharOid;
}
inline bool IsNumberType(Oid type) {
  return IsIntegerType(type) || type == kFloat8Oid || type == kFloat4Oid || type == kNumericOid;
}
// Types that hold the oid of something and show its name.
bool IsRegType(Oid type);
// Types that hold an oid or a number for one.
inline bool IsOidType(Oid type) {
  return type == kOidOid || type == kXidOid || type == kCidOid || IsRegType(type);
}
inline bool IsArrayType(Oid type) {
  const PgTypeInfo* info = FindPgType(type);
  return info != nullptr && info->element != kNoType;
}

}  // namespace varve::sql
