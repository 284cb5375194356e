#include "refs/merge/side_tiers.h"

#include <cassert>
#include <memory>
#include <utility>

#include "base/status.h"
#include "catalog/catalog_state.h"
#include "lake/step_switch.h"
#include "refs/open_refs.h"
#include "tiers/memory_set.h"

namespace varve {
namespace {

// MemRowSets answer for earlier commits too, but not for a relation that has been dropped since.
ReadView WithTiersOfFiles(const ReadView& view, const CatalogState& branch) {
  assert(branch.memory != nullptr && branch.ref->base <= view.csn() && view.csn() <= branch.csn);
  auto memory = std::make_shared<MemorySet>(*branch.memory);
  for (const RelationRef& relation : view.relations().relations()) {
    if (relation->id != kDataFile && relation->id != kDeleteFile)
      memory->bypassed[relation->id] = 0;
  }
  return {WithMemory(*WithColumnar(*view.state(), branch.columnar), std::move(memory)),
          view.snapshot()};
}

}  // namespace

void PrepareTiersOfBranch(Catalog* main, std::string_view branch) {
  const auto open = OpenRef(main, branch);
  if (open.ok()) (*open)->WaitForMemory().IgnoreError();
}

absl::StatusOr<MergeSides> ReadSidesWithTiers(const Catalog& main, const ReadView& view,
                                              std::string_view branch,
                                              std::optional<std::string_view> id) {
  VARVE_ASSIGN_OR_RETURN(MergeSides sides, MergeSides::Read(view, branch, id));
  if (IsSwitchedOff("differing-files")) return sides;
  for (const std::shared_ptr<Catalog>& open : RefsThatAreOpen(main)) {
    const std::shared_ptr<const CatalogState> state = open->LatestState();
    if (state->ref->fork != sides.ref->fork || state->csn != sides.branch.csn() ||
        state->memory == nullptr) {
      continue;
    }
    sides.branch = WithTiersOfFiles(sides.branch, *state);
    if (!sides.ref->keeps_base && sides.fork.csn() == sides.ref->base)
      sides.fork = WithTiersOfFiles(sides.fork, *state);
  }
  return sides;
}

}  // namespace varve
