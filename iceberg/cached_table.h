// The answer to a load, which holds until a commit changes the table.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "iceberg/table_metadata.h"

namespace varve::iceberg {

struct CachedTable {
  TableMetadata metadata;
  DerivedFolder::Files files;
  // Of the last state that it is known to hold for.
  Csn csn = 0;
  Csn table_shapes_csn = 0;

  bool has_lost_files() const;
  // Reads the change feed since `csn`. Requires: the view is of the same ref, and no older.
  absl::StatusOr<bool> HoldsFor(const ReadView& view, int64_t table) const;
};

}  // namespace varve::iceberg
