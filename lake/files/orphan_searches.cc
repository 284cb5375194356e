#include "lake/files/orphan_searches.h"

#include <algorithm>
#include <utility>

#include "absl/time/clock.h"
#include "base/steady_time.h"

namespace varve {
namespace {

constexpr absl::Duration kLongestWaitForSearch = absl::Seconds(30);
constexpr auto kHasExpired = [](const auto& token) { return token.expired(); };

}  // namespace

OrphanSearches::Token OrphanSearches::Begin() {
  Token token(last_end_.get(), [last_end = last_end_](const void* /*unused*/) {
    *last_end = absl::ToUnixSeconds(SteadyNow());
  });
  const MutexLock lock(&mutex_);
  std::erase_if(searches_, kHasExpired);
  searches_.push_back(token);
  return token;
}

bool OrphanSearches::WasActiveSince(absl::Time time) const {
  const MutexLock lock(&mutex_);
  return !std::ranges::all_of(searches_, kHasExpired) || *last_end_ >= absl::ToUnixSeconds(time);
}

OrphanSearches::Token OrphanSearches::Announce(std::vector<std::string> paths) {
  auto token = std::make_shared<const std::vector<std::string>>(std::move(paths));
  const MutexLock lock(&mutex_);
  std::erase_if(announced_, kHasExpired);
  announced_.push_back(token);
  return token;
}

std::vector<std::string> OrphanSearches::AnnouncedPaths() const {
  std::vector<std::string> all;
  const MutexLock lock(&mutex_);
  for (const auto& token : announced_) {
    if (const auto paths = token.lock()) all.insert(all.end(), paths->begin(), paths->end());
  }
  return all;
}

absl::Status OrphanSearches::WaitForEarlier(const std::function<bool()>& is_cancelled) const {
  std::vector<std::weak_ptr<const void>> earlier;
  {
    const MutexLock lock(&mutex_);
    earlier = searches_;
  }
  const absl::Time deadline = SteadyNow() + kLongestWaitForSearch;
  while (!std::ranges::all_of(earlier, kHasExpired)) {
    if (is_cancelled && is_cancelled()) return absl::CancelledError("the operation was canceled");
    if (SteadyNow() >= deadline) {
      return absl::FailedPreconditionError(
          "a client is deleting orphans, and might delete the new files; run this again when its "
          "transaction has ended");
    }
    absl::SleepFor(absl::Milliseconds(10));
  }
  return absl::OkStatus();
}

}  // namespace varve
