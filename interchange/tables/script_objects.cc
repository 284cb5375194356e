#include "interchange/tables/script_objects.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <span>
#include <string>
#include <utility>

#include "base/strings.h"
#include "interchange/tables/sql_cursor.h"
#include "interchange/tables/sql_script.h"

namespace varve {
namespace {

using Tokens = std::span<const SqlToken>;

// The words that may stand between CREATE and the kind of object.
constexpr std::array<std::string_view, 10> kCreateModifiers = {
    "or",     "replace", "temp",    "temporary",    "unlogged",
    "unique", "foreign", "virtual", "materialized", "constraint"};

bool HasWord(Tokens tokens, std::string_view word) {
  return std::ranges::any_of(tokens, [&](const SqlToken& token) { return token.IsWord(word); });
}

// DuckLake's migrations add columns with DEFAULT NULL, which DuckDB writes as DEFAULT(NULL).
bool IsNullConstant(Tokens tokens) {
  return std::ranges::all_of(tokens, [](const SqlToken& token) {
    return token.IsWord("null") || token.IsSymbol('(') || token.IsSymbol(')');
  });
}

// The tokens before the next constraint of a column, which begins with the first of them.
Tokens FirstColumnClause(Tokens tokens) {
  size_t end = 1;
  for (int depth = 0; end < tokens.size(); ++end) {
    // In DEFAULT NULL and ON DELETE SET DEFAULT, the last word begins nothing.
    const bool is_operand = tokens[end - 1].IsWord("default") || tokens[end - 1].IsWord("set");
    if (depth == 0 && !is_operand && IsAnyOf(tokens[end], kConstraintWords)) break;
    depth += tokens[end].IsSymbol('(') ? 1 : tokens[end].IsSymbol(')') ? -1 : 0;
  }
  return tokens.first(end);
}

class ScriptObjectReader {
 public:
  ScriptObjectReader(std::string_view script, SqlDialect dialect)
      : script_(script), dialect_(dialect) {}

  std::vector<SourceObject> Read() && {
    SqlScript statements(script_, "the script");
    std::vector<SqlToken> tokens;
    absl::StatusOr<bool> more;
    while ((more = statements.NextStatement(&tokens)).value_or(false)) {
      ReadStatement(tokens);
    }
    if (!more.ok()) Leave("a definition", MessageOf(more.status()));
    if (has_grants_) Leave("grants", "create users and grants in Varve");
    return std::move(objects_);
  }

 private:
  void ReadStatement(Tokens tokens) {
    SqlCursor cursor(tokens);
    if (cursor.TakeWord("create")) {
      ReadCreate(tokens, &cursor);
    } else if (cursor.TakeWord("alter") && cursor.TakeWord("table")) {
      ReadAlterTable(&cursor);
    } else if (tokens[0].IsWord("comment")) {
      const auto is = std::ranges::find_if(tokens, [](const auto& t) { return t.IsWord("is"); });
      Add(StrCat("comment", TextOf({tokens.begin(), is}).substr(tokens[0].text.size())),
          std::string(TextOf(tokens)));
    } else {
      has_grants_ |= tokens[0].IsWord("grant");
    }
  }

  void ReadCreate(Tokens tokens, SqlCursor* cursor) {
    while (!cursor->done() && IsAnyOf(*cursor->Peek(), kCreateModifiers)) cursor->Take();
    if (cursor->done()) return;
    const Tokens modifiers = tokens.first(tokens.size() - cursor->rest().size());
    const std::string kind = AsciiStrToLower(cursor->Take().text);
    if (cursor->TakeWord("if") && cursor->TakeWord("not")) cursor->TakeWord("exists");
    const std::string name = cursor->TakeQualifiedName();
    const std::string label = StrCat(kind, " ", QuotedIfNeeded(name));
    if (kind == "schema" || IsMadeByExport(name)) return;
    for (const std::string_view modifier : {"materialized", "virtual"}) {
      if (HasWord(modifiers, modifier)) {
        return Leave(StrCat(modifier, " ", label), kNotSupportedByVarve);
      }
    }
    if (kind == "table") {
      if (!cursor->TakeSymbol('(')) return;
      do {
        ReadTableElement(name, cursor->TakeElement());
      } while (cursor->TakeSymbol(','));
    } else if (kind == "view" && !cursor->done()) {
      AddExpression(label, StrCat("CREATE VIEW ", QuoteSqlName(name), " "), cursor->rest());
    } else if (kind == "index") {
      Add(label, std::string(TextOf(tokens)));
    } else if (kind == "sequence") {
      Leave(label, "its current value is unknown");
    } else {
      Leave(label, kNotSupportedByVarve);
    }
  }

  // The forms that pg_dump writes.
  void ReadAlterTable(SqlCursor* cursor) {
    cursor->TakeWord("only");
    const std::string table = cursor->TakeQualifiedName();
    const Tokens change = cursor->rest();
    if (change.empty() || cursor->TakeWord("owner")) return;
    if (cursor->TakeWord("add")) return ReadTableElement(table, cursor->rest());
    if (cursor->TakeWord("alter") && cursor->TakeWord("column")) {
      const std::string column = cursor->TakeQualifiedName();
      if (cursor->TakeWord("set") && HasWord(cursor->rest(), "default")) {
        return ReadColumnClause(table, column, cursor->rest());
      }
      if (cursor->TakeWord("add") && !cursor->done()) {
        return ReadColumnClause(table, column, cursor->rest());
      }
    }
    Leave(StrCat(TextOf(change), " on ", QuotedIfNeeded(table)), kNotSupportedByVarve);
  }

  void ReadTableElement(const std::string& table, Tokens element) {
    if (element.empty()) return;
    if (!IsAnyOf(element[0], kTableConstraintWords)) {
      for (Tokens rest = element; !rest.empty();) {
        const Tokens clause = FirstColumnClause(rest);
        if (rest.size() < element.size()) ReadColumnClause(table, element[0].text, clause);
        rest = rest.subspan(clause.size());
      }
      return;
    }
    const size_t kind = element[0].IsWord("constraint") && element.size() > 2 ? 2 : 0;
    const std::string label = StrCat(TextOf(element.subspan(kind)), " on ", QuotedIfNeeded(table));
    if (element[kind].IsWord("unique")) {
      Add(label, StrCat("ALTER TABLE ", QuoteSqlName(table), " ADD ", TextOf(element)));
    } else if (!element[kind].IsWord("primary")) {
      Leave(label, kNotSupportedByVarve);
    }
  }

  void ReadColumnClause(const std::string& table, const std::string& column, Tokens clause) {
    assert(!clause.empty());
    const std::string place = StrCat(QuotedIfNeeded(table), ".", QuotedIfNeeded(column));
    const std::string alter = StrCat("ALTER TABLE ", QuoteSqlName(table));
    const SqlToken& first = clause[0];
    if (first.IsWord("default")) {
      if (IsNullConstant(clause.subspan(1))) return;
      AddExpression(StrCat("default of ", place),
                    StrCat(alter, " ALTER COLUMN ", QuoteSqlName(column), " SET DEFAULT "),
                    clause.subspan(1));
    } else if (first.IsWord("unique")) {
      Add(StrCat("UNIQUE on ", place), StrCat(alter, " ADD UNIQUE (", QuoteSqlName(column), ")"));
    } else if (first.IsWord("check") || first.IsWord("references") || first.IsWord("collate")) {
      Leave(StrCat(TextOf(clause), " on ", place), kNotSupportedByVarve);
    } else if (first.IsWord("as") || HasWord(clause, "identity") ||
               HasWord(clause, "autoincrement")) {
      Leave(StrCat("generation of ", place), "new rows get no generated value");
    }
  }

  // What Varve would accept with another meaning; empty if nothing is known to.
  std::string_view DifferenceIn(Tokens tokens) const {
    const bool divides = std::ranges::any_of(tokens, [](const auto& t) { return t.IsSymbol('/'); });
    if (dialect_ == SqlDialect::kDuckDb && divides) {
      return "it divides, and DuckDB divides integers otherwise than Varve";
    }
    if (dialect_ == SqlDialect::kSqlite && HasWord(tokens, "like")) {
      return "it uses LIKE, which ignores letter case in SQLite and not in Varve";
    }
    return "";
  }

  void AddExpression(std::string label, std::string_view before, Tokens expression) {
    if (const std::string_view difference = DifferenceIn(expression); !difference.empty()) {
      return Leave(std::move(label), difference);
    }
    Add(std::move(label), StrCat(before, TextOf(expression)));
  }
  void Add(std::string label, std::string statement) {
    objects_.push_back({.name = std::move(label), .statements = {std::move(statement)}});
  }
  void Leave(std::string label, std::string_view reason) {
    objects_.push_back({.name = std::move(label), .reason = std::string(reason)});
  }

  std::string_view TextOf(Tokens tokens) const {
    assert(!tokens.empty());
    return script_.substr(tokens.front().begin, tokens.back().end - tokens.front().begin);
  }

  const std::string_view script_;
  const SqlDialect dialect_;
  std::vector<SourceObject> objects_;
  bool has_grants_ = false;
};

}  // namespace

std::vector<SourceObject> ObjectsInScript(std::string_view script, SqlDialect dialect) {
  return ScriptObjectReader(script, dialect).Read();
}

}  // namespace varve
