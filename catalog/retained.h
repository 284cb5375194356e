// Which snapshots of a catalog are retained: the set that the one rule (mvcc/retention.h) is asked
// with.
//
// A snapshot is retained while its row exists and it is the last one, at or above the floor
// `retain_from`, or held by a pin or by a lease that has not expired. What a reader of this process
// holds is retained whether its row exists or not. A tag retains what main did when it was made.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog_state.h"
#include "mvcc/retention.h"

namespace varve {

// All of them, in a state at a time. `held`: what readers hold (ViewRegistry::HeldSnapshots, taken
// after the state). `floor`: as if it were the floor of the state. Reads all of ducklake_snapshot.
absl::StatusOr<RetainedSnapshots> FindRetained(const CatalogState& state,
                                               std::span<const SnapshotId> held, absl::Time now,
                                               std::optional<SnapshotId> floor = std::nullopt);
// Its two parts: the ids in ducklake_snapshot, and the rule. Requires: the state is no draft.
absl::StatusOr<RetainedSnapshots> ReadSnapshotIds(const CatalogState& state);
RetainedSnapshots RetainedAmong(const RetainedSnapshots& existing, const CatalogState& state,
                                std::span<const SnapshotId> held, absl::Time now, SnapshotId floor);

// Whether a snapshot that exists is retained by the state: what may be read, and pinned, anew. What
// only readers hold is not. Costs a look at the pins.
bool IsRetained(const CatalogState& state, SnapshotId snapshot, absl::Time now);

// Whether a pin, or a lease that has not expired, holds the snapshot: the name of one; else empty.
std::string_view HolderOf(const PinSet& pins, SnapshotId snapshot, absl::Time now);

// The pin or lease that forbids expiring the snapshot; else empty. A lease also holds the retained
// snapshots after its own, so that its holder can read every later change.
std::string_view HolderOf(const CatalogState& state, SnapshotId snapshot, absl::Time now);

// Whether there is a row of this snapshot in the state.
absl::StatusOr<bool> SnapshotExists(const CatalogState& state, SnapshotId snapshot);

// The nearest snapshots that exist and are retained by the state, at or below `snapshot` and at or
// above it.
struct NearestSnapshots {
  std::optional<SnapshotId> below;
  std::optional<SnapshotId> above;
};
absl::StatusOr<NearestSnapshots> NearestRetained(const CatalogState& state, SnapshotId snapshot,
                                                 absl::Time now);

// OK when the snapshot exists and is retained by the state; else NotFound with the nearest that
// are.
absl::Status CheckReadable(const CatalogState& state, SnapshotId snapshot, absl::Time now);

}  // namespace varve
