// The names that an expression of a join can refer to.
//
// Thread-safety: value types. Ownership: names borrow from the statement's tree and its tables.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "sql/joins/join_plan.h"

namespace varve::sql {

struct NamedValue {
  std::string_view name;
  JoinExpression value;
};

// What a FROM clause, or a part of it, offers.
struct JoinScope {
  struct Item {
    std::string_view alias;
    std::vector<NamedValue> columns;
  };

  std::vector<Item> items;
  std::vector<NamedValue> columns;  // that need no qualifier, in the order of *
  bool has_unknown_columns = false;
  const JoinScope* outer = nullptr;

  // An empty qualifier means any item. Null: there is no such item here.
  const std::vector<NamedValue>* ColumnsOf(std::string_view qualifier) const {
    if (qualifier.empty()) return &columns;
    const auto item = std::ranges::find(items, qualifier, &Item::alias);
    return item == items.end() ? nullptr : &item->columns;
  }

  // Null: unknown or ambiguous.
  const JoinExpression* Find(std::string_view qualifier, std::string_view name) const {
    const std::vector<NamedValue>* const candidates = ColumnsOf(qualifier);
    const JoinExpression* found = nullptr;
    for (size_t i = 0; candidates != nullptr && i < candidates->size(); ++i) {
      if ((*candidates)[i].name != name) continue;
      if (found != nullptr) return nullptr;
      found = &(*candidates)[i].value;
    }
    const bool is_own = found != nullptr || (candidates != nullptr && !qualifier.empty());
    return is_own || has_unknown_columns || outer == nullptr ? found : outer->Find(qualifier, name);
  }
};

}  // namespace varve::sql
