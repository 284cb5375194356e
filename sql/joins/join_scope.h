// The names that an expression of a join can refer to.
//
// Thread-safety: value types. Ownership: names borrow from the statement's tree and its tables.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "sql/joins/join_plan.h"

namespace varve::sql {

// An item of FROM: some columns of one source, under the names that the query gives them.
struct NamedSource {
  struct Column {
    std::string_view name;
    size_t column = 0;
    bool is_merged = false;  // by USING: its name alone means the left side's column
  };
  std::string_view alias;
  size_t source = 0;
  std::vector<Column> columns;
};

struct JoinScope {
  std::span<const NamedSource> items;
  const JoinScope* outer = nullptr;

  // nullopt: unknown or ambiguous. An empty qualifier means any item.
  std::optional<JoinColumn> Find(std::string_view qualifier, std::string_view name) const {
    std::optional<JoinColumn> found;
    bool has_item = false;
    for (const NamedSource& item : items) {
      if (!qualifier.empty() && item.alias != qualifier) continue;
      has_item = !qualifier.empty();
      for (const NamedSource::Column& column : item.columns) {
        if (column.name != name || (column.is_merged && qualifier.empty())) continue;
        if (found.has_value()) return std::nullopt;
        found = {.source = item.source, .column = column.column};
      }
    }
    return found.has_value() || has_item || outer == nullptr ? found : outer->Find(qualifier, name);
  }
};

}  // namespace varve::sql
