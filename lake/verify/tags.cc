// Tags that an earlier release made of a past snapshot, and did not cut off there.

#include "base/status.h"
#include "base/strings.h"
#include "catalog/ref_state.h"
#include "lake/verify/checks.h"

namespace varve {
namespace {

void CheckTagIsCut(VerifyRun* run, const CatalogState& state) {
  const SnapshotId snapshot = HeadSnapshotOf(state);
  if (snapshot == state.last_snapshot) return;
  run->Report(
      Rule::kTagHasLaterRows, BuiltinRelationById(kSnapshot)->name,
      StrCat("snapshot_id=", snapshot),
      StrCat(state.ref->Label(), " has the rows and statistics of snapshot ", state.last_snapshot,
             "; run 'varve tag create ", state.ref->name, " --replace --at=", snapshot, "'"));
}

}  // namespace

absl::Status CheckTags(VerifyRun* run) {
  const CatalogState& state = *run->view().state();
  CheckTagIsCut(run, state);
  for (const auto& [name, ref] : *state.refs) {
    if (!ref->is_tag) continue;
    VARVE_ASSIGN_OR_RETURN(const auto tag, ReadRefState(state, *ref));
    CheckTagIsCut(run, *tag);
  }
  return absl::OkStatus();
}

}  // namespace varve
