// Commits that are on this machine's disk and acknowledged, and that the shared log has not got
// yet.
//
// Each lies in the row store under a key of its own, which the commit's own batch writes: it is
// there if and only if the commit is. Their origin is the time of writing in which they were made,
// and in it they are counted from 1. What the log has got of an origin stands in every catalog that
// follows it, so whoever was passed over finds out which of his commits came through.
//
// Thread-safety: any thread; one Write at a time (the caller holds the commit lock).
#pragma once

#include <rocksdb/write_batch.h>

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/shared_log.h"
#include "store/row_store.h"

namespace varve {

class WaitingCommits {
 public:
  // Finds those of a catalog that was just opened.
  absl::Status Read(const RowStore& row_store);
  // Of a catalog that begins a log with all it has: nothing waits.
  absl::Status Forget(RowStore* row_store);

  // This process writes from now on, under this name. Requires: nothing waits.
  void Begin(std::string origin);
  // Another one has taken over: no commit is taken until Begin.
  void End();
  // The process ends.
  void Close();
  bool is_open() const;

  // Waits as long as the oldest one has been waiting for `most`, or there are too many bytes.
  // Unavailable: that was for half a minute.
  absl::Status WaitForRoom(absl::Duration most) const;
  // Writes a commit to the row store, without a sync. Errors: Aborted (another process writes now;
  // nothing was written), those of RowStore::Write.
  absl::Status Write(RowStore* row_store, rocksdb::WriteBatch* batch);

  // All, without their batch; `origin` is empty if there are none.
  WaitingGroup All() const;
  // The next ones for an entry. The batch is RocksDB's, and says what the log has of the origin
  // then.
  absl::StatusOr<WaitingGroup> Next(const RowStore& row_store) const;
  // Adds to the batch that the log has those up to `last`.
  void PutLogged(const RowStore& row_store, uint64_t last, rocksdb::WriteBatch* batch) const;
  // That batch is written.
  void Remove(uint64_t last);

  // Until some wait that can be sent. false: Close was called.
  bool WaitForSome() const;
  // Until none waits, for at most so long, or until End. Whether none does.
  bool WaitForNone(absl::Duration longest) const;
  // The same for those that wait now.
  bool WaitUntilSent(absl::Duration longest) const;

  struct Lag {
    uint64_t commits = 0;
    uint64_t bytes = 0;
    absl::Duration time;  // since the oldest was acknowledged
    uint64_t sent = 0;    // commits that wait no more, since the process began
  };
  Lag lag() const;

 private:
  struct Commit {
    uint64_t bytes = 0;
    absl::Time time;
  };
  Lag LagNow() const;  // with mutex_ held

  mutable std::mutex mutex_;
  mutable std::condition_variable changed_;
  std::string origin_;
  uint64_t first_ = 1;  // the number of the oldest
  std::deque<Commit> commits_;
  uint64_t bytes_ = 0;
  uint64_t sent_ = 0;
  bool has_ended_ = true;
  bool is_closed_ = false;
};

// What a catalog that was set aside has, and another one, which has followed the log, has not.
struct LostCommits {
  uint64_t commits = 0;
  uint64_t after_csn = 0;  // the last commit before them
};
absl::StatusOr<LostCommits> FindLostCommits(const RowStore& aside, const RowStore& followed);

}  // namespace varve
