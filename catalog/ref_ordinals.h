// Numbers the own snapshots of a family of refs, so that relatives can tell which they have in
// common (RefAncestry in ref_set.h).
//
// Thread-safety: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "catalog/ref_set.h"

namespace varve {

// Requires: it is the ref's start, or a later snapshot.
uint64_t OrdinalOf(const Ref& ref, SnapshotId snapshot);
// The inherited ones, and its own.
std::vector<RefAncestry::Run> RunsOf(const Ref& ref);
// nullopt: an earlier release has made one of them, and has not recorded it.
std::optional<uint64_t> CountCommonSnapshots(const Ref& one, const Ref& other);

}  // namespace varve
