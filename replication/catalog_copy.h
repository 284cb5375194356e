// One process' copy of a shared catalog: how its directory is made and opened, follows the log,
// comes to write, and ceases to. When these things happen is up to its owner (shared_catalog.h).
//
// When a time of writing has ended, batches that the log has not got are taken back, and another
// Catalog is opened on the same row store. So no MemRowSet, cache or transaction that has seen them
// outlives them; who still holds the old Catalog reads what it had published.
//
// Thread-safety: any thread. Ownership: shares the catalog, which may outlive it, and then commits
// as before. Private to replication/.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "replication/flush_cleanup.h"
#include "replication/log_link.h"
#include "replication/shared_catalog_options.h"
#include "replication/shared_commit_log.h"

namespace varve {

class CatalogCopy {
 public:
  // Caught up, and the writer if the options say so. Errors: as SharedCatalog::Open.
  static absl::StatusOr<std::unique_ptr<CatalogCopy>> Open(SharedCatalogOptions options);
  // As it stood after a slot. Errors: as SharedCatalog::OpenAt.
  static absl::StatusOr<std::shared_ptr<Catalog>> OpenAt(SharedCatalogOptions options,
                                                         uint64_t slot);

  std::shared_ptr<Catalog> catalog() const;
  LogLink& link() const { return *link_; }
  bool is_writer() const;
  // As SharedCatalog::has_to_reopen.
  bool has_to_reopen() const;

  // --- Of a follower; nothing happens at the writer ---

  // `looks_for_bases`: also finds out whether the next slot is missing because it was removed.
  // DataLoss: it is missing, and later ones are there.
  absl::Status CatchUp(bool looks_for_bases);
  // Asks a writer that is faster to make way (writer_sign.h).
  // `is_planned`: the writer may be alive, and its clients get to finish a flush (flush_cleanup.h).
  absl::Status TakeOver(bool is_planned = false);
  // Takes over only in this slot: Aborted if a writer or another follower has filled it.
  absl::Status TakeOverAt(uint64_t slot);
  absl::Status AwaitFlushCleanup();
  // Takes over from itself, and from nobody else: Aborted.
  absl::Status WriteOn();
  // Tries once more to open columnar files that could not be had.
  absl::Status OpenMissing();

  // --- Of the writer; nothing happens at a follower ---

  // A request that is under way will tell, too; so there is no look then, unless it `waits`.
  absl::Status LookForSuccessor(bool waits = false);
  // New commits wait for a successor until then, by SteadyNow.
  void HoldBackCommits(absl::Time until);
  // The commits that wait (waiting_commits.h).
  absl::Status Send();
  // If there are enough entries since the last one; then removes what that makes superfluous.
  // One thread at a time.
  absl::Status MakeBaseIfDue();
  // Makes a base if the store has lost an object that a new copy would need.
  absl::Status Scrub();

  // Takes no more commits, and gives up on a store that does not answer.
  void Close();
  // Requires: it is closed. nullopt: it cannot go on from there.
  std::optional<ClosedLog> Remains(bool writes) const;

 private:
  static absl::StatusOr<std::unique_ptr<CatalogCopy>> Connect(SharedCatalogOptions options);
  CatalogCopy(SharedCatalogOptions options, std::unique_ptr<ObjectStore> store);

  // false: the options do not say how the directory stands.
  absl::StatusOr<bool> Resume();
  absl::Status BeginLog();
  absl::Status JoinLog();
  absl::Status CatchUpOrTakeOver();
  // If another process was the last to write, it is watched for two heartbeats.
  absl::StatusOr<bool> HasOtherWriter();
  absl::Status Probe();

  absl::StatusOr<std::shared_ptr<RowStore>> OpenRows() const;
  absl::Status OpenDirectory();
  void CloseDirectory();
  absl::Status OpenCatalog(std::shared_ptr<RowStore> row_store);
  // From now on entries of other lakes are refused; empty: of none.
  void ExpectLake(std::string uuid);

  std::shared_ptr<SharedCommitLog> commit_log() const;
  // Runs `work` with the link to itself, unless this is the writer.
  absl::Status AsFollower(const std::function<absl::Status(SharedLog&)>& work);
  absl::Status FollowAgain();
  absl::Status FollowFlushCleanup(SharedLog& log);
  absl::Status TakeOverIf(const std::function<absl::Status()>& may_try);

  const SharedCatalogOptions options_;
  const std::shared_ptr<LogLink> link_;
  // Taken first: while it follows, changes its role, or makes a base. Of the next two.
  std::mutex role_mutex_;
  bool is_probed_ = options_.is_led;  // its leader lies in the same store
  bool asks_for_way_ = false;
  FlushCleanupWait flush_cleanup_;
  uint64_t first_slot_ = 0;  // of a log that it has begun

  mutable std::mutex mutex_;  // taken last; of what follows
  std::shared_ptr<SharedCommitLog> commit_log_;
  std::shared_ptr<Catalog> catalog_;
};

}  // namespace varve
