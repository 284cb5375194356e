// The rows an open transaction has added, changed and deleted, by relation.
//
//   removed   versions of the base that are no rows of the transaction any more
//   added     rows of its own; a row that was updated is removed, and added anew
//
// Every change has a number. A scan sees the changes that were made before it began, and a
// savepoint is the number of the next change: undoing goes back to it.
//
// A row of its own is named by its handle with an ordinal above all that are stored, so that names
// are unique and sort where the row will be.
//
// Thread-safety: as the transaction it belongs to.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/arena_allocator.h"
#include "catalog/version_map.h"
#include "mvcc/visibility.h"
#include "relations/payload_codec.h"
#include "relations/relation.h"

namespace varve {

class RowChanges {
 public:
  static constexpr uint64_t kNever = std::numeric_limits<uint64_t>::max();

  struct AddedRow {
    std::string_view payload;
    SnapshotInterval interval;
    uint64_t added = 0;         // by this change
    uint64_t removed = kNever;  // by that one

    bool IsThere(uint64_t before) const { return added < before && before <= removed; }
    bool is_there() const { return removed == kNever; }
  };
  struct RemovedVersion {
    uint64_t removed = 0;
    Csn seen = 0;  // of the base that the transaction read it from
  };
  // By name. Names and payloads are in the map's arena.
  using AddedRows = std::map<std::string_view, AddedRow, std::less<>,
                             ArenaAllocator<std::pair<const std::string_view, AddedRow>>>;

  struct OfRelation {
    RelationRef relation;
    AddedRows added;
    VersionMap<RemovedVersion> removed;
    // Since this change every version of the base is removed.
    uint64_t emptied = kNever;
    Csn emptied_base = 0;  // of the base at that change; later writes by others are conflicts
    // Rows there are with an id of the relation's unique column.
    absl::flat_hash_map<int64_t, uint32_t> unique_ids;

    bool empty() const { return added.empty() && removed.empty() && emptied == kNever; }
    // Whether the transaction has removed a version of the base, before a change.
    bool Removes(std::string_view handle, SnapshotId begin, uint64_t before = kNever,
                 VersionMap<RemovedVersion>::Hint* hint = nullptr) const;
    // Whether it has a row of its own with this handle (without ordinal).
    bool HasRow(std::string_view handle) const;
  };

  // The number of the next change.
  uint64_t next_change() const { return next_change_; }
  // For changes that are kept elsewhere but undone with these.
  uint64_t TakeNumber() { return next_change_++; }

  const std::map<RelationId, OfRelation>& relations() const { return relations_; }
  std::map<RelationId, OfRelation>* mutable_relations() { return &relations_; }
  // nullptr: nothing of the relation was ever changed.
  const OfRelation* Find(RelationId relation) const;
  bool empty() const;
  // About how much memory the changes take.
  uint64_t bytes() const { return bytes_; }
  // What the removal of so many versions adds to that, at least.
  static uint64_t BytesToRemove(uint64_t versions);

  // `handle` without ordinal.
  void Add(const RelationRef& relation, std::string_view handle, SnapshotInterval interval,
           std::string_view payload);
  // Removes the row or version of this name (RowVersion). `csn`: of the base, if it is one of its
  // versions. false: it was removed before.
  bool Remove(const RelationRef& relation, std::string_view name, SnapshotId begin, Csn csn);
  // The same for versions of the base, by their keys. Requires: the relation has no changes.
  void RemoveAll(const RelationRef& relation, VersionMap<RemovedVersion> versions, Csn csn);
  // Removes all of them. `csn`: of the base.
  void Empty(const RelationRef& relation, Csn csn);

  // Undoes changes from the newest back to number `change`.
  void UndoFrom(uint64_t change);

  // Whether a row is the transaction's own, by its name.
  static bool IsOwnName(const RelationSchema& relation, std::string_view name);

 private:
  enum class Kind : uint8_t { kAdd, kRemoveOwn, kRemoveVersion, kRemoveAll, kEmpty };
  struct Undo {
    uint64_t change = 0;
    OfRelation* rows = nullptr;
    AddedRows::iterator added;
    // kRemoveVersion: how many, with consecutive numbers; their keys end `removal_order_`.
    uint32_t versions = 0;
    Kind kind = Kind::kAdd;
  };

  OfRelation* Open(const RelationRef& relation);
  void NoteRemoval(OfRelation* rows, std::string_view key);
  // Of the versions of `undo`, those removed from number `change` on.
  void UndoRemovals(uint64_t change, Undo* undo);
  static void Count(OfRelation* rows, std::string_view name, int change);

  std::map<RelationId, OfRelation> relations_;
  ArenaDeque<Undo> undo_;
  ArenaDeque<std::string_view> removal_order_;  // keys of removed versions
  std::string name_;                            // a buffer
  uint64_t bytes_ = 0;
  uint64_t next_change_ = 1;
  uint32_t names_ = 0;  // given so far
};

}  // namespace varve
