// When a session takes the commit turn (catalog/commit_turn.h).
#pragma once

#include <algorithm>
#include <map>
#include <mutex>
#include <string>

#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/commit_turn.h"

namespace varve::sql {

using varve::CommitTurn;

// How a session fares against others that commit, and so whether it takes the turn before it reads.
// Thread-safety: none.
class CommitRaces {
 public:
  // Another one had the number of its snapshot first.
  void NoteLost() {
    lost_ = std::min(lost_ + 1, 10);
    is_last_lost_ = is_retrying_ = true;
  }
  // A transaction was committed. `is_wanted`: others waited for the turn.
  void NoteWon(bool is_wanted) {
    is_last_lost_ = is_retrying_ = false;
    alone_ = is_wanted ? 0 : alone_ + 1;
    lost_ = alone_ >= kAlone ? 0 : std::min(lost_, 1);
  }
  void NoteGivenUp() { is_retrying_ = false; }
  // Whether its next transaction is likely to be a retry.
  bool is_retrying() const { return is_retrying_; }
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
  bool is_retrying_ = false;  // also after a loss on another connection
};

// Whether a session that has a reading turn takes it in this lake. With the turn it waits until the
// commit before is durable, and so do all behind it. Where that takes a request to an object store,
// it is faster to lose the race and let the retry read early (early_reads.h).
bool TakesTurnToRead(const Catalog& catalog, bool is_retry);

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
