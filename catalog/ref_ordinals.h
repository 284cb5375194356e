// Numbers the own snapshots and rows of a family of refs, so that relatives can tell which they
// have in common (RefAncestry in ref_set.h).
//
// Thread-safety: pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "catalog/ref_set.h"

namespace varve {

// Requires: it is the ref's start, or a later snapshot.
uint64_t OrdinalOf(const Ref& ref, SnapshotId snapshot);
// nullopt: an earlier release has made one of them, and has not recorded it.
std::optional<uint64_t> CountCommonSnapshots(const Ref& one, const Ref& other);
// Below this ordinal, a row of the table is the same in both, if they have it.
int64_t CountCommonRows(const Ref& one, const Ref& other, const std::string& table);
// 0 if it is not listed.
int64_t CountOf(const std::map<std::string, int64_t>& counts, const std::string& object);

}  // namespace varve
