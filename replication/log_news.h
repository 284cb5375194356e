// Tells followers in one request which of a server's many logs have grown.
//
// The writer numbers its entries, and lists the logs of the last minute in its heartbeat
// (writer_sign.h). A follower that has missed more than that takes all logs for grown. The news
// only decide when a follower looks; without them, it polls.
//
// Thread-safety: any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/uuid.h"

namespace varve {

namespace proto {
class RecentEntries;
}  // namespace proto

class LogNews {
 public:
  // `on_heard` is called when Take has something. It should only pass that on.
  explicit LogNews(std::function<void()> on_heard) : on_heard_(std::move(on_heard)) {}

  // --- Of the writer; times are by SteadyNow ---

  // Returns whether it should be told at once, because nobody polls this log.
  bool NoteEntry(const std::string& log, absl::Time now);
  bool has_untold() const { return has_untold_; }
  void Tell(absl::Time now, proto::RecentEntries* news);

  // --- Of a follower ---

  void Hear(const proto::RecentEntries& news);
  struct Grown {
    bool are_all = false;
    std::set<std::string> logs;
  };
  // Since the last call.
  Grown Take();
  // Whether a writer that tells them lives.
  bool are_coming() const { return are_coming_; }
  void SetComing(bool are_coming) { are_coming_ = are_coming; }

 private:
  struct LastEntry {
    uint64_t version = 0;
    absl::Time time = absl::InfinitePast();
  };

  const std::function<void()> on_heard_;
  const std::string source_ = RandomUuid();
  std::atomic<bool> has_untold_ = false;
  std::atomic<bool> are_coming_ = false;

  Mutex mutex_;
  std::map<std::string, LastEntry> recent_ ABSL_GUARDED_BY(mutex_);
  uint64_t version_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t forgotten_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string heard_source_ ABSL_GUARDED_BY(mutex_);
  uint64_t heard_version_ ABSL_GUARDED_BY(mutex_) = 0;
  Grown grown_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
