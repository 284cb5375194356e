// The one door for batches into a live catalog.
//
// A group of commits is one batch. The log writes it to the row store (Append), so that the next
// group can be put together on top of it, and makes it durable as its kind of log means that,
// together with others (Sync); only then do readers see it (commit_queue.h). Beside the row store's
// own log there is one that many machines share (replication/shared_commit_log.h).
//
// A failure of Append or Sync is the last: nothing that was not durable by then becomes so for this
// catalog (docs/decisions/0012).
//
// Thread-safety: one Append at a time (the caller holds the commit lock), and one Sync beside it;
// all else from any thread.
#pragma once

#include <rocksdb/write_batch.h>

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "mvcc/visibility.h"
#include "store/row_store.h"

namespace varve {

class CommitLog {
 public:
  virtual ~CommitLog() = default;

  // Adds the batch, whose last commit is `csn`.
  virtual absl::Status Append(RowStore* store, rocksdb::WriteBatch* batch, Csn csn) = 0;
  // Makes the batches durable up to the one that ends with `csn`. After a failure it still says, at
  // once, what has become of each: OK of those that are durable.
  virtual absl::Status Sync(RowStore* store, Csn csn) = 0;
  // Whether commits wait for Sync also where the SyncMode spares them the disk.
  virtual bool needs_sync() const { return false; }
  // How long a sync may wait for committers that are expected: worth it if it takes much longer.
  virtual absl::Duration GatheringTime() const { return absl::ZeroDuration(); }

  // FailedPrecondition: commits are made elsewhere. Aborted: they were made here, and are no more.
  virtual absl::Status CheckWritable() const { return absl::OkStatus(); }

  // Call it before a file is deleted because of what the catalog says. OK: neither a power failure
  // nor a failover can take back the commits so far, and no other writer has added any.
  virtual absl::Status Confirm(RowStore* store);

  // Of a shared log; empty for any other.
  virtual std::string url() const { return ""; }
  // How far back point-in-time recovery reaches.
  virtual absl::Duration recovery_period() const { return absl::ZeroDuration(); }
  // Whether the row store has later commits that nobody has told the catalog of. An error says why
  // the catalog can no longer be read.
  virtual absl::StatusOr<bool> HasCommitsAfter(Csn /*csn*/) const { return false; }

  // What may take long, and is done before the commit lock is taken. An error refuses one commit.
  // Waits until the log has room for more …
  virtual absl::Status WaitForRoom() { return absl::OkStatus(); }
  // … takes a new columnar file, which a commit is about to name.
  virtual absl::Status AddColumnarFile(uint64_t /*number*/, uint64_t /*bytes*/) {
    return absl::OkStatus();
  }
};

// The row store's own log.
class LocalCommitLog : public CommitLog {
 public:
  // `leaves_shared_log`: the catalog has followed a shared log until now, and goes its own way with
  // the first commit.
  explicit LocalCommitLog(bool leaves_shared_log) : leaves_shared_log_(leaves_shared_log) {}
  absl::Status Append(RowStore* store, rocksdb::WriteBatch* batch, Csn csn) override;
  absl::Status Sync(RowStore* store, Csn /*csn*/) override { return store->SyncLog(); }

 private:
  bool leaves_shared_log_;
};

}  // namespace varve
