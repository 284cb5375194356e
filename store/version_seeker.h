// Finds stored versions by name, for callers that may ask for very many.
//
// The first few are point reads. After that an iterator stays open: a version that lies a little
// behind the previous one costs a few steps, and any other costs one seek.
//
// Thread-safety: one thread. Ownership: borrows the rows, which must outlive it.
#pragma once

#include <rocksdb/db.h>

#include <cstddef>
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
  explicit VersionSeeker(const StoreSnapshot& rows) : rows_(rows) {}

  // `handle` has its ordinal; `begin` counts only where the relation has a begin column. nullptr:
  // there is no such version. The result is valid until the next call.
  absl::StatusOr<const StoredVersion*> Find(const RelationSchema& relation, std::string_view handle,
                                            SnapshotId begin);

 private:
  struct Lane {
    size_t lookups = 0;
    std::unique_ptr<rocksdb::Iterator> it;
    std::string from;  // no key lies between this one and the iterator's
  };

  // The value under key_.
  absl::StatusOr<std::optional<std::string_view>> Lookup(Family family);
  // Moves the lane to the first key at or after key_. false: it has to be a point read.
  bool Advance(Family family, Lane* lane);

  const StoreSnapshot& rows_;
  Lane live_;
  Lane ended_;
  bool last_was_live_ = true;
  std::string key_;
  std::string value_;
  StoredVersion version_;
};

}  // namespace varve
