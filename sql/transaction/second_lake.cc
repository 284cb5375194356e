#include "sql/transaction/second_lake.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/file_url.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "catalog/lineage.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/owner_record.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The database of a ref has only the lakes with that ref.
std::vector<LakeRef> OtherLakes(const Database& database, const Lake& lake) {
  std::vector<LakeRef> lakes = (database.main() != nullptr ? *database.main() : database).lakes();
  std::erase_if(lakes, [&](const LakeRef& one) { return one->schema == lake.schema; });
  return lakes;
}

absl::StatusOr<bool> IsCopyWithFilesIn(const Catalog& catalog, std::string_view folder) {
  const auto state = catalog.LatestState();
  if (!CheckHasLake(*state).ok()) return false;
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(state));
  PathAliases aliases(folder);
  const auto is_same = [&](std::string_view path) {
    return aliases.AsListed(WithoutFileScheme(path)) == folder;
  };
  if (directories.is_clone()) return std::ranges::any_of(directories.readable_roots(), is_same);
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  return lineage.inherited_until() != 0 && is_same(directories.data_path());
}

// Empty if it has no lake; else with a last slash.
absl::StatusOr<std::string> DataFolderOf(const Catalog& catalog) {
  const ReadView view = catalog.Current();
  if (!CheckHasLake(*view.state()).ok()) return "";
  VARVE_ASSIGN_OR_RETURN(const std::string path, DataPathOfView(view));
  return path.empty() || path.ends_with('/') ? path : path + "/";
}

}  // namespace

absl::StatusOr<std::string> DataPathOfNewLake(const RowTransaction& rows) {
  std::string data_path;
  if (rows.last_snapshot().value_or(0) > 0) return data_path;
  VARVE_RETURN_IF_ERROR(CommitView(&rows).ForEachWritten(kMetadata, [&](const VisitedRow& row) {
    if (row.Text("key") == "data_path") data_path = row.Text("value");
    return absl::OkStatus();
  }));
  return data_path;
}

absl::Status CheckIsNoSecondLake(const Database& database, const Lake& schema,
                                 std::string_view data_path) {
  data_path = WithoutFileScheme(data_path);
  for (const LakeRef& other : OtherLakes(database, schema)) {
    VARVE_ASSIGN_OR_RETURN(const bool is_copy, IsCopyWithFilesIn(*other->catalog, data_path));
    if (!is_copy) continue;
    return MakeError(
        sqlstate::kObjectNotInPrerequisiteState,
        StrCat("the lake of ", data_path, " was imported, cloned or restored into schema ",
               QuoteSqlName(other->schema),
               "; attach it with that METADATA_SCHEMA, or give a new lake its own data path"));
  }
  return absl::OkStatus();
}

absl::Status CheckSharesNoDataPath(const Database& database, const Lake& lake) {
  VARVE_ASSIGN_OR_RETURN(const std::string own, DataFolderOf(*lake.catalog));
  if (own.empty()) return absl::OkStatus();
  for (const LakeRef& other : OtherLakes(database, lake)) {
    VARVE_ASSIGN_OR_RETURN(const std::string folder, DataFolderOf(*other->catalog));
    if (folder.empty() || !FoldersOverlap(own, folder)) continue;
    return MakeError(
        sqlstate::kObjectNotInPrerequisiteState,
        StrCat("another lake of this database, in schema ", QuoteSqlName(other->schema),
               ", shares the data path ", own, "; its files would be taken for orphans"));
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
