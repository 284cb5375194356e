#include "catalog/upkeep/scheduled_files.h"

#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/deletion_queue.h"

namespace varve {

absl::Status MayRemoveScheduled(const CatalogState& state, const ViewRegistry& views, Csn scheduled,
                                absl::Time now, std::optional<int64_t> file_id) {
  for (const FileHolder& holder : FindHolders(state, views, now)) {
    if (!holder.Holds({.id = file_id, .csn = scheduled})) continue;
    return absl::FailedPreconditionError(
        StrCat(holder.description,
               " is older than the commit that scheduled the file, and may still read it"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ScheduledFile>> ScheduledFilesToRemove(
    const std::shared_ptr<const CatalogState>& state, const ViewRegistry& views,
    absl::Time older_than, absl::Time now) {
  VARVE_ASSIGN_OR_RETURN(
      std::vector<QueuedFile> queue,
      ReadQueueWithHolds(ReadView(state, state->last_snapshot), FindHolders(*state, views, now)));
  std::vector<ScheduledFile> files;
  for (QueuedFile& file : queue) {
    if (file.hold == FileHold::kNone && file.scheduled.has_value() &&
        *file.scheduled < older_than) {
      files.push_back({.id = file.id.value_or(0),
                       .path = std::move(file.path),
                       .scheduled = *file.scheduled,
                       .csn = file.csn});
    }
  }
  return files;
}

}  // namespace varve
