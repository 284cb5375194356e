#include "lake/statistics/nested_text.h"

#include <algorithm>

#include "base/strings.h"

namespace varve {
namespace {

void VisitNull(const ColumnTree& column, LeafVisitor visit) {
  if (column.kind == ColumnTree::Kind::kLeaf) visit(column.id, std::nullopt);
  if (column.kind != ColumnTree::Kind::kStruct) return;
  for (const ColumnTree& field : column.fields) VisitNull(field, visit);
}

// It recurses no deeper than the column is nested, whatever the text.
class NestedTextParser {
 public:
  NestedTextParser(std::string_view text, LeafVisitor visit) : rest_(text), visit_(visit) {}

  bool ParseWhole(const ColumnTree& column) { return Parse(column) && rest_.empty(); }

 private:
  bool Take(std::string_view token) {
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  // Whether the text goes on with the end of a value.
  static bool EndsValue(std::string_view text) {
    return text.empty() || kValueEnds.find(text.front()) != std::string_view::npos;
  }

  // DuckDB quotes a text that has one of kValueEnds in it, or could be taken for NULL.
  std::optional<std::string> TakeScalar() {
    std::string text;
    if (!Take("'")) {
      text = rest_.substr(0, rest_.find_first_of(kValueEnds));
      rest_.remove_prefix(text.size());
      return text;
    }
    while (!Take("'")) {
      Take("\\");
      if (rest_.empty()) return std::nullopt;
      text.push_back(rest_.front());
      rest_.remove_prefix(1);
    }
    return text;
  }

  template <typename ParseItem>
  bool ParseItems(std::string_view open, std::string_view close, const ParseItem& parse_item) {
    if (!Take(open)) return false;
    if (Take(close)) return true;
    while (parse_item()) {
      if (!Take(", ")) return Take(close);
    }
    return false;
  }

  bool ParseStruct(const ColumnTree& column) {
    size_t parsed = 0;
    const auto parse_field = [&] {
      const std::string name = TakeScalar().value_or("");
      const auto field = std::ranges::find_if(
          column.fields, [&](const ColumnTree& one) { return EqualsIgnoreCase(one.name, name); });
      ++parsed;
      return field != column.fields.end() && Take(": ") && Parse(*field);
    };
    return ParseItems("{", "}", parse_field) && parsed == column.fields.size();
  }

  bool Parse(const ColumnTree& column) {
    if (rest_.starts_with(kNull) && EndsValue(rest_.substr(kNull.size()))) {
      VisitNull(column, visit_);
      return Take(kNull);
    }
    const std::vector<ColumnTree>& fields = column.fields;
    switch (column.kind) {
      case ColumnTree::Kind::kStruct: return ParseStruct(column);
      case ColumnTree::Kind::kList:
        return fields.size() == 1 && ParseItems("[", "]", [&] { return Parse(fields[0]); });
      case ColumnTree::Kind::kMap:
        return fields.size() == 2 && ParseItems("{", "}", [&] {
                 return Parse(fields[0]) && Take("=") && Parse(fields[1]);
               });
      case ColumnTree::Kind::kLeaf: break;
    }
    const std::optional<std::string> text = TakeScalar();
    if (text.has_value()) visit_(column.id, *text);
    return text.has_value();
  }

  static constexpr std::string_view kValueEnds = ",]}=";
  static constexpr std::string_view kNull = "NULL";

  std::string_view rest_;
  LeafVisitor visit_;
};

}  // namespace

bool ForEachLeafValue(const ColumnTree& column, std::optional<std::string_view> text,
                      LeafVisitor visit) {
  if (!text.has_value()) {
    VisitNull(column, visit);
  } else if (column.kind == ColumnTree::Kind::kLeaf) {
    visit(column.id, text);
  } else {
    return NestedTextParser(*text, visit).ParseWhole(column);
  }
  return true;
}

}  // namespace varve
