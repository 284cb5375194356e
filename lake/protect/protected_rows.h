// A RowTransaction as DuckLake clients see it, such that their maintenance destroys nothing that
// the lake still needs.
//
// A client deletes files itself and tells the catalog afterwards, or never. So safety depends on
// what it reads (docs/decisions/0025-file-safety.md):
//
//   hide     The deletion queue does not show held files (catalog/upkeep/deletion_queue.h).
//            ducklake_snapshot does not show snapshots that are no longer retained.
//   keeper   Computed rows name the held files, so that they are not orphans (keeper_rows.h).
//   skip     DELETE skips a pinned snapshot, and a dropped schema that a table row still names.
//            The rest of the client's expiry then keeps what these need.
//   bucket   Computed rows keep a filter from skipping files that lie in no bucket (bucket_rows.h).
//
// A branch shows an empty deletion queue, has keeper rows for the files of main and of other refs,
// and skips every snapshot.
//
// Thread-safety: as RowTransaction. Ownership: borrows the catalog and the transaction.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/steady_time.h"
#include "catalog/catalog.h"
#include "catalog/overlay_scan.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/files/clean_ups.h"
#include "lake/files/orphan_searches.h"
#include "lake/files/ownership.h"
#include "lake/files/relocations.h"
#include "lake/protect/large_expiry.h"
#include "lake/protect/released_files.h"

namespace varve {

class ProtectedRows {
 public:
  ProtectedRows(const Catalog* catalog, RowTransaction* rows)
      : catalog_(*catalog), rows_(*rows), expiry_(rows) {}

  const Catalog& catalog() const { return catalog_; }
  // Whether the commit is a large expiry, which leaves DeferredWork::kExpiry.
  bool leaves_expired_rows() const { return expiry_.is_taken_over(); }

  // A client that has missed a relocation may neither add nor delete files (also stale_clients.h).
  // `of_client` outlives this.
  void TrackDataPath(DataPathKnowledge* of_client) { knowledge_ = of_client; }
  absl::Status CheckKnowsDataPath() const;

  // Other lakes are known by their owner records. `check` fails for one that may have none.
  void SetNeighborCheck(std::function<absl::Status()> check) {
    check_neighbors_ = std::move(check);
  }
  // FailedPrecondition: a client would take needed files for orphans. With an ownership that hides
  // orphans, it is safe only if it reads the keeper rows, which then name every stored file.
  absl::StatusOr<FileOwnership> AdmitOrphanSearch() const;

  // On a server that uses the lake's storage, clients delete files only under its owner record.
  void set_uses_storage(bool uses_storage) { uses_storage_ = uses_storage; }

  // Other clients search for orphans in another way (keeper_rows.h).
  void set_is_duckdb(bool is_duckdb) { is_duckdb_ = is_duckdb; }

  // These take the place of RowTransaction's methods of the same names.
  absl::StatusOr<std::unique_ptr<RowScan>> Scan(const RelationRef& relation, ScanOptions options,
                                                std::optional<SnapshotId> at = std::nullopt) const;
  absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> ScanInParts(const RelationRef& relation,
                                                                    ScanOptions options,
                                                                    std::optional<SnapshotId> at,
                                                                    size_t most) const;
  absl::Status Insert(const RelationRef& relation, std::span<const Datum> row);
  // Returns why the row was skipped; nullopt if it was deleted.
  absl::StatusOr<std::optional<std::string>> Delete(const RelationRef& relation,
                                                    const RowVersion& version);
  // Hidden rows of the deletion queue stay.
  absl::Status Truncate(const RelationRef& relation);

  // Steps of the commit pipeline (lake/commit_pipeline.h).
  absl::Status CompleteExpiry();
  absl::Status UnscheduleNeededFiles();
  // A lake that `follows_dropped_lake` of its name may have clients that still use that one's path.
  absl::Status CheckNewFiles(bool follows_dropped_lake);

 private:
  // Who holds files and snapshots, decided once for each base state: the scans that make up a
  // client's query must agree although leases expire and readers leave between them.
  struct Holders {
    Csn base = 0;
    absl::Time now;
    std::vector<FileHolder> files;
  };

  std::shared_ptr<const Holders> FindHolders() const;
  std::vector<FileHolder> AllHolders(const FileOwnership& ownership) const;
  // Asks storage each time, until it has a holder. FailedPrecondition: it has got one, so the
  // scans of one query might not agree.
  absl::StatusOr<FileOwnership> FindOwnership() const;
  absl::Status NoteScan(const RelationSchema& relation, const ScanOptions& options) const;
  // None on a ref, which is younger than the last relocation.
  absl::StatusOr<std::vector<std::string>> FormerDataPaths() const;
  absl::StatusOr<std::vector<ScheduledPath>> FindPathsToKeep(RelationId relation) const;
  // Whether the scan may differ from that of the transaction.
  bool Alters(const RelationSchema& relation, const ScanOptions& options) const;
  // Null if it does not after all. Requires: Alters.
  absl::StatusOr<std::unique_ptr<ScanOverlay>> OverlayOf(const RelationRef& relation,
                                                         const ScanOptions& options) const;
  absl::StatusOr<std::unique_ptr<ScanOverlay>> OverlayOfQueue(const RelationSchema& queue,
                                                              const ScanOptions& options) const;
  absl::StatusOr<std::unique_ptr<ScanOverlay>> OverlayOfKeepers(const RelationRef& relation,
                                                                const ScanOptions& options) const;
  // False: the transaction is too old to be shown any scheduled file (clean_ups.h).
  bool BeginCleanUp() const;
  // Returns the full paths of the files that the server is writing.
  std::vector<std::string> BeginOrphanSearch() const;
  ScanOptions WithUnretainedRows(ScanOptions options) const;

  absl::StatusOr<std::optional<std::string>> ReasonToSkip(const RelationRef& relation,
                                                          const RowVersion& version) const;
  absl::Status DeleteUnretainedSnapshots(const RelationRef& relation);

  const Catalog& catalog_;
  RowTransaction& rows_;
  DataPathKnowledge* knowledge_ = nullptr;
  std::function<absl::Status()> check_neighbors_;
  bool is_duckdb_ = true;
  bool uses_storage_ = false;
  const absl::Time begun_ = SteadyNow();
  mutable std::atomic<bool> has_listed_data_files_ = false;  // as a search for orphans does
  mutable LargeExpiry expiry_;
  ReleasedFiles released_;
  // Of ducklake_snapshot and ducklake_snapshot_changes, those that the client has deleted from, and
  // whether the lake may store rows that had expired before. Such an expiry also removes those.
  std::map<RelationId, bool> expiring_;
  mutable std::mutex holders_mutex_;
  mutable std::shared_ptr<const Holders> holders_;
  mutable std::optional<FileOwnership> ownership_;  // under holders_mutex_
  mutable OrphanSearches::Token orphan_search_;     // under holders_mutex_
  mutable CleanUps::Token clean_up_;                // under holders_mutex_
};

}  // namespace varve
