#include "replication/log_news.h"

#include <algorithm>

#include "replication/log.pb.h"

namespace varve {
namespace {

constexpr absl::Duration kNewsAreKeptFor = absl::Minutes(1);
// Followers poll a log for much longer after its last entry, unless they close its lake.
constexpr absl::Duration kLikelyPolledFor = absl::Seconds(10);

}  // namespace

bool LogNews::NoteEntry(const std::string& log, absl::Time now) {
  const MutexLock lock(&mutex_);
  const LastEntry before = std::exchange(recent_[log], {.version = ++version_, .time = now});
  has_untold_ = true;
  return now - before.time > kLikelyPolledFor;
}

void LogNews::Tell(absl::Time now, proto::RecentEntries* news) {
  const MutexLock lock(&mutex_);
  has_untold_ = false;
  for (auto entry = recent_.begin(); entry != recent_.end();) {
    if (now - entry->second.time > kNewsAreKeptFor) {
      forgotten_ = std::max(forgotten_, entry->second.version);
      entry = recent_.erase(entry);
    } else {
      (*news->mutable_versions())[entry->first] = entry->second.version;
      ++entry;
    }
  }
  news->set_source(source_);
  news->set_forgotten(forgotten_);
}

void LogNews::Hear(const proto::RecentEntries& news) {
  {
    const MutexLock lock(&mutex_);
    const bool has_gap = std::exchange(heard_source_, news.source()) != news.source() ||
                         heard_version_ < news.forgotten();
    if (has_gap) {
      grown_.are_all = true;
      heard_version_ = news.forgotten();
    }
    const uint64_t known = heard_version_;
    for (const auto& [log, version] : news.versions()) {
      if (version > known) grown_.logs.insert(log);
      heard_version_ = std::max(heard_version_, version);
    }
    if (!has_gap && heard_version_ == known) return;
  }
  on_heard_();
}

LogNews::Grown LogNews::Take() {
  const MutexLock lock(&mutex_);
  return std::exchange(grown_, {});
}

}  // namespace varve
