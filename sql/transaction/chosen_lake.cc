#include "sql/transaction/chosen_lake.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/identifier.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_choice.h"
#include "sql/tables/system/system_tables.h"
#include "sql/tables/varve/varve_tables.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

bool HasOnlyViews(std::string_view schema) {
  return schema == kCurrentSchema || schema == kVarveSchema || schema == kInformationSchema ||
         schema.starts_with("pg_");
}

std::string FoldUnquoted(std::string_view text) {
  std::string folded(text);
  for (bool is_quoted = false; char& c : folded) {
    if (c == '"') is_quoted = !is_quoted;
    if (!is_quoted) c = absl::ascii_tolower(static_cast<unsigned char>(c));
  }
  return folded;
}

}  // namespace

std::vector<std::string> SchemasOnSearchPath(const Database& database,
                                             std::string_view search_path) {
  std::vector<std::string> names = NamesOnSearchPath(search_path);
  const std::vector<std::string> folded = NamesOnSearchPath(FoldUnquoted(search_path));
  assert(folded.size() == names.size());
  for (size_t i = 0; i < names.size(); ++i) {
    std::string name(TruncateIdentifier(folded[i]));
    if (name == names[i]) continue;
    if (database.FindLake(name) != nullptr || database.FindLake(names[i]) == nullptr)
      names[i] = std::move(name);
  }
  return names;
}

absl::StatusOr<LakeRef> ChooseLake(const Database& database, const LakeChoice& choice) {
  if (choice.schema.has_value()) {
    if (LakeRef named = database.FindLake(*choice.schema)) return named;
    return MakeError(sqlstate::kInvalidSchemaName,
                     StrCat("schema \"", *choice.schema, "\" does not exist"));
  }
  LakeRef named_without_lake;
  std::string unknown;
  const std::vector<std::string> path = SchemasOnSearchPath(database, choice.search_path);
  for (const std::string& name : path) {
    const bool is_user = name == "$user";
    LakeRef found = database.FindLake(is_user ? choice.user : name);
    if (found == nullptr && !is_user && !HasOnlyViews(name)) unknown = name;
    if (found == nullptr) continue;
    if (HoldsLake(*found->catalog)) return found;
    // These two are on every session's path.
    if (!is_user && found->number != 0 && named_without_lake == nullptr) named_without_lake = found;
  }
  const bool reads_public =
      std::ranges::count(path, kCurrentSchema) > 0 && HoldsLake(*database.DefaultLake()->catalog);
  if (named_without_lake != nullptr)
    return reads_public ? database.DefaultLake() : named_without_lake;
  std::vector<std::string> with_lakes;
  for (const LakeRef& lake : database.lakes()) {
    if (HoldsLake(*lake->catalog)) with_lakes.push_back(lake->schema);
  }
  if (!unknown.empty() && with_lakes.size() > 1) return ChooseLake(database, {.schema = unknown});
  const absl::StatusOr<std::string> only = ChooseUnnamedLake(with_lakes);
  if (!only.ok())
    return MakeError(sqlstate::kInvalidParameterValue, std::string(MessageOf(only.status())));
  return ChooseLake(database, {.schema = *only});
}

}  // namespace varve::sql
