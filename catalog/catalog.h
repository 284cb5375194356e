// A versioned catalog: opening it, reading it at a snapshot, changing it.
//
// Thread-safety: every method may be called from any thread. Ownership: the Catalog owns the row
// store and the lock on the catalog's directory; read views keep the store open on their own.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <typeinfo>

#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "catalog/change_set.h"
#include "catalog/read_view.h"
#include "store/sync_mode.h"

namespace rocksdb {
class FileSystem;
class WriteBatch;
}  // namespace rocksdb

namespace varve {

class ColumnarTier;
class CommitLog;
class CommitListener;
class RecentCommits;
class RowStore;
class TierMaintenance;
class Transaction;
class ViewRegistry;
struct CommitRequest;
struct MemorySet;
struct TransactionOptions;

// When MemRowSets are rebuilt from the change log (catalog_memory.h). Until they are, and
// without them, the row store answers everything.
enum class MemoryMode : uint8_t {
  kAfterOpening,  // by a thread of their own
  kOnDemand,      // by WaitForMemory
};

struct CatalogOptions {
  // Opens beside a running writer, takes no lock, writes nothing.
  bool read_only = false;
  // Of such a one: how long it waits for a shared log to confirm the writer's last commits, which
  // may yet be taken back (store/undo_records.h). Zero: they are read as they are, as in
  // checkpoints.
  absl::Duration waits_for_log = absl::Seconds(5);
  // When a commit is on disk, and how long kInterval lets it wait.
  SyncMode sync = SyncMode::kAlways;
  absl::Duration sync_interval = absl::Milliseconds(100);
  // Where commits go (commit_log.h); null: to the row store's own log.
  std::shared_ptr<CommitLog> log;
  // Memory for cached blocks of the row store, in bytes.
  uint64_t block_cache_bytes = uint64_t{256} << 20;
  MemoryMode memory = MemoryMode::kAfterOpening;
  // When MemRowSets exceed this many bytes, a background thread flushes them and compacts the
  // files. Applies to Open for writing with kAfterOpening. 0: the caller flushes, or runs its own
  // TierMaintenance (upkeep/maintenance.h).
  uint64_t memrowset_budget_bytes = uint64_t{256} << 20;
  // What the row store reads and writes through, for tests that make it fail; null: the default
  // one (see RowStoreOptions).
  std::shared_ptr<rocksdb::FileSystem> file_system;
  // … columnar files are read and written through, for those that lie elsewhere; null: the same.
  std::shared_ptr<rocksdb::FileSystem> columnar_file_system;
};

class Catalog {
 public:
  // Opens an existing catalog. Errors: NotFound (no catalog there), FailedPrecondition (a newer
  // format), Unavailable (open in another process: the message says which and how to read beside
  // it), DataLoss (damaged).
  static absl::StatusOr<std::unique_ptr<Catalog>> Open(const std::string& path,
                                                       const CatalogOptions& options = {});

  // The same on a row store that is open already; of the options, those about it do not count.
  // Requires: no other Catalog on it takes commits or makes columnar files any more.
  static absl::StatusOr<std::unique_ptr<Catalog>> Over(std::shared_ptr<RowStore> store,
                                                       const CatalogOptions& options);

  // The catalog of a branch or tag; see refs/open_refs.h.
  struct RefParts {
    Catalog* main = nullptr;  // outlives it
    std::shared_ptr<CommitLog> log;
    std::shared_ptr<const CatalogState> state;
    std::shared_ptr<const MemorySet> memory_at_fork;  // null: it is rebuilt in the background
  };
  static absl::StatusOr<std::unique_ptr<Catalog>> OfRef(RefParts parts);
  // Of a ref's catalog, main's; else null.
  Catalog* main() const;

  ~Catalog();
  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  // Of a catalog that is open read-only: goes on to the state the writer has acknowledged by now;
  // later calls of Current, At and AtTime show it. Views taken before stay as they are, each on the
  // instance of the database it was taken from; an instance closes with its last view. May keep a
  // second instance open, to catch up with next time (store_follower.h). A catalog that is open for
  // writing is its own latest state: nothing happens. On error the catalog shows what it showed
  // before. Errors: those of Open, FailedPrecondition (another catalog stands at the path now).
  absl::Status Refresh();

  // Waits until the MemRowSets are there: views taken afterwards have them. The error says why they
  // are not: then everything is answered by the row store.
  absl::Status WaitForMemory();

  // Puts empty MemRowSets in front of those there are, which take no more changes from then on, and
  // returns the state in which they are so. Requires: the MemRowSets are there.
  absl::StatusOr<std::shared_ptr<const CatalogState>> FreezeMemory();

  // The state at the latest snapshot.
  ReadView Current() const;
  // The latest state with what is written and not durable yet: for who commits on top of it.
  // Nothing of it may be relied on before WaitForPublication; a commit that is based on it waits by
  // itself.
  ReadView Written() const;
  // Waits until the view's state is durable. Errors: that of a sync that failed.
  absl::Status WaitForPublication(const ReadView& view);
  // The state at a snapshot that exists and is retained. The error names the nearest ones that are.
  absl::StatusOr<ReadView> At(SnapshotId snapshot) const;
  // The state at the latest retained snapshot whose time is at or before `time`.
  absl::StatusOr<ReadView> AtTime(absl::Time time) const;

  // Commits a set of changes as one. When this returns OK they are durable and visible to new
  // views. On error no view of this process ever shows them, but for those that Written gave before
  // a sync failed; after an I/O error of the log, which also stops further commits until the
  // catalog is opened again, they may then turn out to be there as a whole. Checks what the store's
  // invariants need: no begin or end above the resulting last snapshot, no overlapping intervals of
  // one handle, no second live version, only known relations and rows of the right shape.
  absl::Status Apply(const ChangeSet& changes);

  const std::string& path() const;
  const std::string& uuid() const;
  // The row store underneath, for tests and measurements. Writing to it goes past the commit lock.
  RowStore& store();

  // --- For what changes the catalog, or keeps something of it up to date ---

  // FailedPrecondition when the catalog is open read-only; those of CommitLog::CheckWritable.
  absl::Status CheckWritable() const;
  bool takes_commits() const { return CheckWritable().ok(); }
  CommitLog& commit_log() const;
  // Puts a commit together under the commit lock and commits it, with others if some wait.
  absl::Status Commit(const CommitRequest& request);
  // Takes over a batch that another process has committed, as it left its commit log. Views taken
  // afterwards see it. Requires: the catalog is in the state that the batch was made for.
  absl::Status Replay(rocksdb::WriteBatch* batch);
  // Runs `work` while nobody commits and all that was written is published.
  absl::Status WithoutCommits(const std::function<absl::Status()>& work) const;
  // The latest published state. Unlike a view it holds no snapshot back.
  std::shared_ptr<const CatalogState> LatestState() const;
  // The snapshots that views of this process hold.
  ViewRegistry& views() const;
  // What was committed while transactions are open.
  RecentCommits& recent_commits() const;
  // The listener of this type: made when it is first asked for, and kept as long as the catalog.
  template <std::derived_from<CommitListener> Listener>
  Listener& listener() const {
    return static_cast<Listener&>(FindListener(
        typeid(Listener),
        []() -> std::unique_ptr<CommitListener> { return std::make_unique<Listener>(); }));
  }
  // Where columnar files are made (upkeep/flush.h, upkeep/compaction.h).
  ColumnarTier& columnar_tier() const;

  // --- Earlier spellings, defined in compat/ ---

  struct InitOptions {
    std::string data_path;
    bool encrypted = false;
    absl::Time now = absl::Now();
    std::string schema_uuid;
  };
  // CreateCatalog (bootstrap.h) for DuckLake 1.0.
  static absl::Status Init(const std::string& path, const InitOptions& options);
  // BeginTransaction (lake/transaction.h).
  absl::StatusOr<Transaction> Begin();
  absl::StatusOr<Transaction> Begin(const TransactionOptions& options);

 private:
  // The last step of opening for writing. Defined in upkeep/maintenance.cc.
  void StartMaintenance(const CatalogOptions& options);
  // Publishes what was written to the row store past the commit queue. Requires: WithoutCommits.
  absl::Status ReadOn();
  CommitListener& FindListener(const std::type_info& type,
                               std::unique_ptr<CommitListener> (*make)()) const;
  struct State;
  explicit Catalog(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
  std::shared_ptr<TierMaintenance> maintenance_;  // uses state_, so it is destroyed first
};

// The main of a ref's catalog; a main is its own.
inline const Catalog& MainOf(const Catalog& catalog) {
  return catalog.main() == nullptr ? catalog : *catalog.main();
}

}  // namespace varve
