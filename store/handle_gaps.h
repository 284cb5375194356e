// Tells handles that have no versions, for who inserts many rows: what lies between two keys of the
// store is remembered, so that of handles that come in order most cost a comparison.
//
// Thread-safety: one thread. Ownership: borrows the rows, which must outlive it.
#pragma once

#include <rocksdb/db.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "relations/relation.h"
#include "store/row_store.h"

namespace varve {

class HandleGaps {
 public:
  explicit HandleGaps(const StoreSnapshot& rows) : rows_(rows) {}

  // Whether the store has no version under the handle (without ordinal), live or ended.
  absl::StatusOr<bool> IsFree(const RelationSchema& relation, std::string_view handle);
  // Whether no row has the id in the relation's unique column.
  absl::StatusOr<bool> IsIdFree(const RelationSchema& relation, int64_t id);

 private:
  // Between the key last sought and the one the iterator stands on there is nothing.
  struct Gap {
    std::unique_ptr<rocksdb::Iterator> it;
    std::string from;
  };
  absl::StatusOr<bool> HasNone(Family family, std::string_view key);
  absl::StatusOr<bool> SeekGap(Family family, std::string_view key);

  const StoreSnapshot& rows_;
  std::array<Gap, kNumFamilies> gaps_;
};

}  // namespace varve
