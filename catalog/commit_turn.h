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
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include "absl/time/time.h"
#include "catalog/commit_listener.h"

namespace varve {

class CommitTurn : public CommitListener {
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
  // Whether it has lasted too long, and the next one has gone on.
  bool IsOver() const;
  // From now on it writes. It gets more time for so many changed rows that the server is about to
  // commit: a large commit would else lose its snapshot id to small ones at every try.
  void Write(uint64_t changes = 0) const;

 private:
  friend class CommitTurn;
  const std::shared_ptr<Queue> queue_;
  const uint64_t ticket_;
};

}  // namespace varve
