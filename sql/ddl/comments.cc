#include "sql/ddl/comments.h"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

struct CommentedRelation {
  const SystemSchema* schema = nullptr;
  const SystemRelation* relation = nullptr;
};

absl::StatusOr<CommentedRelation> FindCommented(std::span<PgQuery__Node* const> parts,
                                                const SystemContext& system) {
  if (parts.empty()) return MakeError(sqlstate::kSyntaxError, "column name must be qualified");
  const std::string_view name = StringOf(parts.back());
  std::vector<std::string> path = system.search_path;
  if (parts.size() > 1) path = {std::string(StringOf(parts[parts.size() - 2]))};
  for (const std::string& candidate : path) {
    for (const SystemSchemaRef& schema : system.schemas) {
      const SystemRelation* const relation = schema->Find(name);
      if (relation == nullptr) continue;
      if (schema->is_temporary && parts.size() == 1) {
        return RefuseFeature("COMMENT on a temporary table", "Use a permanent table.");
      }
      if (schema->name() == candidate) return CommentedRelation{schema.get(), relation};
    }
  }
  return MakeError(sqlstate::kUndefinedTable, StrCat("relation \"", name, "\" does not exist"));
}

absl::Status StoreComment(std::string schema, std::string_view relation, std::string_view column,
                          std::string_view text, const DefinitionContext& context) {
  PgQuery__RangeVar name = PG_QUERY__RANGE_VAR__INIT;
  name.schemaname = schema.data();
  name.location = -1;
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, context.names.FindLake(name));
  VARVE_RETURN_IF_ERROR(CheckWritable(*lake));
  return KeepComment(lake, relation, column, text);
}

}  // namespace

absl::Status RunComment(const PgQuery__CommentStmt& comment, const DefinitionContext& context) {
  const std::string_view text = TextOf(comment.comment);
  switch (comment.objtype) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
      return StoreComment(std::string(StringOf(comment.object)), "", "", text, context);
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN: break;
    default:
      return RefuseFeature("COMMENT on this kind of object",
                           "Schemas, tables, views, sequences and columns can have comments.");
  }
  auto parts = ListOf(comment.object->list->n_items, comment.object->list->items);
  std::string_view column;
  if (comment.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN) {
    column = StringOf(parts.back());
    parts = parts.first(parts.size() - 1);
  }
  const SystemContextRef system = context.names.System();
  VARVE_RETURN_IF_ERROR(CheckSameDatabase(parts, context));
  VARVE_ASSIGN_OR_RETURN(const CommentedRelation found, FindCommented(parts, *system));
  if (!column.empty() &&
      std::ranges::count(found.relation->columns, column, &SystemColumn::name) == 0) {
    return MakeError(sqlstate::kUndefinedColumn, StrCat("column \"", column, "\" of relation \"",
                                                        found.relation->name, "\" does not exist"));
  }
  return StoreComment(found.schema->name(), found.relation->name, column, text, context);
}

}  // namespace varve::sql
