// Whose turn it is to commit to a lake, for clients that number snapshots themselves.
//
// DuckLake's clients read the newest snapshot, write the next one with its number, and begin again
// when somebody else took the number first. Many at once would burn their retries on each other. So
// a transaction that writes a snapshot waits until the one before it has ended, first come, first
// served. Where it was too late, its session takes the turn before it reads: then the number is
// still free when it writes. It goes on to do so as long as others wait behind it.
//
// It is a courtesy, not a lock: what is committed is right without it. Whoever holds the turn for
// too long loses it to the next.
//
// Thread-safety: any thread.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "absl/time/time.h"

namespace varve::sql {

class CommitTurn {
 public:
  // The time after which the next one need not wait any longer: for one that writes, and for one
  // that has read the newest snapshot and may be about to.
  static constexpr absl::Duration kLongestTurn = absl::Seconds(2);
  static constexpr absl::Duration kLongestReading = absl::Milliseconds(100);

  class Turn;
  // Ends the turn when its last copy goes.
  using Token = std::shared_ptr<const Turn>;

  // Waits for the turn. `is_cancelled` is asked now and then; null comes back if it says so.
  Token Take(absl::Duration longest, const std::function<bool()>& is_cancelled);
  // Takes a place in the queue, for who does something else until Turn::HasCome. `wake` is called
  // when it may have; it should only pass that on. Whoever has the turn too long is not noticed
  // unless somebody asks.
  Token Join(absl::Duration longest, std::function<void()> wake);
  // Whether others wait for the turn that somebody has.
  bool IsWanted() const;

 private:
  struct Waiting {
    uint64_t ticket = 0;
    absl::Duration longest;
    std::function<void()> wake;
  };
  struct Queue {
    std::mutex mutex;
    std::condition_variable moved;
    std::deque<Waiting> waiting;  // the first one has the turn
    uint64_t next = 1;
    // When the first one took notice that it has the turn; nullopt: it has not yet, and cannot lose
    // it.
    std::optional<absl::Time> began;

    // Require, all: the mutex is held.
    std::deque<Waiting>::iterator Find(uint64_t ticket);
    void Leave(uint64_t ticket);
    // Whether it has the turn, or has lost it again; else how long it need not ask.
    bool HasCome(uint64_t ticket, absl::Duration* pause);
  };

  std::shared_ptr<Queue> queue_ = std::make_shared<Queue>();
};

class CommitTurn::Turn {
 public:
  Turn(std::shared_ptr<Queue> queue, uint64_t ticket) : queue_(std::move(queue)), ticket_(ticket) {}
  ~Turn();
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  // Whether it is there, or is over already.
  bool HasCome() const;
  // From now on it writes.
  void Write() const;

 private:
  friend class CommitTurn;
  const std::shared_ptr<Queue> queue_;
  const uint64_t ticket_;
};

// How a session fares against others that commit, and so whether it takes the turn before it reads.
// Thread-safety: none.
class CommitRaces {
 public:
  // Another one had the number of its snapshot first.
  void NoteLost() {
    lost_ = std::min(lost_ + 1, 10);
    is_last_lost_ = true;
  }
  // A transaction was committed. `is_wanted`: others waited for the turn.
  void NoteWon(bool is_wanted) {
    is_last_lost_ = false;
    alone_ = is_wanted ? 0 : alone_ + 1;
    lost_ = alone_ >= kAlone ? 0 : std::min(lost_, 1);
  }
  // For how long it has the turn before it writes; zero: it takes it then. It doubles with each
  // race lost in a row, so that a client on a slow machine, or far away, gets its snapshot in the
  // end.
  absl::Duration reading_turn() const {
    return lost_ == 0 ? absl::ZeroDuration()
                      : std::min(CommitTurn::kLongestReading * (1 << (lost_ - 1)),
                                 CommitTurn::kLongestTurn);
  }

 private:
  friend class LostRaces;
  // After so many transactions for whose turn nobody waited, it races again.
  static constexpr int kAlone = 16;
  int lost_ = 0;  // since it won last
  int alone_ = 0;
  bool is_last_lost_ = false;
};

// Races that were lost by sessions that have ended. A client that connects anew for each try would
// else never take the turn, and starve beside those that do; DuckDB 1.5 becomes one when its server
// was away for a while. Clients are known by where they come from, so others from there take the
// turn, too, for their first transaction. Thread-safety: any thread.
class LostRaces {
 public:
  void NoteEnded(const std::string& client, const CommitRaces& races);
  // What a new session begins with.
  CommitRaces Of(const std::string& client) const;

 private:
  // Longer than a client pauses between two tries.
  static constexpr absl::Duration kRemembered = absl::Seconds(10);
  struct Lost {
    int races = 0;
    absl::Time until;
  };
  mutable std::mutex mutex_;
  std::map<std::string, Lost> of_client_;
};

}  // namespace varve::sql
