// The commit log of a catalog whose log is in an object store.
//
//   follows ──BeginWriting──► writes ──a successor, no clear answer, a failed disk──► has ended
//
// It never goes back: the process goes on with another Catalog (catalog_copy.h). That also keeps
// two locks apart. Who follows holds the link's mutex and waits for the commit lock, a commit does
// it the other way round; but of one Catalog all the former come before all the latter.
//
// A DuckLake client has to read the commit before its own, so if that reached the row store only
// after the object store, every request would carry one commit. Append therefore writes a batch
// *tentatively*, with its undo record (store/undo_records.h), and Sync makes one entry of all that
// were written while the last one was under way. Batches whose record would be dear go the plain
// way: to the store first, with the commit lock held.
//
// With a lag, commits are durable when the disk has them, and are sent behind (waiting_commits.h).
//
// Thread-safety: as CommitLog. Ownership: shares the link. Private to replication/.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "catalog/commit_log.h"
#include "replication/log_link.h"

namespace varve {

class SharedCommitLog : public CommitLog {
 public:
  enum class Phase : uint8_t { kFollows, kWrites, kHasEnded };

  // `lag`: SharedCatalogOptions::commit_lag.
  SharedCommitLog(std::shared_ptr<LogLink> link, std::optional<absl::Duration> lag)
      : link_(std::move(link)), lag_(lag) {}

  Phase phase() const { return phase_; }
  // Requires: it follows; the link's mutex is held, and its log has just taken over.
  void BeginWriting();
  // New commits wait until then, by SteadyNow, or until it ends.
  void HoldBack(absl::Time until);
  // No commit is taken or sent from now on. The first reason counts.
  void End(const absl::Status& why);
  // Requires: it has ended.
  absl::Status why_ended() const;

  // Ends it if another writer has taken over. Requires: the link's mutex is held.
  absl::Status LookForSuccessor();

  // Errors of both: Aborted (the commits are not in the log, and never will be), Unavailable
  // (nobody knows yet), those of the row store.
  absl::Status Append(RowStore* row_store, rocksdb::WriteBatch* batch, Csn csn) override;
  absl::Status Sync(RowStore* row_store, Csn csn) override;

  bool needs_sync() const override { return !lag_.has_value(); }
  absl::Duration GatheringTime() const override;
  absl::Status CheckWritable() const override;
  absl::Status Confirm(RowStore* row_store) override;
  std::string url() const override { return link_->store->url(); }
  absl::Duration recovery_period() const override {
    return absl::Seconds(link_->recovery_seconds.load());
  }
  absl::Status WaitForRoom() override;
  absl::Status AddColumnarFile(uint64_t number, uint64_t bytes) override;

 private:
  struct Unsent {
    Csn csn = 0;
    std::string batch;
  };

  // Makes an entry of the unsent batches up to `csn`, and then writes `local` to the row store,
  // together with that the log has them.
  absl::Status Send(RowStore* row_store, Csn csn, rocksdb::WriteBatch* local);
  absl::Status AppendEntry(RowStore* row_store, Csn csn, rocksdb::WriteBatch* local);
  absl::Status EndOnError(absl::Status status);

  const std::shared_ptr<LogLink> link_;
  const std::optional<absl::Duration> lag_;
  std::atomic<Phase> phase_ = Phase::kFollows;
  std::atomic<int64_t> entry_microseconds_ = 0;  // what the last one took

  std::mutex send_mutex_;  // taken before the link's; of the next two
  Csn logged_ = 0;         // the log has all commits up to this one …
  Csn in_doubt_ = 0;       // … and may have those up to this one

  mutable std::mutex mutex_;  // taken last; of what follows
  std::deque<Unsent> unsent_;
  size_t unsent_bytes_ = 0;
  absl::Status why_ended_;
  absl::Time held_until_ = absl::InfinitePast();
  std::condition_variable ended_;
};

}  // namespace varve
