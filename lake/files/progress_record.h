// The file `_varve_owner.HASH` of a data path, in which the owner states its last commit from
// time to time. An older state of that catalog, put back in its place, has the same lineage and
// home. Only this file tells it that it has been rolled back.
//
// It is not part of the owner record, because rewriting that could undo an adoption.
//
// Thread-safety: free functions.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/retention.pb.h"
#include "mvcc/visibility.h"

namespace varve {

// 0 if the lineage has none there, or if this process may not read it.
absl::StatusOr<Csn> ReadProgressRecord(std::string_view data_path, const proto::Lineage& lineage);

// Requires: the lineage is durable in its catalog.
absl::Status WriteProgressRecord(std::string_view data_path, const proto::Lineage& lineage);

}  // namespace varve
