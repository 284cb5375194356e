#include "replication/watched_store.h"

#include <algorithm>

#include "base/periodic_task.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {

void WatchedStore::Requests::Begin(size_t bytes) {
  constexpr absl::Duration kGrace = absl::Seconds(3);
  const absl::Time due = SteadyNow() + kGrace + absl::Seconds(bytes >> 20);  // a MiB a second
  const MutexLock lock(&mutex_);
  due_ = std::min(due_, due);
}

void WatchedStore::Requests::End(const absl::Status& outcome) {
  const MutexLock lock(&mutex_);
  failure_ = MessageOf(outcome);
  if (outcome.ok()) due_ = absl::InfiniteFuture();
}

absl::Status WatchedStore::Requests::Check(std::string_view url) const {
  const MutexLock lock(&mutex_);
  if (SteadyNow() < due_) return absl::OkStatus();
  return absl::UnavailableError(failure_.empty() ? StrCat(url, " does not answer") : failure_);
}

absl::StatusOr<bool> WatchedStore::Create(std::string_view name, std::string_view bytes) {
  writes_.Begin(bytes.size());
  absl::StatusOr<bool> created = store_->Create(name, bytes);
  writes_.End(created.status());
  return created;
}

absl::Status WatchedStore::Put(std::string_view name, std::string_view bytes) {
  writes_.Begin(bytes.size());
  absl::Status put = store_->Put(name, bytes);
  writes_.End(put);
  return put;
}

absl::StatusOr<std::optional<std::string>> WatchedStore::Get(std::string_view name, uint64_t most) {
  reads_.Begin(0);
  absl::StatusOr<std::optional<std::string>> bytes = store_->Get(name, most);
  reads_.End(bytes.status());
  return bytes;
}

}  // namespace varve
