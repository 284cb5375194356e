#include "sql/transaction/lake_deletion.h"

#include <algorithm>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_choice.h"
#include "catalog/pins.h"
#include "catalog/ref_state.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/recovery_period.h"
#include "lake/files/other_lakes.h"
#include "lake/files/ownership.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The client deletes what a clean-up and an orphan search would, so all their holders count, except
// the readers of the lake itself.
absl::Status CheckNobodyNeedsFiles(const LakeTransaction& lake) {
  const Catalog& catalog = lake.protected_rows.catalog();
  const ReadView& view = lake.rows.base();
  const auto held_by = [](std::string_view holder) {
    return absl::FailedPreconditionError(StrCat("some are held by ", holder));
  };
  const CatalogState& state = *view.state();
  if (!HoldsLake(catalog)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, lake.protected_rows.AdmitOrphanSearch());
  const std::vector<FileHolder> holders = FindHolders(state, ViewRegistry(), absl::Now());
  if (!holders.empty()) return held_by(holders.front().description);
  if (RecoveryPeriodOf(catalog, state) > absl::ZeroDuration())
    return held_by("point-in-time recovery");
  VARVE_ASSIGN_OR_RETURN(const std::vector<QueuedFile> queue, ReadQueueWithHolds(view, {}));
  if (std::ranges::count(queue, FileHold::kMoved, &QueuedFile::hold) > 0)
    return held_by(kMovedFileHolder);
  if (ownership.hides_orphans()) {
    return absl::FailedPreconditionError(
        StrCat(ownership.Explanation(), " (", ownership.Remedy(), ")"));
  }
  return CheckHasNoCopy(catalog, view);
}

absl::Status CheckMayDropLake(const LakeTransaction& lake) {
  const CatalogState& state = *lake.rows.base().state();
  VARVE_RETURN_IF_ERROR(CheckHasNoRefs(state, "delete the lake"));
  for (const auto& [name, pin] : *state.pins) {
    if (!IsExpired(pin, absl::Now())) return absl::FailedPreconditionError("the lake has pins");
  }
  if (lake.is_read_only || !lake.permitted.rights().may_drop_lake) {
    return absl::PermissionDeniedError("this session may not drop the lake");
  }
  return CheckNobodyNeedsFiles(lake);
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
