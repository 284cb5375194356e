// What an open transaction's commit would mean for retractions.
//
// Thread-safety: as the transaction. Private to lake/retract/.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"
#include "lake/retract/dependents.h"

namespace varve {

// Whether it adds a file that its client deletes on a failure.
bool AddsClientFiles(const CommitView& commit);

bool ChangesDefinitions(const RowTransaction& transaction);

// Whether it only adds files and inlined rows. Then it can only build on a commit that changes
// definitions. Reads no row.
bool OnlyAppends(const RowTransaction& transaction);

bool ExpiresSnapshots(const RowTransaction& transaction);

// Whether it expires snapshots, or changes rows without adding a snapshot, as a clean-up does.
bool EditsHistory(const RowTransaction& transaction);

// Nothing builds on a commit that the change feed no longer has.
absl::StatusOr<std::shared_ptr<const Dependents>> DependentsOf(const ReadView& view,
                                                               SnapshotId snapshot);

// Whether the commit would keep the other one from being retracted.
absl::StatusOr<bool> BuildsOn(const RowTransaction& transaction, Dependents dependents);

}  // namespace varve
