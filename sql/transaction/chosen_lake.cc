#include "sql/transaction/chosen_lake.h"

#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_choice.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

absl::StatusOr<LakeRef> ChooseLake(const Database& database, const LakeChoice& choice) {
  if (choice.schema.has_value()) {
    if (LakeRef named = database.FindLake(*choice.schema)) return named;
    return MakeError(sqlstate::kInvalidSchemaName,
                     StrCat("schema \"", *choice.schema, "\" does not exist"));
  }
  LakeRef named_without_lake;
  for (const std::string& name : NamesOnSearchPath(choice.search_path)) {
    const bool is_user = name == "$user";
    LakeRef found = database.FindLake(is_user             ? choice.user
                                      : name == "current" ? kPublicSchema
                                                          : name);
    if (found == nullptr) continue;
    if (HoldsLake(*found->catalog)) return found;
    // These two are on every session's path.
    if (!is_user && found->number != 0 && named_without_lake == nullptr) named_without_lake = found;
  }
  if (named_without_lake != nullptr) return named_without_lake;
  std::vector<std::string> with_lakes;
  for (const LakeRef& lake : database.lakes()) {
    if (HoldsLake(*lake->catalog)) with_lakes.push_back(lake->schema);
  }
  const absl::StatusOr<std::string> only = ChooseUnnamedLake(with_lakes);
  if (!only.ok())
    return MakeError(sqlstate::kInvalidParameterValue, std::string(MessageOf(only.status())));
  return ChooseLake(database, {.schema = *only});
}

}  // namespace varve::sql
