// Numbers of sequences in memory: those taken from a lake ahead of their use, and those a session
// has had.
//
// Thread-safety: SequenceNumbers any thread, SequenceValues one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "sql/values/pg_type.h"

namespace varve::sql {

class SequenceNumbers {
 public:
  // The next number held for a sequence; nullopt: none is left.
  std::optional<int64_t> Take(std::string_view sequence) {
    const std::lock_guard lock(mutex_);
    const auto found = held_.find(sequence);
    if (found == held_.end() || found->second.count == 0) return std::nullopt;
    Held& held = found->second;
    const int64_t number = held.next;
    if (--held.count > 0) held.next += held.increment;
    return number;
  }
  // The first number that is not given out yet, if the lake's next one is `stored`.
  int64_t FirstUnused(std::string_view sequence, int64_t stored) {
    const std::lock_guard lock(mutex_);
    const auto found = held_.find(sequence);
    return found == held_.end() ? stored : found->second.FirstUnused(stored);
  }
  // The same, and those from it on are no longer given out.
  int64_t TakeBack(std::string_view sequence, int64_t stored) {
    const std::lock_guard lock(mutex_);
    const auto held = held_.extract(std::string(sequence));
    return held.empty() ? stored : held.mapped().FirstUnused(stored);
  }
  // How many to take next: more of a sequence that many are taken of, since each time is a commit.
  int64_t CountToTake(std::string_view sequence) {
    constexpr int64_t kFewest = 32;
    constexpr int64_t kMost = 1024;
    const std::lock_guard lock(mutex_);
    int64_t& taken = held_[std::string(sequence)].taken;
    taken = std::clamp(2 * taken, kFewest, kMost);
    return taken;
  }
  void Hold(std::string_view sequence, int64_t next, int64_t increment, int64_t count) {
    const std::lock_guard lock(mutex_);
    Held& held = held_[std::string(sequence)];
    held.next = next;
    held.increment = increment;
    held.count = count;
  }
  void Forget(std::string_view sequence) {
    const std::lock_guard lock(mutex_);
    held_.erase(std::string(sequence));
  }

 private:
  struct Held {
    int64_t next = 0;
    int64_t increment = 0;
    int64_t count = 0;
    int64_t taken = 0;  // the last time

    int64_t FirstUnused(int64_t stored) const {
      return next + static_cast<__int128>(count) * increment == stored ? next : stored;
    }
  };
  std::mutex mutex_;  // of what follows
  std::map<std::string, Held, std::less<>> held_;
};

struct SequenceValues {
  std::map<Oid, int64_t> last_of;  // currval, by sequence
  std::optional<Oid> last;         // the sequence of lastval
};

}  // namespace varve::sql
