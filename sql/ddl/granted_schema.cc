#include "sql/ddl/granted_schema.h"

#include <algorithm>
#include <cassert>

#include "base/status.h"
#include "base/strings.h"
#include "lake/access/object_rights.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::string_view kAmbiguousName = "42P09";

// A REVOKE also reaches the schemas that have had the name.
absl::StatusOr<bool> LakeHasSchema(const GrantScope& scope, std::string_view schema,
                                   bool is_grant) {
  ListedName name = NameOfSchema(schema);
  if (!is_grant) {
    VARVE_RETURN_IF_ERROR(FindBearers(scope, {&name, 1}));
    return !name.bearers.named.empty();
  }
  const ReadView view = scope.lake.catalog->Current();
  VARVE_ASSIGN_OR_RETURN(const ObjectRights objects,
                         ObjectRights::Load(view, LakeRights::Unlimited()));
  return std::ranges::any_of(name.paths, [&](const std::string& path) {
    return objects.Find(kSchema, path, view.last_snapshot()).has_value();
  });
}

}  // namespace

ListedName NameOfSchema(std::string_view name) {
  // The second path is that of a nested schema.
  return {.kind = kSchema,
          .last_part = std::string(name),
          .paths = {PathText(Within({}, name)), std::string(name)},
          .label = StrCat("schema ", name)};
}

absl::StatusOr<bool> NamesMetadataSchema(const GrantScope& scope, std::string_view name,
                                         bool is_grant, std::vector<std::string>* warnings) {
  assert(warnings != nullptr);
  if (scope.database.FindLake(name) == nullptr) return false;
  std::vector<std::string> lakes;  // that have such a schema
  for (const LakeRef& lake : scope.database.lakes()) {
    const GrantScope there = {scope.database, scope.database_name, *lake, scope.users,
                              scope.transaction};
    VARVE_ASSIGN_OR_RETURN(const bool has_schema, LakeHasSchema(there, name, is_grant));
    if (has_schema) lakes.push_back(lake->schema);
  }
  if (lakes.empty()) return true;
  const std::string ambiguity =
      StrCat("\"", name, "\" names both a metadata schema and a schema of the lake in ",
             StrJoin(lakes, " and "));
  if (name == scope.lake.schema) {
    warnings->push_back(StrCat(ambiguity, "; this applies to the metadata schema"));
    return true;
  }
  if (scope.is_lake_first_on_path && std::ranges::count(lakes, scope.lake.schema) > 0) {
    warnings->push_back(StrCat(ambiguity, "; this applies to the schema in ", scope.lake.schema));
    return false;
  }
  return MakeError(kAmbiguousName, ambiguity,
                   "Set search_path to the metadata schema of the lake that you mean.");
}

}  // namespace varve::sql
