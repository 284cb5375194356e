// Finds stored versions by name, for callers that may ask for very many.
//
// The first few are point reads. After that an iterator stays open: a version that lies a little
// behind the previous one costs a few steps, and any other costs one seek.
//
// Thread-safety: one thread. Ownership: borrows the rows, which must outlive it.
#pragma once

#include <rocksdb/db.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "relations/relation.h"
#include "store/row_store.h"
#include "store/store_format.h"

namespace varve {

class VersionSeeker {
 public:
  enum class Order : uint8_t {
    kAny,
    kAscending,  // no block is needed twice, so none displaces another from the cache
  };
  explicit VersionSeeker(const StoreSnapshot& rows, Order order = Order::kAny)
      : rows_(rows), order_(order) {}

  // `handle` has its ordinal; `begin` counts only where the relation has a begin column. nullptr:
  // there is no such version. The result is valid until the next call.
  absl::StatusOr<const StoredVersion*> Find(const RelationSchema& relation, std::string_view handle,
                                            SnapshotId begin);
  // The same among the live or the ended ones.
  absl::StatusOr<const StoredVersion*> FindIn(Family family, const RelationSchema& relation,
                                              std::string_view handle, SnapshotId begin);
  // The handle of the row with this id in the relation's unique column; valid until the next call.
  absl::StatusOr<std::optional<std::string_view>> HandleOfId(RelationId relation, int64_t id);
  // Whether the version that Find has just returned is known to be the next key, in its column
  // family, after the one that it returned from there before.
  bool follows_last() const { return follows_last_; }

 private:
  struct Lane {
    size_t lookups = 0;
    std::unique_ptr<rocksdb::Iterator> it;
    std::string from;  // no key lies between this one and the iterator's
    // Of the iterator since the last version was found; nullopt: it did not get here by steps.
    std::optional<size_t> steps;
    bool has_answered = false;  // the iterator, and no point read, did the last lookup
  };

  // The value under key_.
  absl::StatusOr<std::optional<std::string_view>> Lookup(Family family, RelationId relation);
  // Moves the lane to the first key at or after key_. false: it has to be a point read.
  bool Advance(Family family, RelationId relation, Lane* lane);

  const StoreSnapshot& rows_;
  const Order order_;
  Lane live_;
  Lane ended_;
  bool last_was_live_ = true;
  bool follows_last_ = false;
  std::string key_;
  std::string value_;
  StoredVersion version_;
};

}  // namespace varve
