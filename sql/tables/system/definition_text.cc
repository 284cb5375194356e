#include "sql/tables/system/definition_text.h"

#include <algorithm>
#include <vector>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "sql/tables/system/keywords.h"

namespace varve::sql {
namespace {

bool IsPlainName(std::string_view name) {
  const auto starts = [](char c) { return (c >= 'a' && c <= 'z') || c == '_'; };
  return !name.empty() && starts(name[0]) && std::all_of(name.begin(), name.end(), [&](char c) {
    return starts(c) || (c >= '0' && c <= '9');
  }) && CategoryOfKeyword(name).value_or(kUnreserved) == kUnreserved;
}

std::string ColumnsOf(const FoundRelation& relation) {
  std::vector<std::string> names;
  for (const int16_t column : relation.index->columns) {
    names.push_back(QuoteName(relation.relation->columns[static_cast<size_t>(column) - 1].name));
  }
  return StrCat("(", StrJoin(names, ", "), ")");
}

}  // namespace

std::string QuoteName(std::string_view name) {
  return IsPlainName(name) ? std::string(name) : QuoteSqlName(name);
}

std::string QuoteText(std::string_view text) {
  if (text.find('\\') == std::string_view::npos) {
    return QuoteSqlString(text);
  }
  std::string doubled;
  for (const char c : text) {
    doubled.append(c == '\\' ? 2 : 1, c);
  }
  return StrCat("E", QuoteSqlString(doubled));
}

std::string NameOf(const SystemContext& context, const FoundRelation& relation) {
  const std::string name = QuoteName(relation.name());
  return IsVisible(context, relation) ? name
                                      : StrCat(QuoteName(relation.schema->name()), ".", name);
}

std::string IndexDefinition(const FoundRelation& relation, bool names_schema) {
  return StrCat("CREATE ", relation.index->is_unique ? "UNIQUE " : "", "INDEX ",
                QuoteName(relation.index->name), " ON ",
                names_schema ? StrCat(QuoteName(relation.schema->name()), ".") : std::string(),
                QuoteName(relation.relation->name), " USING btree ", ColumnsOf(relation),
                relation.index->nulls_are_distinct ? "" : " NULLS NOT DISTINCT",
                relation.index->condition.empty() ? "" : " WHERE ", relation.index->condition);
}

std::string ConstraintDefinition(const FoundRelation& relation) {
  return StrCat(relation.index->is_primary ? "PRIMARY KEY " : "UNIQUE ",
                relation.index->nulls_are_distinct ? "" : "NULLS NOT DISTINCT ",
                ColumnsOf(relation));
}

}  // namespace varve::sql
