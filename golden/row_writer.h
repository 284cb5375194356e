// Commits the rows of a block as a client does: in a RowTransaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/change_set.h"

namespace varve::golden {

// The files of dropped tables end as ranges, which stay unwritten until the next call.
absl::Status CommitAsClient(const ChangeSet& changes, Catalog* catalog);

}  // namespace varve::golden
