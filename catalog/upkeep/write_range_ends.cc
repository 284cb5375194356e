#include "catalog/upkeep/write_range_ends.h"

#include <array>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "catalog/commit.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_queue.h"
#include "store/bulk_writes.h"

namespace varve {
namespace {

// Other commits wait for one step at most, however many threads call.
struct RangeEndSteps : CommitListener {
  Mutex one_at_a_time;
};

absl::Status WriteNextRangeEnd(size_t rows, Commit* commit) {
  if (commit->base().range_ends.empty()) return absl::OkStatus();
  const RangeEnd& range = commit->base().range_ends.front();
  const ReadView view(commit->base_state(), commit->last_snapshot());
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<VersionedRow> table,
      view.Versions(*view.relations().FindById(kTable), std::array{Datum::Int64(range.table)}));
  // A release that ignores range ends may have restored the table with the files that were left.
  if (table.empty() || table.back().end != range.end) {
    commit->RemoveRangeEnd(range);
    return absl::OkStatus();
  }
  return commit->WriteRangeEnd(range, rows);
}

}  // namespace

absl::Status WriteRangeEnds(Catalog* catalog, const WriteRangeEndsOptions& options) {
  const RangeEnds ranges = catalog->Written().state()->range_ends;
  if (ranges.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(catalog->CheckWritable());
  for (const RangeEnd& range : ranges) {
    VARVE_RETURN_IF_ERROR(FlushLiveKeys(&catalog->store(), LiveKey(range.relation, range.prefix)));
  }
  const auto step = [&](Commit& commit) {
    return WriteNextRangeEnd(options.rows_per_step, &commit);
  };
  while (!catalog->Written().state()->range_ends.empty()) {
    if (options.stop != nullptr && options.stop()) return absl::CancelledError("stopped");
    const MutexLock lock(&catalog->listener<RangeEndSteps>().one_at_a_time);
    VARVE_RETURN_IF_ERROR(catalog->Commit({.prepare = step, .leads_group = true}));
  }
  return catalog->WaitForPublication(catalog->Written());
}

}  // namespace varve
