// The descriptions of dropped relations, which are kept as long as the change feed has their drop.
//
// Thread-safety: a free function.
#pragma once

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"

namespace varve {

absl::StatusOr<absl::flat_hash_map<RelationId, RelationRef>> LoadDroppedRelations(
    const CatalogState& state);

}  // namespace varve
