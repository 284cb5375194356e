#include "catalog/upkeep/write_range_ends.h"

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

}  // namespace

absl::Status WriteRangeEnds(Catalog* catalog, const WriteRangeEndsOptions& options) {
  const RangeEnds ranges = catalog->Written().state()->range_ends;
  if (ranges.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(catalog->CheckWritable());
  VARVE_RETURN_IF_ERROR(catalog->WaitForPublication(catalog->Written()));  // the drop itself
  for (const RangeEnd& range : ranges) {
    VARVE_RETURN_IF_ERROR(FlushLiveKeys(&catalog->store(), LiveKey(range.relation, range.prefix)));
  }
  const auto step = [&](Commit& commit) {
    const RangeEnds& left = commit.base().range_ends;
    return left.empty() ? absl::OkStatus()
                        : commit.WriteRangeEnd(left.front(), options.rows_per_step);
  };
  while (!catalog->Written().state()->range_ends.empty()) {
    if (options.stop != nullptr && options.stop()) return absl::CancelledError("stopped");
    const MutexLock lock(&catalog->listener<RangeEndSteps>().one_at_a_time);
    VARVE_RETURN_IF_ERROR(catalog->Commit({.prepare = step, .leads_group = true}));
  }
  return catalog->WaitForPublication(catalog->Written());
}

}  // namespace varve
