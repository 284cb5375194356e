#include "server/abandonment_watch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/retract/abandoned_commits.h"
#include "lake/retract/retraction.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenWatches = absl::Milliseconds(250);
// Linux gives up a silent connection after 2 hours and 11 minutes (tcp(7)).
constexpr absl::Duration kLongestWatchPause = absl::Hours(3);
// Each client has at most one commit without an answer.
constexpr SnapshotId kWatchedSnapshots = 256;

}  // namespace

AbandonmentWatch::AbandonmentWatch(
    std::function<std::vector<std::shared_ptr<Catalog>>()> catalogs) {
  task_.Start("looking for abandoned commits", kBetweenWatches,
              [this, catalogs = std::move(catalogs)] { return Run(catalogs()); });
}

absl::Status AbandonmentWatch::Run(const std::vector<std::shared_ptr<Catalog>>& catalogs) {
  std::erase_if(watched_, [](const auto& entry) { return entry.first.expired(); });
  // All are noted before any is looked at, which takes its time.
  for (const std::shared_ptr<Catalog>& catalog : catalogs) {
    const SnapshotId last = catalog->Current().last_snapshot();
    Watched& watched = watched_.try_emplace(catalog, Watched{.followed = last}).first->second;
    if (!catalog->takes_commits()) {
      watched = {.followed = last};
    } else if (!watched.leads_from.has_value()) {
      watched.leads_from = catalog->Current().last_snapshot();  // it may have caught up just now
    }
  }
  absl::Status status;
  for (const std::shared_ptr<Catalog>& catalog : catalogs) {
    Watched& watched = watched_[catalog];
    if (watched.leads_from.value_or(0) > 0 && SteadyNow() >= watched.next_look) {
      status.Update(Look(catalog.get(), watched));
      watched.next_look =
          watched.pause > kLongestWatchPause ? absl::InfiniteFuture() : SteadyNow() + watched.pause;
      watched.pause *= 2;
    }
  }
  return is_stopped_ ? absl::OkStatus() : status;
}

absl::Status AbandonmentWatch::Look(Catalog* catalog, const Watched& watched) {
  const AbandonedCommitSearch search{
      .first = watched.followed - std::min(watched.followed, kWatchedSnapshots),
      .last = *watched.leads_from,
      .exists = [this](const std::string& path) {
        return is_stopped_ ? absl::CancelledError("the server ends") : files_.Exists(path);
      }};
  return FindAbandonedCommits(catalog->Current(), search, [&](const AbandonedCommit& abandoned) {
    const absl::StatusOr<RetractionReport> report = Retract(catalog, abandoned.snapshot);
    LogWarning(StrCat(catalog->path(), ": the files of snapshot ", abandoned.snapshot,
                      " are gone (", abandoned.path, "): ",
                      report.ok() ? StrCat("retracted, as snapshot ", *report->snapshot)
                                  : std::string(MessageOf(report.status()))));
    return absl::OkStatus();
  });
}

}  // namespace varve
