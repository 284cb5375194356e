// Tracks whether clients may still send queries that belong to a commit, so that a server that
// stops or steps down does not cut them off.
//
// After a flush of inlined rows is committed, DuckDB looks for superseded inlined tables and drops
// them, in several transactions on any pooled or new connection. If one of these fails, it deletes
// the data files of the committed flush. Nothing identifies a client across connections or marks
// its last query, so each commit opens a window of time.
//
// Thread-safety: any thread. Ownership: a server's, shared by all its sessions.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>

#include "absl/status/status.h"

namespace varve::sql {

class CommitFollowUps {
 public:
  using Token = std::shared_ptr<const void>;

  // --- For sessions ---

  // Held until the transaction ends.
  Token RegisterTransaction() const;
  // A transaction with changes commits.
  void NoteCommit();
  // Runs the commit of a flush, which returns when it is durable. 57P01 after RefuseFlushes.
  absl::Status RunFlush(const std::function<absl::Status()>& commit);
  // A statement has run. One on an inlined table extends the window of a flush, up to a limit.
  void NoteStatement(std::string_view text);

  // --- For the server ---

  // Expires when the transactions that are open now have ended. Call once.
  std::weak_ptr<const void> WatchOpenTransactions();
  void RefuseFlushes();
  bool HasRecentCommit() const;
  // The window is shorter while no client is connected.
  bool HasUnfinishedFlush(bool has_clients) const;

 private:
  using Clock = std::chrono::steady_clock;

  mutable std::mutex mutex_;
  Token open_transactions_ = std::make_shared<char>();
  bool refuses_flushes_ = false;
  int committing_flushes_ = 0;
  Clock::time_point last_commit_ = Clock::time_point::min();
  Clock::time_point last_flush_ = Clock::time_point::min();
  Clock::time_point last_follow_up_ = Clock::time_point::min();  // or the flush itself
};

}  // namespace varve::sql
