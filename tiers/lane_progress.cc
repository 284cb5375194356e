#include "tiers/lane_progress.h"

#include "tiers/memory_format.h"

namespace varve {

void LaneProgress::Note(const VersionMerger::Run& run) {
  for (size_t lane = 0; lane < kNumLanes; ++lane) {
    if (run.lane != VersionMerger::kNoLane && run.lane != lane) {
      continue;
    }
    Mark& mark = marks_[lane];
    if (run.pack != nullptr && !run.rows.has_value()) {  // it stands alone, so all of it is taken
      mark.handle = run.pack->bounds().last;
      mark.begin = run.pack->bounds().last_is_in_pack ? std::optional(kNoEnd) : std::nullopt;
    } else {
      std::string key(run.pack != nullptr ? "" : run.block->keys[run.to - 1]);
      if (run.pack != nullptr) run.pack->AppendKey(run.rows->back(), &key);
      mark.handle = HandleOfVersionKey(key);
      mark.begin = BeginOfVersionKey(key);
    }
  }
}

bool LaneProgress::Has(std::string_view handle, SnapshotId begin, SnapshotId end) const {
  const Mark& mark = marks_[IsCurrent(end) ? kLiveLane : kEndedLane];
  if (handle != mark.handle) {
    return handle < mark.handle;
  }
  return mark.begin.has_value() && begin <= *mark.begin;
}

}  // namespace varve
