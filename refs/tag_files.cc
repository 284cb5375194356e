#include "refs/tag_files.h"

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/retained.h"
#include "lake/protect/clean_ups.h"

namespace varve {
namespace {

// Each attempt reads all file rows. The last snapshot can always be tagged.
constexpr int kAttemptsToFindTaggable = 8;

absl::StatusOr<SnapshotId> FindTaggableFrom(const ReadView& fork, SnapshotId first) {
  for (int attempt = 0; attempt < kAttemptsToFindTaggable; ++attempt) {
    VARVE_ASSIGN_OR_RETURN(const NearestSnapshots nearest,
                           NearestRetained(*fork.state(), first, absl::Now()));
    if (!nearest.above.has_value()) break;
    VARVE_ASSIGN_OR_RETURN(const RevivedFiles files, ReviveFiles(fork, *nearest.above));
    if (!files.obstacle.has_value()) return *nearest.above;
    first = files.obstacle->last;
  }
  return fork.last_snapshot();
}

}  // namespace

absl::StatusOr<RevivedFiles> ClaimFilesOfTag(const Catalog& main, const Commit& commit,
                                             const ReadView& fork, SnapshotId snapshot) {
  VARVE_ASSIGN_OR_RETURN(RevivedFiles files, ReviveFiles(fork, snapshot));
  if (files.obstacle.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId taggable, FindTaggableFrom(fork, files.obstacle->last));
    return WithNeededCut(
        absl::FailedPreconditionError(StrCat(
            "snapshot ", snapshot, " cannot be tagged: ", files.obstacle->path,
            " also holds later changes, and the files or inlined rows that it replaced are gone. "
            "Snapshot ",
            taggable, " can be tagged; 'varve pin' keeps any snapshot for time travel")),
        {files.obstacle->table, snapshot});
  }
  if (files.has_scheduled_files && !main.listener<CleanUps>().TryRevive(commit.csn())) {
    return absl::FailedPreconditionError(
        StrCat("snapshot ", snapshot,
               " cannot be tagged now: it needs files that are scheduled for deletion, and a "
               "transaction that has read their list may be deleting them; try again"));
  }
  return files;
}

}  // namespace varve
