// Names the long operands of a translation that uses them more than once, like `let` would.
//
// Short operands are simply repeated, which DuckDB optimizes better.
//
// Thread-safety: none.
#pragma once

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>

#include "base/strings.h"
#include "sql/general/expression.h"

namespace varve::sql {

class SharedOperands {
 public:
  // If one operand is long, each one's text is replaced by a name: a lambda cannot contain
  // subqueries or aggregates. Untyped constants stay. `is_volatile`: they must be evaluated once.
  void Share(std::initializer_list<Expression*> operands, bool is_volatile = false) {
    const auto is_long = [](const Expression* operand) { return IsLong(operand->sql); };
    if (!is_volatile && std::none_of(operands.begin(), operands.end(), is_long)) return;
    for (Expression* operand : operands) {
      if (!operand->is_unknown()) Name(&operand->sql);
    }
  }
  void Share(std::span<std::string> operands) {
    if (std::none_of(operands.begin(), operands.end(), IsLong)) return;
    for (std::string& operand : operands) Name(&operand);
  }

  // `body` with the names defined.
  std::string Around(std::string body) const {
    if (count_ == 0) return body;
    return StrCat("list_extract(list_transform([struct_pack(", fields_,
                  ")], lambda shared : ", body, "), 1)");
  }

 private:
  static bool IsLong(std::string_view sql) { return sql.size() > 2'048; }

  void Name(std::string* sql) {
    StrAppend(&fields_, count_ == 0 ? "f" : ", f", count_, " := ", *sql);
    *sql = StrCat("struct_extract(shared, 'f", count_++, "')");
  }

  std::string fields_;
  size_t count_ = 0;
};

}  // namespace varve::sql
