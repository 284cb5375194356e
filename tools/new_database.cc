#include "tools/new_database.h"

#include <cassert>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/catalog_set.h"
#include "store/whole_removal.h"
#include "store/work_directory.h"
#include "tools/exit_codes.h"
#include "tools/import_definitions.h"

namespace varve {

absl::Status MakeDatabase(
    const std::string& path, const std::string& schema,
    absl::FunctionRef<absl::Status(const std::string& database, const std::string& catalog)> make) {
  assert(!schema.empty());
  if (schema == kPublicSchema) return make(path, path);
  constexpr char kEntry[] = "database";
  VARVE_ASSIGN_OR_RETURN(const auto work, WorkDirectory::Create(path, ".loading", "a load"));
  const std::string database = StrCat(work->path(), "/", kEntry);
  VARVE_RETURN_IF_ERROR(CreateBlankCatalog(database));
  std::vector<SourceObject> refused;  // SQL decides which names a schema may have
  CreateDefinitions(database, {{.statements = {"CREATE SCHEMA " + QuoteSqlName(schema)}}},
                    &refused);
  if (!refused.empty())
    return UsageError("the metadata schema cannot be created: " + refused.front().reason);
  const std::string catalog = SchemasIn(database).at(0).PathIn(database);
  VARVE_RETURN_IF_ERROR(RemoveWholeDirectory(catalog));
  VARVE_RETURN_IF_ERROR(make(database, catalog));
  return work->PublishEntry(kEntry);
}

}  // namespace varve
