#include "sql/names/view_names.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/settings/clause_check.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/varve/varve_tables.h"
#include "sql/transaction/lake_definitions.h"

namespace varve::sql {
namespace {

using TableNames = std::set<const PgQuery__RangeVar*>;

struct PathMeaning {
  std::vector<std::string> schemas;
  std::string chosen_lake;
};

// Removes the names in `select` that mean one of its WITH queries.
void EraseWithNames(const PgQuery__SelectStmt& select, TableNames* names) {
  const PgQuery__WithClause& with = *select.with_clause;
  const auto queries = ListOf(with.n_ctes, with.ctes);
  for (size_t i = 0; i < queries.size(); ++i) {
    const std::string_view defined = TextOf(queries[i]->common_table_expr->ctename);
    // Without RECURSIVE, a query and those before it do not see its name.
    const auto unaware = queries.first(with.recursive != 0 ? 0 : i + 1);
    WalkMessages(select.base, [&](const ProtobufCMessage& message) {
      if (message.descriptor == &pg_query__range_var__descriptor) {
        const auto* const name = reinterpret_cast<const PgQuery__RangeVar*>(&message);
        if (TextOf(name->relname) == defined) names->erase(name);
      }
      return std::ranges::none_of(unaware, [&](const PgQuery__Node* query) {
        return &query->common_table_expr->base == &message;
      });
    });
  }
}

TableNames UnqualifiedTablesIn(const PgQuery__Node& query) {
  TableNames names;
  for (const PgQuery__RangeVar* name : TableNamesIn(query)) {
    if (TextOf(name->schemaname).empty()) names.insert(name);
  }
  WalkMessages(query.base, [&](const ProtobufCMessage& message) {
    if (message.descriptor != &pg_query__select_stmt__descriptor) return true;
    const auto& select = reinterpret_cast<const PgQuery__SelectStmt&>(message);
    if (select.with_clause != nullptr) EraseWithNames(select, &names);
    return true;
  });
  return names;
}

// Whether the query names `current` or `varve`, whose lake the search path chooses.
bool ReadsChosenLake(std::string_view query) {
  SqlLexer lexer(query);
  bool follows_schema = false;
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (token.kind == SqlToken::Kind::kComment) continue;
    if (follows_schema && token.IsSymbol('.')) return true;
    follows_schema = token.IsName() && (EqualsIgnoreCase(token.text, kCurrentSchema) ||
                                        EqualsIgnoreCase(token.text, kVarveSchema));
  }
  return false;
}

absl::StatusOr<bool> SchemaHas(std::string_view schema, std::string_view name,
                               const PathMeaning& path, SessionTransaction* transaction) {
  if (schema == kVarveSchema) return VarveSchema()->Find(name) != nullptr;
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake,
                         transaction->InLake(schema == kCurrentSchema ? path.chosen_lake : schema));
  if (lake == nullptr) return false;
  if (lake->rows.FindRelation(name) != nullptr) return true;
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  return definitions->HasName(name);
}

absl::StatusOr<std::string> QualifiedQuery(std::string query, const PathMeaning& path,
                                           SessionTransaction* transaction) {
  VARVE_ASSIGN_OR_RETURN(const auto tree, SyntaxTree::Parse(query));
  std::map<int32_t, std::string, std::greater<>> prefixes;  // last first, so that places stay
  for (const PgQuery__RangeVar* name : UnqualifiedTablesIn(*tree->statements()[0]->stmt)) {
    for (const std::string& schema : path.schemas) {
      VARVE_ASSIGN_OR_RETURN(const bool has, SchemaHas(schema, name->relname, path, transaction));
      if (has) prefixes.try_emplace(name->location, StrCat(QuoteName(schema), "."));
    }
  }
  for (const auto& [place, prefix] : prefixes) query.insert(static_cast<size_t>(place), prefix);
  return query;
}

}  // namespace

absl::Status QualifyViews(const LakeTransactionRef& lake, SessionTransaction* transaction,
                          std::string_view session_path, const SchemasOfPath& schemas_of,
                          LakeDescription* description, const LakeOfPath& lake_of) {
  if (std::ranges::count(description->views, SystemRelationKind::kView, &SystemRelation::kind) ==
      0) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const auto definitions, LakeDefinitions::Read(lake));
  const std::vector<std::string> session = schemas_of(session_path);
  for (SystemRelation& shown : description->views) {
    const ViewDefinition* const view = definitions->FindView(shown.name);
    if (view == nullptr) continue;
    const PathMeaning path = {.schemas = schemas_of(view->search_path),
                              .chosen_lake = lake_of(view->search_path)};
    if (path.schemas == session) continue;
    VARVE_ASSIGN_OR_RETURN(shown.definition, QualifiedQuery(shown.definition, path, transaction));
    if (ReadsChosenLake(shown.definition))
      shown.option = StrCat(kViewPathOption, "=", view->search_path);
    // Descriptions are cached by this text.
    StrAppend(&description->definitions, shown.definition, shown.option);
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
