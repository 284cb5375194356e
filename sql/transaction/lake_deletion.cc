#include "sql/transaction/lake_deletion.h"

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/pins.h"
#include "catalog/ref_state.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

absl::Status CheckMayDropLake(const LakeTransaction& lake) {
  const CatalogState& state = *lake.rows.base().state();
  VARVE_RETURN_IF_ERROR(CheckHasNoRefs(state, "delete the lake"));
  for (const auto& [name, pin] : *state.pins) {
    if (!IsExpired(pin, absl::Now())) return absl::FailedPreconditionError("the lake has pins");
  }
  if (lake.is_read_only || !lake.permitted.rights().may_drop_lake) {
    return absl::PermissionDeniedError("this session may not drop the lake");
  }
  return absl::OkStatus();
}

}  // namespace

bool IsListingBeforeDeletion(std::string_view name, std::string_view text) {
  return (name.starts_with("sqlx_") || name.starts_with("PGBOUNCER_")) &&
         text == "SELECT tablename FROM pg_tables WHERE schemaname = current_schema()";
}

absl::Status CheckMayDeleteLake(const Database& database, const LakeChoice& choice,
                                SessionTransaction* transaction) {
  const absl::StatusOr<LakeRef> chosen = ChooseLake(database, choice);
  if (!chosen.ok()) return absl::OkStatus();  // that client has none then
  VARVE_ASSIGN_OR_RETURN(const LakeTransactionRef lake, transaction->InLake((*chosen)->schema));
  const absl::Status obstacle = lake == nullptr ? absl::OkStatus() : CheckMayDropLake(*lake);
  if (obstacle.ok()) return obstacle;
  return MakeError(
      sqlstate::kObjectNotInPrerequisiteState,
      StrCat("ducklake-sdk deletes all files of the lake after this query: ", MessageOf(obstacle)),
      "To list the tables, spell the query differently.");
}

}  // namespace varve::sql
