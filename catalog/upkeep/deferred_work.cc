#include "catalog/upkeep/deferred_work.h"

#include <cassert>

#include "absl/time/clock.h"
#include "base/mutex.h"
#include "base/status.h"
#include "catalog/commit.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_queue.h"
#include "catalog/upkeep/excise.h"
#include "store/bulk_writes.h"

namespace varve {
namespace {

// Other commits wait for one step at most, however many threads call.
struct RangeEndSteps : CommitListener {
  Mutex one_at_a_time;
};

absl::Status WriteRangeEnds(Catalog* catalog, const DeferredWorkOptions& options) {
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
                        : commit.WriteRangeEnd(left.front(), options.dropped_rows_per_step);
  };
  while (!catalog->Written().state()->range_ends.empty()) {
    if (options.stop != nullptr && options.stop()) return absl::CancelledError("stopped");
    const MutexLock lock(&catalog->listener<RangeEndSteps>().one_at_a_time);
    VARVE_RETURN_IF_ERROR(catalog->Commit({.prepare = step, .leads_group = true}));
  }
  return catalog->WaitForPublication(catalog->Written());
}

absl::Status FinishLargeExpiry(Catalog* catalog, const DeferredWorkOptions& options) {
  constexpr absl::Duration kBetweenTries = absl::Milliseconds(20);
  if (options.waits) VARVE_RETURN_IF_ERROR(catalog->WaitForPublication(catalog->Written()));
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool is_done, ExciseExpiredRows(catalog, options.stop));
    if (is_done || !options.waits) return absl::OkStatus();
    if (options.stop != nullptr && options.stop()) return absl::CancelledError("stopped");
    absl::SleepFor(kBetweenTries);
  }
}

}  // namespace

absl::StatusOr<bool> IsPending(DeferredWork work, const CatalogState& state) {
  return work == DeferredWork::kDrops ? !HasSettledRows(state) : HasExpiredRows(state);
}

absl::Status Finish(DeferredWork work, Catalog* catalog, const DeferredWorkOptions& options) {
  return work == DeferredWork::kDrops ? WriteRangeEnds(catalog, options)
                                      : FinishLargeExpiry(catalog, options);
}

bool HasSettledRows(const CatalogState& state) {
  return state.range_ends.empty();
}

absl::Status CommitOnSettledRows(Catalog* catalog, const CommitRequest& request,
                                 const std::function<absl::Status(const CommitRequest&)>& commit) {
  assert(request.leads_group || request.reads_widely);
  bool is_settled = false;
  CommitRequest checked = request;
  checked.prepare = [&](Commit& prepared) {
    is_settled = HasSettledRows(prepared.base());
    return is_settled ? request.prepare(prepared) : absl::OkStatus();
  };
  while (true) {
    VARVE_RETURN_IF_ERROR(Finish(DeferredWork::kDrops, catalog));
    VARVE_RETURN_IF_ERROR(commit != nullptr ? commit(checked) : catalog->Commit(checked));
    if (is_settled) return absl::OkStatus();
  }
}

}  // namespace varve
