#include "sql/transaction/commit_turn.h"

#include "absl/time/clock.h"
#include "catalog/commit_log.h"

namespace varve::sql {

void LostRaces::NoteEnded(const std::string& client, const CommitRaces& races) {
  if (!races.is_last_lost_ || client.empty()) return;
  const absl::Time now = absl::Now();
  const std::lock_guard<std::mutex> lock(mutex_);
  std::erase_if(of_client_, [now](const auto& entry) { return entry.second.until < now; });
  of_client_[client] = {.races = races.lost_, .until = now + kRemembered};
}

CommitRaces LostRaces::Of(const std::string& client) const {
  CommitRaces races;
  const std::lock_guard<std::mutex> lock(mutex_);
  const auto found = of_client_.find(client);
  if (found != of_client_.end() && absl::Now() < found->second.until) {
    races.lost_ = found->second.races;
    races.is_retrying_ = true;
    races.alone_ = CommitRaces::kAlone - 1;
  }
  return races;
}

bool TakesTurnToRead(const Catalog& catalog, bool is_retry) {
  return is_retry || !catalog.commit_log().needs_sync();
}

}  // namespace varve::sql
