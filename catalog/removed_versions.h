// What the store holds of the versions that a large transaction has deleted or updated.
//
// They are read once for the commit pipeline and the commit, before its lock is taken. A relation
// is read again only if the transaction has changed it, or another commit has written between the
// first and the last of these versions.
//
// Thread-safety: one thread at a time. Ownership: shares its copies with its cursors.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"
#include "catalog/row_changes.h"
#include "store/store_format.h"

namespace varve {

class RemovedVersions {
 public:
  // From so many on, a transaction is large.
  static constexpr size_t kMany = 1'000;

  struct Found {
    StoredVersion version;
    // In its column family it comes directly after the last one found there, of the same relation.
    bool follows_last = false;
  };

  // Those of one relation, in the order of RowChanges::OfRelation::removed.
  class Cursor {
   public:
    explicit Cursor(std::shared_ptr<const std::deque<std::string>> chunks)
        : chunks_(std::move(chunks)) {}
    // `key`: the next of `removed`. nullopt: the store does not hold that version. The result
    // borrows from the cursor.
    std::optional<Found> Next(std::string_view key);

   private:
    std::shared_ptr<const std::deque<std::string>> chunks_;
    size_t chunk_ = 0;  // where the next one is
    size_t offset_ = 0;
  };

  // What `state` holds. Requires: the relation has removed versions and is not emptied.
  absl::StatusOr<Cursor> Read(const CatalogState& state, const RowChanges::OfRelation& rows);

 private:
  struct Copy {
    Csn read_at = 0;
    uint64_t edition = 0;  // of `removed`
    std::shared_ptr<const std::deque<std::string>> chunks;
  };
  std::map<RelationId, Copy> copies_;
};

}  // namespace varve
