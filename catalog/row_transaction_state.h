// What a RowTransaction is made of. For its own parts only: row_transaction*.cc.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "catalog/audit.h"
#include "catalog/catalog.h"
#include "catalog/catalog_state.h"
#include "catalog/conflict_history.h"
#include "catalog/relation_edits.h"
#include "catalog/removed_versions.h"
#include "catalog/row_changes.h"
#include "catalog/row_transaction.h"
#include "mvcc/retention.h"
#include "relations/payload_codec.h"
#include "store/handle_gaps.h"
#include "store/iterator_pool.h"
#include "store/version_seeker.h"

namespace varve {

struct RowTransaction::State {
  State(Catalog* of, Base where, std::optional<ReadView> at = std::nullopt)
      : catalog(of),
        begins_at(where),
        base(at.has_value() ? *std::move(at) : Latest()),
        directory(base.state()->directory),
        history(of, base.last_snapshot()) {}

  ReadView Latest() const {
    return begins_at == Base::kWritten ? catalog->Written() : catalog->Current();
  }

  Catalog* catalog;
  const Base begins_at;
  ReadView base;
  RowChanges rows;
  RemovedVersions removed_versions;
  RelationEdits edits;
  std::shared_ptr<const RelationDirectory> directory;  // of the base, with the edits
  ConflictHistory history;
  // The steps that made the edits, to undo the last ones.
  struct EditStep {
    uint64_t change = 0;
    RelationRef before;
    RelationRef after;
    std::shared_ptr<const RelationDirectory> directory_before;
  };
  std::vector<EditStep> edit_steps;
  struct OwnRangeEnd {
    RangeEnd range;
    uint64_t added = 0;  // by this change
    uint64_t expanded = RowChanges::kNever;
  };
  std::vector<OwnRangeEnd> range_ends;
  RelationId next_relation = kFirstProvisionalRelation;
  std::vector<AuditEntry> audit;  // for the commit
  std::vector<CommitCheck> checks;
  std::vector<std::function<absl::Status(varve::Commit&)>> steps;
  bool closes_gaps = false;
  bool ended = false;

  std::optional<HandleGaps> gaps;           // of the base
  std::shared_ptr<IteratorPool> iterators;  // of the base, once it has written a row
  EncodedRow encoded;                       // of the last row inserted: buffers that are used again
  // For ReadBase, which scans on several threads may call.
  struct BaseReader {
    std::optional<VersionSeeker> versions;
    RelationRef relation;  // the one read last, which the rest is for
    std::optional<RowDecoder> decoder;
    DecodedHandle scratch;
    std::vector<Datum> values;
  };
  std::mutex reader_mutex;
  BaseReader reader;
  // What the base retains: found out by the first scan that needs it.
  std::mutex retained_mutex;
  std::shared_ptr<const RetainedSnapshots> retained;
  std::atomic<bool> hides_expired = false;

  absl::Status CheckOpen() const;
  // NotFound unless the transaction has the relation.
  absl::Status CheckRelation(const RelationRef& relation) const;
  // Whether rows of the base may be the transaction's.
  bool HasRowsOfBase(RelationId relation) const;
  std::optional<SnapshotId> LastSnapshot() const;

  // --- Relations ---

  // As RelationEdits::Replace.
  void Replace(const RelationRef& before, const RelationRef& after);
  void UndoEditsFrom(uint64_t change);
  // The relation's rows go into a new one with these columns, which takes its place. `sources`: for
  // each column the one of `relation` whose values it gets, if any.
  absl::StatusOr<RelationRef> Rebuild(const RelationRef& relation, std::string name,
                                      std::vector<ColumnSchema> columns,
                                      const std::vector<std::optional<size_t>>& sources);

  // --- Rows ---

  absl::StatusOr<std::unique_ptr<RowScan>> Scan(const RelationRef& relation, ScanOptions options,
                                                std::optional<SnapshotId> at);
  // Of a view at the base's state.
  absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> ScanInParts(const RelationRef& relation,
                                                                    ScanOptions options,
                                                                    std::optional<SnapshotId> at,
                                                                    size_t most);
  // NotFound: the snapshot is not retained, or lies in the future.
  absl::StatusOr<ReadView> ViewAt(SnapshotId at) const;
  absl::StatusOr<ScanRequest> ResolveBase(const ReadView& view, const RelationRef& relation,
                                          ScanOptions options);
  absl::StatusOr<std::unique_ptr<RowScan>> ScanBase(const ReadView& view,
                                                    const RelationRef& relation,
                                                    ScanOptions options);
  absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> RetainedByBase();
  absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> RetainedAfterCommit();
  // For scans of several versions of a relation of the base.
  absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> Retained(const RelationSchema& relation);
  // `replaced`: the handle of the row that it takes the place of, if any.
  absl::Status Insert(const RelationRef& relation, std::span<const Datum> row,
                      std::optional<std::string_view> replaced = std::nullopt);
  // AlreadyExists when the key of a row that is to be inserted is there.
  absl::Status CheckKey(const RelationRef& relation, std::string_view handle);
  absl::Status CheckId(const RelationRef& relation, std::string_view handle);
  // Whether a version of the base under the handle is a row of the transaction.
  absl::StatusOr<bool> HasBaseRow(const RelationRef& relation, std::string_view handle) const;

  void UndoRangeEndsFrom(uint64_t change);

  // --- Conflicts over whole relations (row_transaction_conflicts.cc); all fail with Aborted ---

  // Every relation of the base whose rows it changed still takes those rows in `latest`.
  // AlreadyExists: another transaction has created one of DuckLake's that this one creates.
  absl::Status CheckRelationsRemain(const RelationDirectory& latest) const;
  // Up to `latest`, nobody wrote to a relation after it dropped, truncated or rebuilt that one.
  absl::Status CheckEmptiedAreUnchanged(const CatalogState& latest) const;
  absl::Status CheckNotSealed() const;

  // --- The end ---

  absl::StatusOr<Result> Commit(const RowTransaction* self, std::function<void()> on_written,
                                Publication* publication);
};

}  // namespace varve
