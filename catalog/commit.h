// Commits, and the groups they are written in.
//
// The versions of every handle a commit touches are read once, changed in memory, checked as a
// whole, and what differs from the store is written. So changes of one identity collapse, and the
// order of changes inside a commit does not matter for what is checked (an inlined row's new
// version may be inserted before its old one is ended).
//
// Commits that wait for their turn form a CommitGroup: it applies them one on top of another, each
// with a csn of its own, and writes them in one batch, which is synced and published afterwards
// (commit_queue.h). A commit that is refused leaves the group as it was.
//
// Thread-safety: none; the caller holds the commit lock (commit_queue.h).
#pragma once

#include <rocksdb/write_batch.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "catalog/catalog_state.h"
#include "catalog/change_set.h"
#include "catalog/recent_commits.h"
#include "relations/payload_codec.h"
#include "store/change_record.h"
#include "store/handle_gaps.h"
#include "store/key_eraser.h"
#include "store/version_group.h"
#include "store/version_seeker.h"

namespace varve {

class CommitGroup;
class CommitLog;

// One commit while it is put together: on top of the group's base and the group's earlier commits.
class Commit {
 public:
  Csn csn() const { return next_.csn; }
  // The state with all that was written before the group, published or not. What earlier commits of
  // the group did is not in it.
  const CatalogState& base() const;
  const std::shared_ptr<const CatalogState>& base_state() const;
  // Whether the base is the whole truth: nothing precedes this commit in its group.
  bool is_first() const;
  // What the group's commits before this one did.
  const std::vector<CommitFootprint>& earlier() const;

  // As they stand with the earlier commits and with what this one did so far.
  const RelationDirectory& directory() const { return *next_.directory; }
  SnapshotId last_snapshot() const { return next_.last_snapshot; }
  SnapshotId retain_from() const { return next_.retain_from; }
  const PinSet& pins() const { return *next_.pins; }
  const RefSet& refs() const { return *next_.refs; }

  // --- Rows ---

  // The handles that it has read or changed so far, except by the methods on stored versions below.
  const std::vector<std::unique_ptr<VersionGroup>>& groups() const { return groups_; }

  // Adds a version: `row` has a value for every column, its begin and end among them. Errors:
  // those of EncodeRow.
  absl::Status Insert(const RelationRef& relation, std::span<const Datum> row);
  // Relations without begin and end of their own: inserts a row or overwrites the one there is.
  absl::Status Put(const RelationRef& relation, std::span<const Datum> row);

  // Adds the changes. Errors: InvalidArgument (a row of the wrong shape, an interval that is none),
  // NotFound (what is to be ended or erased is not there, an unknown relation), and those of
  // VersionGroup::Settle when the commit is finished.
  absl::Status Apply(const ChangeSet& changes);

  // The versions of one handle, to be changed; `from` as in VersionGroup::Load. Owned by the
  // commit.
  absl::StatusOr<VersionGroup*> Group(const RelationRef& relation, std::string handle,
                                      SnapshotId from);
  // The handle of the next row of a relation whose handles are row numbers.
  absl::StatusOr<int64_t> NextRowNumber();
  // Group, of a handle that certainly has no versions: nothing is read.
  VersionGroup* NewGroup(const RelationRef& relation, std::string handle);

  // Group, for a new row under a handle that mostly has no versions yet. Where rows come in order
  // of their handles, one that has none costs a comparison or two.
  absl::StatusOr<VersionGroup*> GroupToInsert(const RelationRef& relation, std::string handle,
                                              SnapshotId from);
  // Takes rows as clients write them. The groups this commit asks for from now on accept overlaps
  // (VersionGroup::AcceptOverlaps); `kept` counts those that were needed, and must outlive the
  // commit. Rows of the next snapshot may come before it (CatalogState::draft_reach).
  void AcceptOverlaps(uint64_t* kept) { kept_overlaps_ = kept; }

  // Erases one stored version, named by its handle with ordinal, begin and end, without reading the
  // handle's other versions: for removing many rows that nobody can see. false: the store does not
  // hold that version (any more). No commit joins the group behind this one. Requires: is_first(),
  // and no Group of the handle in this commit. FailedPrecondition for a snapshot that must stay.
  absl::StatusOr<bool> EraseStored(const RelationRef& relation, std::string_view handle,
                                   SnapshotId begin, SnapshotId end);

  // The same of a version that the caller has read from base(): nothing is read again.
  // `follows_last`: in its column family, base() has no key between it and the last one given here
  // or to EndFound.
  absl::Status EraseFound(const RelationSchema& relation, const StoredVersion& version,
                          bool follows_last = false);
  // Ends a live version in the same way. Requires: it is the only one of its handle, and `end` is
  // after its begin and at most the last snapshot with this commit.
  absl::Status EndFound(const RelationSchema& relation, const StoredVersion& version,
                        SnapshotId end, bool follows_last);

  // Writes the first version of a handle in the same way. false: it needs a Group, because the
  // handle has versions, or the commit checks such rows as a whole. Requires: handles ascend with
  // those of EraseFound, and the interval does not reach beyond the last snapshot with this commit.
  absl::StatusOr<bool> TryInsertFirst(const RelationSchema& relation, std::string_view handle,
                                      const SnapshotInterval& interval, std::string_view payload);

  // Gives one stored version another payload, named and with the same requirements as for
  // EraseStored: for rewriting many rows. NotFound when the store does not hold it.
  absl::Status OverwriteStored(const RelationRef& relation, std::string_view handle,
                               const SnapshotInterval& interval, std::string_view payload);

  // --- Sets of rows, with the requirements of EraseStored ---

  // Ends the rows for every reader, and writes only the first.
  absl::Status AddRangeEnd(const RangeEnd& range);
  // Writes up to `most` more rows of one that base() has, and removes it after the last.
  absl::Status WriteRangeEnd(const RangeEnd& range, size_t most);

  // Erases stored rows of a child relation unread, so the change log gets only their keys.
  // `is_range`: they are neighbours, no MemRowSet has one, and SetColumnar takes them out.
  absl::Status EraseChildren(const RelationSchema& relation, const ColumnVector& handles,
                             bool is_range);

  // --- Relations ---

  // Describes relations anew: how their columns are called, and what of them the catalog has. Their
  // rows stay as they are, in every tier, since columns are known by field. Requires: relations
  // that are there, with their columns in the same places, of the same fields and types;
  // is_first(), else Internal. No commit joins the group behind this one.
  absl::Status DescribeRelations(std::vector<RelationSchema> relations);
  // Adds a dynamic relation and returns it with its id. AlreadyExists when the name is taken.
  absl::StatusOr<RelationRef> CreateRelation(RelationSchema relation);
  // Drops a dynamic relation with all its rows. Requires is_first(), else Internal.
  absl::Status DropRelation(std::string_view name);
  // The lake is given up: its last snapshot may go, and what is there afterwards is one that is
  // being made (CatalogState::draft_reach). `reach`: no row that remains reaches beyond it.
  void GiveUpLake(SnapshotId reach);
  bool is_draft() const { return next_.draft_reach.has_value(); }

  // --- Everything else ---

  // A text pair of the `default` family, written with the commit. nullopt deletes.
  void PutDefault(std::string key, std::optional<std::string> value);
  // … as earlier commits of the group and this one leave it.
  absl::StatusOr<std::optional<std::string>> GetDefault(std::string_view key) const;
  // Raises the floor of retention. Requires: not below retain_from().
  void SetRetainFrom(SnapshotId snapshot);
  // What the next state's pins are; writing their keys is the caller's business (PutDefault).
  void SetPins(std::shared_ptr<const PinSet> pins) { next_.pins = std::move(pins); }
  // … its refs. Requires: is_first(). No commit joins the group behind this one, so that no fork
  // lies within a batch.
  void SetRefs(std::shared_ptr<const RefSet> refs) {
    next_.refs = std::move(refs);
    CloseGroup();
  }
  // No commit joins the group behind this one.
  void CloseGroup() { closes_group_ = true; }
  // What the next state's columnar files are. Their manifest is written with the commit.
  void SetColumnar(std::shared_ptr<const ColumnarSet> columnar);
  // Removes a range of keys of the `changes` family, except those that refs rebuild memory from.
  void DeleteChanges(std::string_view from_key, std::string_view to_key);

  // What later transactions check for conflicts with. Without one, it is read from the
  // snapshot_changes row that the commit inserts, if any.
  void SetFootprint(std::shared_ptr<const Footprint> footprint) {
    footprint_ = std::move(footprint);
  }

 private:
  friend class CommitGroup;
  explicit Commit(CommitGroup* group);

  absl::Status ApplyOne(const RowChange& change);
  absl::StatusOr<std::string> HandleOfKey(const RelationRef& relation,
                                          std::span<const Datum> key) const;
  // A row as it is stored, numbered where a row number is its handle.
  absl::StatusOr<EncodedRow> Encode(const RelationRef& relation, std::span<const Datum> row);
  // A counter of the `default` family. One that is missing must not begin again: numbers are never
  // reused.
  template <typename Number>
  absl::StatusOr<Number> Counter(std::string_view key) const;

  // Checks the commit as a whole and adds it to the group's batch.
  absl::Status Finish();
  absl::Status Check();
  // Takes in the snapshots that are inserted; returns up to which one rows may reach.
  absl::StatusOr<SnapshotId> CheckSnapshots();
  void NoteChanged(RelationId relation);
  // The version that the store holds under this name, until the next call; null: there is none.
  absl::StatusOr<const StoredVersion*> FindStored(const RelationSchema& relation,
                                                  std::string_view handle,
                                                  const SnapshotInterval& interval);
  // Deletes the key of a version, for EraseFound and EndFound.
  absl::Status DeleteFound(const RelationSchema& relation, const StoredVersion& version,
                           bool follows_last);
  // Whether a snapshot's row may go: it is not the last one, and not pinned.
  absl::Status CheckSnapshotMayGo(SnapshotId snapshot) const;
  // A new version of DuckLake must be a known one. Refs share main's version and its data path.
  absl::Status CheckSetting(const VersionGroup& group) const;
  // A table must not come back while its files are being ended.
  absl::Status CheckRangeEndsAllow(const VersionGroup& group) const;
  void RemoveRangeEnd(const RangeEnd& range);
  // Returns whether rows are left.
  absl::StatusOr<bool> EndRowsOf(const RangeEnd& range, size_t most, ChunkRole role);
  absl::Status NoteIndex(const VersionGroup& group);
  absl::Status WriteIndex();
  void WriteGroups();
  void WriteChanges();
  // `handle` with its ordinal.
  void WriteVersion(RelationId relation, std::string_view handle, const SnapshotInterval& interval,
                    std::string_view payload);
  void EraseVersion(const VersionGroup& group, const GroupVersion& version);
  absl::Status DeriveFootprint();
  rocksdb::WriteBatch& batch();
  rocksdb::ColumnFamilyHandle* family(Family family) const;

  CommitGroup* group_;
  CatalogState next_;  // what the commits up to this one leave
  std::vector<std::unique_ptr<VersionGroup>> groups_;
  absl::flat_hash_map<std::string, VersionGroup*> group_of_key_;
  std::map<std::string, std::optional<std::string>, std::less<>> defaults_;
  std::map<std::string, std::string> index_puts_;  // index key -> handle
  std::vector<std::string> index_deletes_;
  std::optional<HandleGaps> gaps_;
  std::optional<VersionSeeker> stored_;
  bool keeps_found_ = false;  // a version that `stored_` has found stays
  uint64_t* kept_overlaps_ = nullptr;
  bool gives_up_lake_ = false;
  ChangeRecorder recorder_;
  // What was recorded, when finished; nullopt: too much to keep beside the batch.
  std::optional<std::vector<CommittedChanges>> changes_;
  KeyEraser live_eraser_;
  KeyEraser ended_eraser_;
  std::string key_;  // buffers that are used again
  std::string value_;
  bool closes_group_ = false;
  std::shared_ptr<const Footprint> footprint_;
};

// What puts a commit together.
using PrepareCommit = std::function<absl::Status(Commit& commit)>;

class CommitGroup {
 public:
  explicit CommitGroup(std::shared_ptr<const CatalogState> base);

  // Puts the next commit of the group together. On error nothing of it remains.
  absl::Status Add(const PrepareCommit& prepare);

  bool empty() const { return commits_ == 0; }
  // Whether a commit must not be added behind those there are.
  bool closed() const { return closed_; }
  size_t bytes() const { return batch_.GetDataSize(); }

  // Of the group's commits so far, in csn order.
  const std::vector<CommitFootprint>& footprints() const { return footprints_; }
  // What they did, in the order of the `changes` family. nullopt: it is too much to keep, and
  // has to be read from there.
  const std::optional<std::vector<CommittedChanges>>& changes() const { return changes_; }

  // Moves the batch to the log, without a sync, and returns the state after it. Requires: not
  // empty. After an error the commits may turn out to be there when the catalog is opened again.
  absl::StatusOr<std::shared_ptr<CatalogState>> Write(CommitLog* log);

 private:
  friend class Commit;

  std::shared_ptr<const CatalogState> base_;
  size_t commits_ = 0;
  bool closed_ = false;
  rocksdb::WriteBatch batch_;
  // What the commits so far leave.
  CatalogState next_;
  absl::flat_hash_map<std::string, std::unique_ptr<VersionGroup>> settled_;
  std::map<std::string, std::optional<std::string>, std::less<>> defaults_;
  std::map<std::string, std::optional<std::string>> index_;
  std::vector<CommitFootprint> footprints_;
  std::optional<std::vector<CommittedChanges>> changes_{std::in_place};
};

}  // namespace varve
