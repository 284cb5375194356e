// The change records of range ends (range_end.h), for the change feed to show with their commit:
// those that later commits have written, then those of the rows that are left.
//
// Thread-safety: one thread. Ownership: borrows the state.
#pragma once

#include <rocksdb/iterator.h>

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"
#include "store/change_record.h"
#include "store/version_cursor.h"

namespace varve {

class RangeEndRecords {
 public:
  // `heads`: the records of a chunk of ChunkRole::kRangeEndHead, and `key` is its key.
  static absl::StatusOr<std::unique_ptr<RangeEndRecords>> Open(const CatalogState* state,
                                                               const ChangesKeyParts& key,
                                                               std::span<const ChangeRecord> heads);

  // The value of the next chunk; empty at the end.
  absl::StatusOr<std::string> Next();

 private:
  RangeEndRecords(const CatalogState* state, RelationId relation);
  absl::StatusOr<std::string> NextWritten();
  absl::StatusOr<std::string> NextUnwritten();

  const CatalogState& state_;
  const RelationRef relation_;
  RangeEnds ranges_;  // NextUnwritten removes those that it has finished
  std::unique_ptr<rocksdb::Iterator> log_;
  std::optional<VersionCursor> unwritten_;  // of ranges_.back()
};

}  // namespace varve
