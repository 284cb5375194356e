#include "objects/retry.h"

#include <algorithm>
#include <optional>
#include <random>
#include <string>

#include "absl/time/clock.h"
#include "base/steady_time.h"
#include "base/strings.h"

namespace varve {

bool IsTransientHttpStatus(int64_t status) {
  return status == 408 || status == 429 || (status >= 500 && status != 501);
}

void Backoff::Wait() {
  thread_local std::minstd_rand random{std::random_device()()};
  absl::SleepFor(pause_ * std::uniform_real_distribution(1.0, 1.25)(random));
  pause_ = std::min(pause_ * 2, absl::Seconds(1));
}

absl::StatusOr<bool> RepeatWhileUnavailable(const Persistence& persistence,
                                            const std::function<absl::StatusOr<bool>()>& request) {
  const absl::Time until = SteadyNow() + persistence.patience;
  for (Backoff backoff(persistence.pause);; backoff.Wait()) {
    absl::StatusOr<bool> result = request();
    if (!absl::IsUnavailable(result.status()) || SteadyNow() >= until || persistence.gives_up()) {
      return result;
    }
  }
}

absl::StatusOr<bool> CreateOwnObject(ObjectStore* store, std::string_view name,
                                     std::string_view bytes, const Persistence& persistence) {
  return RepeatWhileUnavailable(persistence, [&]() -> absl::StatusOr<bool> {
    absl::StatusOr<bool> created = store->Create(name, bytes);
    if (created.ok() ? *created : !absl::IsUnavailable(created.status())) {
      return created;
    }
    // Taken, or nobody knows: the object tells.
    const absl::StatusOr<std::optional<std::string>> there = store->Get(name);
    if (there.ok() && there->has_value()) {
      return **there == bytes;
    }
    return absl::UnavailableError(
        StrCat("no clear answer about ", name, " from ", store->url(), ": ",
               MessageOf(created.ok() ? there.status() : created.status())));
  });
}

}  // namespace varve
