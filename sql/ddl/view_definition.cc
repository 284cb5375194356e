#include "sql/ddl/view_definition.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/query/parameter_types.h"
#include "sql/query/query_planner.h"
#include "sql/settings/clause_check.h"
#include "sql/syntax/deparse.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/definition_text.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

constexpr std::string_view kInvalidTableDefinition = "42P16";

// The query as written. CREATE RECURSIVE VIEW gets the WITH clause that it stands for.
std::string QueryText(const PgQuery__ViewStmt& create, std::string_view statement) {
  const std::string_view query = QueryAfterAs(statement);
  const PgQuery__WithClause* const with = create.query->select_stmt->with_clause;
  if (with == nullptr || with->location >= 0) return std::string(query);  // not the grammar's own
  std::string columns;
  for (const PgQuery__Node* alias : ListOf(create.n_aliases, create.aliases)) {
    StrAppend(&columns, columns.empty() ? "" : ", ", QuoteSqlName(alias->string->sval));
  }
  const std::string name = QuoteSqlName(create.view->relname);
  return StrCat("WITH RECURSIVE ", name, "(", columns, ") AS (", query, "\n) SELECT * FROM ", name);
}

// The query under which names of its own the columns have that the view gives them.
std::string WithColumnNames(const std::string& query, std::span<PgQuery__Node* const> names,
                            std::span<const ResultColumn> columns) {
  if (names.empty()) return query;
  std::string list;
  for (const ResultColumn& column : columns) {
    StrAppend(&list, list.empty() ? "" : ", ", QuoteName(column.name));
  }
  return StrCat("SELECT * FROM (", query, "\n) AS query(", list, ")");
}

absl::StatusOr<std::vector<ResultColumn>> ColumnsOfView(const PgQuery__ViewStmt& create,
                                                        const StatementContext& context) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                         PlanQuery(*create.query->select_stmt, context, {}));
  if (create.n_aliases > query->columns().size()) {
    return MakeError(sqlstate::kSyntaxError,
                     "CREATE VIEW specifies more column names than columns");
  }
  std::vector<ResultColumn> columns;
  for (size_t i = 0; i < query->columns().size(); ++i) {
    ResultColumn column = {.name = i < create.n_aliases ? std::string(StringOf(create.aliases[i]))
                                                        : query->columns()[i].name,
                           .type = query->columns()[i].type};
    for (const ResultColumn& other : columns) {
      if (other.name == column.name) {
        return MakeError(sqlstate::kDuplicateColumn,
                         StrCat("column \"", column.name, "\" specified more than once"));
      }
    }
    columns.push_back(std::move(column));
  }
  return columns;
}

// nullopt: the statement has no such option.
absl::StatusOr<std::optional<std::string>> PathOptionOf(const PgQuery__ViewStmt& create) {
  std::optional<std::string> path;
  for (const PgQuery__Node* option : ListOf(create.n_options, create.options)) {
    if (TextOf(option->def_elem->defname) != kViewPathOption) continue;
    const PgQuery__Node* const value = option->def_elem->arg;
    if (value != nullptr && value->node_case == PG_QUERY__NODE__NODE_STRING) {
      path = StringOf(value);
    } else if (value != nullptr && value->node_case == PG_QUERY__NODE__NODE_TYPE_NAME &&
               value->type_name->n_names == 1) {  // pg_dump does not quote a plain name
      path = QuoteName(StringOf(value->type_name->names[0]));
    } else {
      return MakeError(sqlstate::kInvalidParameterValue,
                       StrCat("option \"", kViewPathOption, "\" takes a string"));
    }
  }
  return path;
}

// A view that takes the place of another one may have more columns, else it must be alike.
absl::Status CheckReplaces(const ViewDefinition& old, std::span<const ResultColumn> columns) {
  if (columns.size() < old.columns.size()) {
    return MakeError(kInvalidTableDefinition, "cannot drop columns from view");
  }
  for (size_t i = 0; i < old.columns.size(); ++i) {
    const ResultColumn& before = old.columns[i];
    if (before.name != columns[i].name) {
      return MakeError(kInvalidTableDefinition,
                       StrCat("cannot change name of view column \"", before.name, "\" to \"",
                              columns[i].name, "\""),
                       "Drop the view first.");
    }
    if (before.type != columns[i].type) {
      return MakeError(kInvalidTableDefinition,
                       StrCat("cannot change data type of view column \"", before.name, "\" from ",
                              FormatType(before.type), " to ", FormatType(columns[i].type)));
    }
  }
  return absl::OkStatus();
}

absl::Status AlreadyExists(std::string_view name) {
  return MakeError(sqlstate::kDuplicateTable, StrCat("relation \"", name, "\" already exists"));
}

struct FoundView {
  LakeTransactionRef lake;
  const ViewDefinition* view = nullptr;  // nullptr: there is none of the name
  std::shared_ptr<const LakeDefinitions> definitions;
};

absl::StatusOr<FoundView> FindView(const PgQuery__RangeVar& name,
                                   const DefinitionContext& context) {
  FoundView found;
  VARVE_ASSIGN_OR_RETURN(found.lake, context.names.FindLake(name));
  VARVE_ASSIGN_OR_RETURN(found.definitions, LakeDefinitions::Read(found.lake));
  found.view = found.definitions->FindView(name.relname);
  return found;
}

// Views that read a relation, and those that read them. `dropped` gets their names.
absl::Status ForgetViewsOf(const LakeTransactionRef& lake, std::string_view kind,
                           std::string_view name, bool cascade, std::vector<std::string>* dropped) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeDefinitions> definitions,
                         LakeDefinitions::Read(lake));
  for (const ViewDefinition& view : definitions->views()) {
    const bool is_gone = view.name == name ||
                         std::find(dropped->begin(), dropped->end(), view.name) != dropped->end();
    if (is_gone) continue;
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const SyntaxTree> tree,
                           SyntaxTree::Parse(view.query));
    const std::vector<const PgQuery__RangeVar*> read = TableNamesIn(*tree->statements()[0]->stmt);
    const bool depends = std::any_of(read.begin(), read.end(), [&](const PgQuery__RangeVar* table) {
      return TextOf(table->relname) == name &&
             (TextOf(table->schemaname).empty() || TextOf(table->schemaname) == lake->lake->schema);
    });
    if (!depends) continue;
    if (!cascade) {
      return SqlError{
          .state = std::string(sqlstate::kDependentObjectsStillExist),
          .message = StrCat("cannot drop ", kind, " ", name, " because other objects depend on it"),
          .detail = StrCat("view ", view.name, " depends on ", kind, " ", name),
          .hint = "Use DROP ... CASCADE to drop the dependent objects too."}
          .ToStatus();
    }
    VARVE_RETURN_IF_ERROR(ForgetView(lake, view.name));
    dropped->push_back(view.name);
    VARVE_RETURN_IF_ERROR(ForgetViewsOf(lake, "view", view.name, cascade, dropped));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CreateView(const PgQuery__ViewStmt& create, const DefinitionContext& context) {
  const PgQuery__RangeVar& name = *create.view;
  if (TextOf(name.relpersistence) == "t" || IsTemporarySchema(TextOf(name.schemaname))) {
    return MakeError(sqlstate::kFeatureNotSupported, "temporary views are not supported",
                     "CREATE TEMPORARY TABLE … AS keeps the rows of a query for a session.");
  }
  if (create.with_check_option > PG_QUERY__VIEW_CHECK_OPTION__NO_CHECK_OPTION) {
    return MakeError(sqlstate::kFeatureNotSupported, "WITH CHECK OPTION is not supported",
                     "Rows cannot be changed through a view.");
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> path, PathOptionOf(create));
  const SessionNames on_path = context.names.InViewWith(path.value_or(""));
  StatementContext statement = context.statement;
  if (path.has_value()) statement.names = &on_path;
  VARVE_ASSIGN_OR_RETURN(std::vector<ResultColumn> columns, ColumnsOfView(create, statement));
  VARVE_ASSIGN_OR_RETURN(const FoundView found, FindView(name, context));
  if (found.lake->rows.FindRelation(name.relname) != nullptr ||
      found.definitions->FindSequence(name.relname) != nullptr) {
    return create.replace ? MakeError(sqlstate::kWrongObjectType,
                                      StrCat("\"", name.relname, "\" is not a view"))
                          : AlreadyExists(name.relname);
  }
  if (found.view != nullptr) {
    if (!create.replace) return AlreadyExists(name.relname);
    VARVE_RETURN_IF_ERROR(CheckReplaces(*found.view, columns));
  }
  const std::string query = QueryText(create, context.text);
  if (CountParameters(*create.query, query) > 0) {
    return MakeError(sqlstate::kUndefinedParameter, "there is no parameter $1");
  }
  return KeepView(found.lake, {.id = found.view == nullptr ? 0 : found.view->id,
                               .name = name.relname,
                               .columns = columns,
                               .query = WithColumnNames(
                                   query, ListOf(create.n_aliases, create.aliases), columns),
                               .search_path = path.value_or(context.names.search_path())});
}

absl::Status DropViewsOf(const LakeTransactionRef& lake, std::string_view kind,
                         std::string_view name, bool cascade, const DefinitionContext& context) {
  std::vector<std::string> dropped;
  VARVE_RETURN_IF_ERROR(ForgetViewsOf(lake, kind, name, cascade, &dropped));
  if (!dropped.empty()) {
    context.Tell("00000", dropped.size() == 1
                              ? StrCat("drop cascades to view ", dropped[0])
                              : StrCat("drop cascades to ", dropped.size(), " other objects"));
  }
  return absl::OkStatus();
}

absl::Status DropView(const PgQuery__RangeVar& name, bool missing_ok, bool cascade,
                      const DefinitionContext& context) {
  VARVE_ASSIGN_OR_RETURN(const FoundView found, FindView(name, context));
  if (found.view != nullptr) {
    VARVE_RETURN_IF_ERROR(DropViewsOf(found.lake, "view", name.relname, cascade, context));
    return ForgetView(found.lake, name.relname);
  }
  if (found.lake->rows.FindRelation(name.relname) != nullptr) {
    return MakeError(sqlstate::kWrongObjectType, StrCat("\"", name.relname, "\" is not a view"),
                     "Use DROP TABLE to remove a table.");
  }
  const std::string message = StrCat("view \"", name.relname, "\" does not exist");
  if (!missing_ok) return MakeError(sqlstate::kUndefinedTable, message);
  context.Tell("00000", StrCat(message, ", skipping"));
  return absl::OkStatus();
}

absl::Status RenameView(const PgQuery__RenameStmt& rename, const DefinitionContext& context) {
  const PgQuery__RangeVar& name = *rename.relation;
  VARVE_ASSIGN_OR_RETURN(const FoundView found, FindView(name, context));
  if (found.view == nullptr) {
    return rename.missing_ok ? absl::OkStatus()
                             : MakeError(sqlstate::kUndefinedTable,
                                         StrCat("relation \"", name.relname, "\" does not exist"));
  }
  if (found.lake->rows.FindRelation(rename.newname) != nullptr ||
      found.definitions->HasName(rename.newname)) {
    return AlreadyExists(rename.newname);
  }
  VARVE_RETURN_IF_ERROR(RenameOwner(found.lake, name.relname, rename.newname));
  ViewDefinition renamed = *found.view;
  renamed.name = rename.newname;
  return KeepView(found.lake, std::move(renamed));
}

}  // namespace varve::sql
