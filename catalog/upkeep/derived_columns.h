// The columns that tables of L2 have beside those of their relation: the bounds of file column
// statistics as keys (tiers/statistics_keys.h), and the times in the names of data files.
//
// Thread-safety: free functions; DerivedColumns belong to one thread.
#pragma once

#include <memory>

#include "catalog/catalog_state.h"
#include "relations/relation.h"
#include "tiers/columnar_writer.h"

namespace varve {

// The derived columns of a relation's tables in L2, made by what `state` knows; null: it has none.
std::unique_ptr<DerivedColumns> DerivedColumnsOf(const RelationSchema& relation,
                                                 std::shared_ptr<const CatalogState> state);

}  // namespace varve
