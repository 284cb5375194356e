// All versions of a relation that begin at or before a snapshot, read for a transaction that will
// erase them. It belongs to no transaction, so it can be read before the commit turn is taken, and
// serves the retry after a lost race (docs/decisions/0033-large-commits.md).
//
// Thread-safety: one thread at a time. Memory: the versions, in arenas that may spill.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"
#include "catalog/removed_versions.h"
#include "catalog/row_changes.h"

namespace varve {

class PreparedErasure {
 public:
  // nullopt: versions of one handle overlap. Requires: the relation has a begin column.
  static absl::StatusOr<std::optional<PreparedErasure>> Read(const CatalogState& state,
                                                             const RelationRef& relation,
                                                             SnapshotId up_to);

  size_t size() const { return keys_.size(); }
  // Whether Read would find the same versions in `state`.
  absl::StatusOr<bool> IsValidFor(const CatalogState& state, RelationId relation,
                                  SnapshotId up_to) const;
  // Whether the changes are the removal of its versions, and nothing else.
  bool Equals(const RowChanges::OfRelation& changes) const;

 private:
  friend class RowTransaction;
  PreparedErasure() = default;

  std::weak_ptr<const RowStore> store_;
  Csn read_at_ = 0;
  RelationId relation_ = 0;
  SnapshotId up_to_ = 0;
  VersionMap<RowChanges::RemovedVersion> keys_;
  RemovedVersions::Builder versions_;  // in the order of `keys_`
};

}  // namespace varve
