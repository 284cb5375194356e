#include "admin/chosen_snapshot.h"

#include "base/status.h"
#include "catalog/catalog_state.h"

namespace varve::admin {

absl::StatusOr<std::optional<SnapshotId>> ChosenSnapshot(const Call& call, const Catalog& catalog) {
  const std::optional<SnapshotId> snapshot = call.Number("snapshot");
  const std::optional<absl::Time> time = call.Time("at_time");
  if (!snapshot.has_value() && !time.has_value()) {
    return std::nullopt;
  }
  if (snapshot.has_value() && time.has_value()) {
    return absl::InvalidArgumentError("--at and --at-time are mutually exclusive");
  }
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*catalog.LatestState()), kNoLake));
  VARVE_ASSIGN_OR_RETURN(const ReadView view,
                         time.has_value() ? catalog.AtTime(*time) : catalog.At(*snapshot));
  return view.snapshot();
}

}  // namespace varve::admin
