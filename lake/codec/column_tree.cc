#include "lake/codec/column_tree.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

struct DuckDbSpelling {
  std::string_view lake;
  std::string_view duckdb;
};

// DuckDB knows all other types by DuckLake's name.
constexpr auto kDuckDbSpellings =
    std::to_array<DuckDbSpelling>({{"int8", "TINYINT"},
                                   {"int16", "SMALLINT"},
                                   {"int32", "INTEGER"},
                                   {"int64", "BIGINT"},
                                   {"int128", "HUGEINT"},
                                   {"uint8", "UTINYINT"},
                                   {"uint16", "USMALLINT"},
                                   {"uint32", "UINTEGER"},
                                   {"uint64", "UBIGINT"},
                                   {"uint128", "UHUGEINT"},
                                   {"float32", "FLOAT"},
                                   {"float64", "DOUBLE"},
                                   {"timestamp_us", "TIMESTAMP"},
                                   {"timestamptz", "TIMESTAMP WITH TIME ZONE"},
                                   {"timetz", "TIME WITH TIME ZONE"},
                                   {"null", "\"NULL\""}});

class DuckDbTypeParser {
 public:
  explicit DuckDbTypeParser(std::string_view text) : rest_(text) {}

  std::optional<ColumnTree> ParseWhole() {
    std::optional<ColumnTree> column = Parse(0);
    return rest_.empty() ? std::move(column) : std::nullopt;
  }

 private:
  // The limit bounds the recursion for a text from outside.
  static constexpr int kMostLevels = 200;

  bool Take(std::string_view token) {
    if (!StartsWithIgnoreCase(rest_, token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  std::string_view TakeUntil(std::string_view ends) {
    const std::string_view taken = rest_.substr(0, rest_.find_first_of(ends));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::string TakeFieldName() {
    if (!Take("\"")) return std::string(TakeUntil(" "));
    std::string name(TakeUntil("\""));
    while (Take("\"\"")) StrAppend(&name, "\"", TakeUntil("\""));
    Take("\"");
    return name;
  }

  // The opening parenthesis has been taken.
  bool ParseFields(int level, ColumnTree* column) {
    if (Take(")")) return true;
    do {
      std::string name;
      if (column->kind == ColumnTree::Kind::kStruct) {
        name = TakeFieldName();
        if (!Take(" ")) return false;
      }
      std::optional<ColumnTree> field = Parse(level + 1);
      if (!field.has_value()) return false;
      field->name = std::move(name);
      column->fields.push_back(*std::move(field));
    } while (Take(", "));
    return Take(")") && (column->kind == ColumnTree::Kind::kStruct || column->fields.size() == 2);
  }

  std::optional<ColumnTree> Parse(int level) {
    if (level > kMostLevels) return std::nullopt;
    ColumnTree column{.type = AsciiStrToLower(TakeUntil("()[,"))};
    if (Take("(")) {
      column.kind = ColumnTree::KindOf(column.type);
      if (column.kind == ColumnTree::Kind::kLeaf) {
        StrAppend(&column.type, "(", TakeUntil(")"), ")");
        if (!Take(")")) return std::nullopt;
      } else if (!ParseFields(level, &column)) {
        return std::nullopt;
      }
    }
    while (++level <= kMostLevels && Take("[]")) {
      ColumnTree list{.kind = ColumnTree::Kind::kList, .type = "list"};
      list.fields.push_back(std::move(column));
      column = std::move(list);
    }
    return column;
  }

  std::string_view rest_;
};

}  // namespace

ColumnTree::Kind ColumnTree::KindOf(std::string_view type) {
  if (type == "struct") return Kind::kStruct;
  if (type == "list") return Kind::kList;
  return type == "map" ? Kind::kMap : Kind::kLeaf;
}

bool ColumnTree::Contains(std::string_view wanted_type) const {
  return type == wanted_type || std::ranges::any_of(fields, [&](const ColumnTree& field) {
           return field.Contains(wanted_type);
         });
}

absl::StatusOr<std::string> DuckDbTypeOf(const ColumnTree& column) {
  std::vector<std::string> fields;
  for (const ColumnTree& field : column.fields) {
    VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(field));
    fields.push_back(column.kind == ColumnTree::Kind::kStruct
                         ? StrCat(QuoteSqlName(field.name), " ", type)
                         : type);
  }
  switch (column.kind) {
    case ColumnTree::Kind::kStruct: return StrCat("STRUCT(", StrJoin(fields, ", "), ")");
    case ColumnTree::Kind::kList:
      if (fields.size() == 1) return fields.front() + "[]";
      break;
    case ColumnTree::Kind::kMap:
      if (fields.size() == 2) return StrCat("MAP(", StrJoin(fields, ", "), ")");
      break;
    case ColumnTree::Kind::kLeaf: {
      const auto* const spelling =
          std::ranges::find(kDuckDbSpellings, column.type, &DuckDbSpelling::lake);
      if (spelling != kDuckDbSpellings.end()) return std::string(spelling->duckdb);
      constexpr std::string_view kSafe = "abcdefghijklmnopqrstuvwxyz0123456789_(), ";
      if (column.type.find_first_not_of(kSafe) == std::string::npos) {
        return absl::AsciiStrToUpper(column.type);
      }
    }
  }
  return absl::FailedPreconditionError(StrCat("column ", column.name, " has an unknown type"));
}

std::optional<ColumnTree> ParseDuckDbType(std::string_view text) {
  return DuckDbTypeParser(text).ParseWhole();
}

}  // namespace varve
