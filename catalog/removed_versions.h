// What the store holds of the versions that a large transaction has deleted or updated.
//
// They are read once for the commit pipeline and the commit, before its lock is taken. A relation
// is read again only if the transaction has changed it, or another commit has written between the
// first and the last of these versions.
//
// Thread-safety: one thread at a time. Ownership: shares its copies with its cursors.
#pragma once

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/arena_allocator.h"
#include "catalog/catalog_state.h"
#include "catalog/row_changes.h"
#include "store/store_format.h"
#include "tiers/handle_range.h"
#include "tiers/memory_format.h"

namespace varve {

class RemovedVersions {
 public:
  struct Found {
    StoredVersion version;
    // In its column family it comes directly after the last one found there, of the same relation.
    bool follows_last = false;
  };

  struct Header {
    SnapshotId begin = 0;
    SnapshotId end = kNoEnd;
    Csn csn = 0;
    uint32_t payload_bytes = 0;
    bool follows_last = false;
  };
  // Each is a Header followed by the payload; null: not stored.
  using Entries = ArenaDeque<const char*>;

  // Those of one relation, in the order of RowChanges::OfRelation::removed.
  class Cursor {
   public:
    explicit Cursor(std::shared_ptr<const Entries> entries)
        : entries_(std::move(entries)), next_(entries_->begin()) {}
    // `key`: the next of `removed`. nullopt: the store does not hold that version. The result
    // borrows from the cursor.
    std::optional<Found> Next(std::string_view key) {
      assert(next_ != entries_->end());
      const char* const bytes = *next_++;
      if (bytes == nullptr) return std::nullopt;
      Header header;
      std::memcpy(&header, bytes, sizeof(header));
      return Found{.version = {.handle = HandleOfVersionKey(key),
                               .begin = header.begin,
                               .end = header.end,
                               .csn = header.csn,
                               .payload = {bytes + sizeof(header), header.payload_bytes}},
                   .follows_last = header.follows_last};
    }

   private:
    std::shared_ptr<const Entries> entries_;
    Entries::const_iterator next_;
  };

  // Copies versions that were found by other means.
  class Builder {
   public:
    void Add(const StoredVersion& version, bool follows_last);

   private:
    friend class RemovedVersions;
    void CompressPending();

    std::string pending_;
    std::string compressed_;
    Entries entries_;
    ArenaAllocator<char> arena_;
  };

  // Spares the first read. Requires: `versions` are those of `rows.removed`, as of `read_at`.
  void Adopt(const RowChanges::OfRelation& rows, Csn read_at, Builder versions);
  // What `state` holds. Requires: the relation has removed versions and is not emptied.
  absl::StatusOr<Cursor> Read(const CatalogState& state, const RowChanges::OfRelation& rows);
  // The same as a serialized proto::ErasedRelation, once, if they were adopted; else empty.
  absl::StatusOr<std::string> TakeCompressed(const CatalogState& state,
                                             const RowChanges::OfRelation& rows);
  // Long ranges of handles whose live versions are all removed, ascending. Requires: as Read.
  absl::StatusOr<std::vector<HandleRange>> FindLiveRuns(const CatalogState& state,
                                                        const RowChanges::OfRelation& rows);

 private:
  struct Copy {
    Csn read_at = 0;
    uint64_t edition = 0;  // of `removed`
    std::shared_ptr<const Entries> entries;
    std::string compressed;
  };
  std::map<RelationId, Copy> copies_;
};

}  // namespace varve
