// What the parts of ForEachReclaimable share. Private to reclaimable*.cc.
//
// Thread-safety: one thread. Ownership: borrows the request and the visitor.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/reclaimable.h"
#include "relations/handle.h"
#include "store/store_format.h"
#include "store/version_cursor.h"

namespace varve {

// Objects that are gone by some set, by id.
using GoneObjects = absl::btree_map<int64_t, ReclaimMask>;

class ReclaimWalk {
 public:
  using Visitor = std::function<absl::Status(const ReclaimableRow&)>;
  ReclaimWalk(const ReclaimRequest& request, const Visitor& visit)
      : request_(request), visit_(visit) {}
  ReclaimWalk(const ReclaimWalk&) = delete;
  ReclaimWalk& operator=(const ReclaimWalk&) = delete;

  const CatalogState& state() const { return *request_.state; }
  RelationRef relation(RelationId id) const { return state().directory->FindById(id); }

  // --- What is reclaimable by which sets ---

  ReclaimMask all() const { return static_cast<ReclaimMask>((1U << request_.sets.size()) - 1); }
  ReclaimMask Of(SnapshotId begin, SnapshotId end) const {
    return MaskOf([&](const RetainedSnapshots& set) { return set.IsReclaimable(begin, end); });
  }
  ReclaimMask OfSnapshot(SnapshotId snapshot) const {
    return MaskOf([&](const RetainedSnapshots& set) { return !set.Contains(snapshot); });
  }

  // Finds the objects that are gone; call before what follows.
  absl::Status FindGoneObjects();
  // Those of which no version remains, and by which sets.
  const GoneObjects& gone_tables() const { return gone_tables_; }
  const GoneObjects& gone_schemas() const { return gone_schemas_; }
  const GoneObjects& gone_macros() const { return gone_macros_; }
  // None for a table that is not there.
  ReclaimMask TableGone(int64_t table_id) const {
    const auto it = gone_tables_.find(table_id);
    return it == gone_tables_.end() ? 0 : it->second;
  }
  // … of the table whose id, an encoded key column, a handle begins with.
  ReclaimMask TableGone(std::string_view handle) const;

  // --- Versions ---

  // Calls `visit(version)` for the stored versions whose handle starts with `prefix`.
  template <typename Visit>
  absl::Status ForEachVersion(const RelationRef& relation, VersionSet versions,
                              std::string_view prefix, const Visit& visit) {
    VersionCursor cursor(state(), relation, versions, prefix);
    VARVE_RETURN_IF_ERROR(cursor.Start());
    while (cursor.valid()) {
      Note();
      if (stopped_) {
        return absl::CancelledError("stopped");
      }
      VARVE_RETURN_IF_ERROR(visit(cursor.version()));
      VARVE_RETURN_IF_ERROR(cursor.Next());
    }
    return absl::OkStatus();
  }

  // Counts a version looked at.
  void Note();

  // A number for rows that go together (ReclaimableRow::unit).
  uint64_t NewUnit() { return ++last_unit_; }

  // Hands a row out, unless no set makes it reclaimable.
  absl::Status Emit(const RelationRef& relation, const StoredVersion& version, ReclaimMask by,
                    uint64_t unit = 0);
  // Returns whether the request has taken them.
  absl::StatusOr<bool> Offer(const ReclaimableChildren& children) const {
    return request_.take_children == nullptr ? false : request_.take_children(children);
  }
  // Hands a whole dynamic relation out. Requires: some set makes it reclaimable.
  absl::Status EmitRelation(const RelationRef& relation, ReclaimMask by, uint64_t unit);

 private:
  absl::Status FindGone(RelationId id, GoneObjects* gone);
  // Schemas in which a table that stays has ever been.
  absl::Status KeepSchemasOfTables();
  // Schemas that one that stays lies in.
  absl::Status KeepParentsOfSchemas();

  template <typename Test>
  ReclaimMask MaskOf(const Test& test) const {
    ReclaimMask mask = 0;
    for (size_t i = 0; i < request_.sets.size(); ++i) {
      mask = static_cast<ReclaimMask>(mask | (test(request_.sets[i]) ? 1U << i : 0U));
    }
    return mask;
  }

  const ReclaimRequest& request_;
  const Visitor& visit_;
  GoneObjects gone_tables_;
  GoneObjects gone_schemas_;
  GoneObjects gone_macros_;
  uint64_t last_unit_ = 0;
  uint64_t versions_ = 0;
  bool stopped_ = false;
};

inline ReclaimMask Without(ReclaimMask mask, ReclaimMask minus) {
  return static_cast<ReclaimMask>(mask & ~static_cast<unsigned>(minus));
}
inline ReclaimMask Both(ReclaimMask a, ReclaimMask b) {
  return static_cast<ReclaimMask>(a & b);
}
inline ReclaimMask Either(ReclaimMask a, ReclaimMask b) {
  return static_cast<ReclaimMask>(a | b);
}

// The encoded first key column of a handle.
std::string_view FirstKeyColumn(std::string_view handle);
// The encoding of an integer key column.
std::string KeyOfInt(int64_t value);

// The parts of the walk over files and what belongs to them (reclaimable_files.cc), and over
// inlined rows, tables, schemas and macros (reclaimable_objects.cc).
absl::Status WalkFiles(ReclaimWalk* walk, bool only_files);
absl::Status WalkInlinedRows(ReclaimWalk* walk);
absl::Status WalkObjects(ReclaimWalk* walk);

}  // namespace varve
