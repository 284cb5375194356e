#include "sql/transaction/second_lake.h"

#include <string>

#include "base/file_url.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "catalog/lineage.h"
#include "lake/files/owner_record.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

absl::Status CheckIsNoSecondLake(const Database& database, const Lake& schema,
                                 const RowTransaction& rows) {
  if (rows.last_snapshot().value_or(0) > 0) return absl::OkStatus();
  std::string data_path;
  VARVE_RETURN_IF_ERROR(CommitView(&rows).ForEachWritten(kMetadata, [&](const VisitedRow& row) {
    if (row.Text("key") == "data_path") data_path = WithoutFileScheme(row.Text("value"));
    return absl::OkStatus();
  }));
  if (data_path.empty()) return absl::OkStatus();
  for (const LakeRef& other : database.lakes()) {
    const ReadView view = other->catalog->Current();
    if (other->number == schema.number || !CheckHasLake(*view.state()).ok()) continue;
    VARVE_ASSIGN_OR_RETURN(const std::string taken, DataPathOfView(view));
    VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(*other->catalog));
    if (WithoutFileScheme(taken) != data_path || lineage.inherited_until() == 0) continue;
    return MakeError(
        sqlstate::kObjectNotInPrerequisiteState,
        StrCat("the lake of ", taken, " was imported or restored into schema ",
               QuoteSqlName(other->schema),
               "; attach it with that METADATA_SCHEMA, or give a new lake its own data path"));
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
