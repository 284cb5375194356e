#include "lake/codec/nested_text.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/strings.h"
#include "lake/codec/variant_encoding.h"

namespace varve {
namespace {

using TreeVisitor =
    absl::FunctionRef<void(const ColumnTree& leaf, std::optional<std::string_view> text)>;

void VisitNull(const ColumnTree& column, TreeVisitor visit) {
  if (column.kind == ColumnTree::Kind::kLeaf) visit(column, std::nullopt);
  if (column.kind != ColumnTree::Kind::kStruct) return;
  for (const ColumnTree& field : column.fields) VisitNull(field, visit);
}

// It recurses no deeper than the column is nested, whatever the text.
class NestedTextParser {
 public:
  NestedTextParser(std::string_view text, TreeVisitor visit) : rest_(text), visit_(visit) {}

  bool ParseWhole(const ColumnTree& column) { return Parse(column) && rest_.empty(); }
  bool has_broken_json_list() const { return has_broken_json_list_; }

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
    const std::string_view quote = rest_.starts_with('"') ? "\"" : "'";
    if (!Take(quote)) {
      text = rest_.substr(0, rest_.find_first_of(kValueEnds));
      rest_.remove_prefix(text.size());
      return text;
    }
    while (!Take(quote)) {
      Take("\\");
      if (rest_.empty()) return std::nullopt;
      text.push_back(rest_.front());
      rest_.remove_prefix(1);
    }
    return text;
  }

  // Takes the text up to the comma or bracket that ends an element of a JSON array.
  std::string_view TakeJson() {
    size_t size = 0;
    int depth = 0;
    for (bool is_quoted = false; size < rest_.size(); ++size) {
      const char next = rest_[size];
      if (next == '"') is_quoted = !is_quoted;
      if (is_quoted) {
        if (next == '\\') ++size;
        continue;
      }
      if (depth == 0 && (next == ',' || next == ']')) break;
      if (next == '[' || next == '{') ++depth;
      if (next == ']' || next == '}') --depth;
    }
    const std::string_view json = rest_.substr(0, size);
    rest_.remove_prefix(json.size());
    return json;
  }

  // DuckDB itself writes the elements in single quotes, and a missing one as NULL. Neither is JSON.
  bool ParseJsonList(const ColumnTree& element) {
    if (!Take("[")) return false;
    if (Take("]")) return true;
    do {
      const std::string_view json = Trimmed(TakeJson());
      has_broken_json_list_ = json.find_first_of("[{\"") != 0 && json != "true" &&
                              json != "false" && json != "null" &&
                              !ParseNumber<double>(json).has_value();
      if (has_broken_json_list_) return false;
      visit_(element, json);
    } while (Take(","));
    return Take("]");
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
        if (fields.size() != 1) return false;
        return fields[0].type == "json" ? ParseJsonList(fields[0])
                                        : ParseItems("[", "]", [&] { return Parse(fields[0]); });
      case ColumnTree::Kind::kMap:
        return fields.size() == 2 && ParseItems("{", "}", [&] {
                 return Parse(fields[0]) && Take("=") && Parse(fields[1]);
               });
      case ColumnTree::Kind::kLeaf: break;
    }
    const std::optional<std::string> text = TakeScalar();
    if (text.has_value()) visit_(column, *text);
    return text.has_value();
  }

  static constexpr std::string_view kValueEnds = ",]}=";
  static constexpr std::string_view kNull = "NULL";

  std::string_view rest_;
  TreeVisitor visit_;
  bool has_broken_json_list_ = false;
};

}  // namespace

bool ForEachLeafValue(const ColumnTree& column, std::optional<std::string_view> text,
                      LeafVisitor visit) {
  const auto visit_by_id = [&](const ColumnTree& leaf, std::optional<std::string_view> value) {
    visit(leaf.id, value);
  };
  if (!text.has_value()) {
    VisitNull(column, visit_by_id);
  } else if (column.kind == ColumnTree::Kind::kLeaf) {
    visit(column.id, text);
  } else {
    return NestedTextParser(*text, visit_by_id).ParseWhole(column);
  }
  return true;
}

NestedFault FindFault(const ColumnTree& column, std::string_view text) {
  NestedFault fault = NestedFault::kNone;
  const auto examine = [&](const ColumnTree& leaf, std::optional<std::string_view> value) {
    if (!value.has_value() || (leaf.type != "blob" && leaf.type != "variant")) return;
    const std::optional<std::string> bytes = BytesOfBlobText(*value, BlobText::kEscaped);
    if (leaf.type == "blob") {
      if (!bytes.has_value()) fault = NestedFault::kBlob;
    } else if (!bytes.has_value() || !IsEncodedVariant(*bytes)) {
      fault = NestedFault::kVariant;
    }
  };
  NestedTextParser parser(text, examine);
  const bool is_parsed = parser.ParseWhole(column);
  if (parser.has_broken_json_list()) return NestedFault::kJsonList;
  return is_parsed || fault == NestedFault::kVariant ? fault : NestedFault::kUnknownSpelling;
}

}  // namespace varve
