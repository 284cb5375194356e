// The cut of a delete file whose data file does not span the snapshot.
//
// Two dated delete files for one data file would double rows in table_changes, so the lake's rows
// stay as they are. The output is the delete file as it was at the snapshot. It is recorded as the
// file that the stored one has replaced (catalog/replacements.h), and waits in the deletion queue
// until a restore or a tag takes it.
//
// Thread-safety: a free function.
#pragma once

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "maintenance/fold_commit.h"

namespace varve {

// Requires: fold.plan.recreates_deletes(). Aborted: the delete file has been replaced meanwhile.
absl::Status RecordEarlierDeletes(Catalog* catalog, const FoldCommit& fold);

}  // namespace varve
