#include "sql/tables/system/definition_text.h"

#include <algorithm>
#include <vector>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "sql/tables/system/keywords.h"
#include "sql/values/array_text.h"

namespace varve::sql {
namespace {

bool IsPlainName(std::string_view name) {
  const auto starts = [](char c) { return (c >= 'a' && c <= 'z') || c == '_'; };
  return !name.empty() && starts(name[0]) && std::all_of(name.begin(), name.end(), [&](char c) {
    return starts(c) || (c >= '0' && c <= '9');
  }) && CategoryOfKeyword(name).value_or(kUnreserved) == kUnreserved;
}

std::string ColumnsOf(const FoundRelation& relation) {
  constexpr std::string_view kByOption[] = {"", " DESC NULLS LAST", " NULLS FIRST", " DESC"};
  const std::vector<int>& options = relation.index->options;
  std::vector<std::string> names;
  for (const int16_t column : relation.index->columns) {
    names.push_back(
        StrCat(QuoteName(relation.relation->columns[static_cast<size_t>(column) - 1].name),
               kByOption[options.empty() ? 0 : options[names.size()]]));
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

char IdentityKindOf(const SystemColumn& column) {
  if (column.default_expression == kAlwaysIdentity) return 'a';
  return column.default_expression == kDefaultIdentity ? 'd' : '\0';
}

bool HasDefault(const SystemColumn& column) {
  return !column.default_expression.empty() && IdentityKindOf(column) == '\0';
}

Oid OidOfDefault(const SystemRelation& table, size_t column) {
  return table.oid ^ static_cast<Oid>((column + 1) << 20);  // it only has to differ from others
}

std::vector<SequenceName> SequenceNamesIn(std::string_view expression) {
  std::vector<SequenceName> names;
  SqlLexer lexer(expression);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (!token.IsWord("nextval") || !lexer.Next().IsSymbol('(')) continue;
    token = lexer.Next();
    if (token.kind != SqlToken::Kind::kString) continue;
    const std::vector<std::string> parts = SplitSqlNames(token.text, '.').names;
    names.push_back(
        {.begin = token.begin,
         .end = token.end,
         .schema = parts.size() > 1 ? parts.front() : "",
         .name = token.text.ends_with('"') ? parts.back() : AsciiStrToLower(parts.back())});
  }
  return names;
}

std::vector<SequenceCall> SequenceCallsIn(std::string_view expression, const SystemSchema& schema) {
  std::vector<SequenceCall> calls;
  for (const SequenceName& named : SequenceNamesIn(expression)) {
    const SystemRelation* const sequence = schema.Find(named.name);
    if (sequence != nullptr && (named.schema.empty() || named.schema == schema.name()))
      calls.push_back({named, sequence});
  }
  return calls;
}

std::string ShownDefault(const SystemContext& context, const SystemSchema& schema,
                         const SystemColumn& column) {
  std::string shown = column.default_expression;
  const std::vector<SequenceCall> calls = SequenceCallsIn(shown, schema);
  for (size_t i = calls.size(); i-- > 0;) {
    const std::string name = NameOf(context, {.schema = &schema, .relation = calls[i].sequence});
    shown.replace(calls[i].begin, calls[i].end - calls[i].begin, QuoteSqlString(name));
  }
  return shown;
}

std::string AclItem(std::string_view grantee, std::string_view letters, std::string_view grantor) {
  const auto quoted = [](std::string_view name) {
    const bool is_plain =
        std::ranges::all_of(name, [](char c) { return IsLetter(c) || IsDigit(c) || c == '_'; });
    return is_plain ? std::string(name) : QuoteSqlName(name);
  };
  return StrCat(quoted(grantee), "=", letters, "/", quoted(grantor));
}

std::string DefaultAcl(char kind, std::string_view owner, std::string_view of_everybody) {
  struct Defaults {
    char kind;
    std::string_view of_owner;
    std::string_view of_public = {};
  };
  constexpr Defaults kDefaults[] = {
      {'c', ""},       {'r', "arwdDxt"}, {'s', "rwU"},   {'d', "CTc", "Tc"}, {'f', "X", "X"},
      {'l', "U", "U"}, {'L', "rw"},      {'n', "UC"},    {'p', "sA"},        {'t', "C"},
      {'F', "U"},      {'S', "U"},       {'T', "U", "U"}};
  const auto* const defaults = std::ranges::find(kDefaults, kind, &Defaults::kind);
  if (defaults == std::end(kDefaults)) return "";
  ArrayValue acl;
  const auto add = [&](std::string_view grantee, std::string_view privileges) {
    if (!privileges.empty()) acl.elements.emplace_back(AclItem(grantee, privileges, owner));
  };
  add("", defaults->of_public);
  add(owner, defaults->of_owner);
  add("", of_everybody);
  if (!acl.elements.empty()) {
    acl.dimensions.push_back({.size = static_cast<int32_t>(acl.elements.size())});
  }
  std::string text;
  AppendArray(acl, &text);
  return text;
}

std::string ConstraintDefinition(const FoundRelation& relation) {
  return StrCat(relation.index->is_primary ? "PRIMARY KEY " : "UNIQUE ",
                relation.index->nulls_are_distinct ? "" : "NULLS NOT DISTINCT ",
                ColumnsOf(relation));
}

}  // namespace varve::sql
