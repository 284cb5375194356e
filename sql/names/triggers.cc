#include "sql/names/triggers.h"

#include <nlohmann/json.hpp>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "interchange/tables/guard_functions.h"
#include "lake/shared_paths.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

// {"path": [file id, …], …} of the files that several rows name; empty: there are none.
absl::StatusOr<std::string> SharedFilesAsJson(const ReadView& lake,
                                              const TableDirectories& directories) {
  VARVE_ASSIGN_OR_RETURN(
      const SharedFileIds ids,
      FindSharedFileIds(lake, directories, [](const NamedFile& /*file*/) { return true; }));
  if (ids.empty()) return std::string();
  return nlohmann::json(ids).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

// Empty unless it is plain PL/pgSQL that sets nothing but its search path.
std::string_view PlpgsqlBodyOf(const PgQuery__CreateFunctionStmt& create) {
  std::string_view body;
  for (const PgQuery__Node* node : ListOf(create.n_options, create.options)) {
    const std::string_view option = TextOf(node->def_elem->defname);
    const PgQuery__Node* const value = node->def_elem->arg;
    if (option == "as") {
      body = StringOf(value->list->items[0]);
    } else if (!(option == "language" && StringOf(value) == "plpgsql") &&
               !(option == "set" && TextOf(value->variable_set_stmt->name) == "search_path")) {
      return {};
    }
  }
  return body;
}

absl::Status RefuseUnlessGuard(bool is_guard, std::string_view statement) {
  if (is_guard) return CheckMayIgnore(StrCat(statement, " varve_keep_*"));
  return RefuseFeature(statement, "There are no SQL functions or triggers.");
}

}  // namespace

absl::StatusOr<std::string> GuardBodyOf(const ReadView& lake, const GuardTrigger& trigger) {
  // A lake that is being created or restored has no files to guard yet.
  if (!CheckHasLake(*lake.state()).ok()) return std::string();
  if (trigger.name == kSchemasTrigger.name) {
    VARVE_ASSIGN_OR_RETURN(const bool is_needed, HasMovedTables(lake));
    return is_needed ? KeepSchemasBody() : std::string();
  }
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(lake.state()));
  VARVE_ASSIGN_OR_RETURN(const std::string shared, SharedFilesAsJson(lake, directories));
  if (shared.empty() && !directories.is_clone()) return std::string();
  return KeepFilesBody(directories.is_clone(), shared.empty() ? "" : SharedFilesIn(shared));
}

absl::Status CheckIsGuard(const PgQuery__CreateFunctionStmt& create) {
  const std::string_view name = LastName(create.n_funcname, create.funcname);
  const std::string_view body = PlpgsqlBodyOf(create);
  const bool is_for_trigger =
      create.n_parameters == 0 && create.return_type != nullptr &&
      LastName(create.return_type->n_names, create.return_type->names) == "trigger";
  return RefuseUnlessGuard(
      is_for_trigger && ((name == kFilesTrigger.name && IsKeepFilesBody(body)) ||
                         (name == kSchemasTrigger.name && body == KeepSchemasBody())),
      "CREATE FUNCTION");
}

absl::Status CheckIsGuard(const PgQuery__CreateTrigStmt& create) {
  const GuardTrigger* const guard = GuardTriggerOn(TextOf(create.relation->relname));
  const int type = (create.row != 0 ? 1 : 0) | create.timing | create.events;
  return RefuseUnlessGuard(guard != nullptr && TextOf(create.trigname) == guard->name &&
                               LastName(create.n_funcname, create.funcname) == guard->name &&
                               type == guard->type && create.when_clause == nullptr,
                           "CREATE TRIGGER");
}

absl::StatusOr<std::string> DropGuards(const PgQuery__DropStmt& drop) {
  const bool is_trigger = drop.remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER;
  std::string tag = is_trigger ? "DROP TRIGGER" : "DROP FUNCTION";
  for (const PgQuery__Node* object : ListOf(drop.n_objects, drop.objects)) {
    bool is_guard = false;
    if (is_trigger) {  // [schema,] table, trigger
      const auto parts = ListOf(object->list->n_items, object->list->items);
      const GuardTrigger* const guard = GuardTriggerOn(StringOf(parts[parts.size() - 2]));
      is_guard = guard != nullptr && StringOf(parts.back()) == guard->name;
    } else {
      const PgQuery__ObjectWithArgs& function = *object->object_with_args;
      const std::string_view name = LastName(function.n_objname, function.objname);
      is_guard =
          function.n_objargs == 0 && (name == kFilesTrigger.name || name == kSchemasTrigger.name);
    }
    VARVE_RETURN_IF_ERROR(RefuseUnlessGuard(is_guard, tag));
  }
  return tag;
}

}  // namespace varve::sql
