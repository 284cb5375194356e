// The two paths of a scan: the row store (store_scan.h), or the tiers, which are MemRowSets and
// columnar files (tiered_scan.h).
//
// Thread-safety: free functions.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"
#include "tiers/scan_request.h"
#include "tiers/version_merger.h"

namespace varve {

// Whether the tiers answer. What is left to choose is theirs where they have all of the relation,
// and either no columnar file has a pack in the range or some pack lies in it whole. Narrower
// ranges take the row store less time than decoding a pack; but where one was long
// (NoteScanOfStore), the next one has the pack decoded, and those after it find it in the cache.
// FailedPrecondition when a path is asked for that cannot answer; the message says why.
absl::StatusOr<bool> IsAnsweredByTiers(const CatalogState& state, const ScanRequest& request);

// The row store has answered a scan to its end, and read so many versions for it.
void NoteScanOfStore(const CatalogState& state, const ScanRequest& request, uint64_t versions_read);

// Whether who has opened the catalog for a scan of the relation alone does well to wait for the
// MemRowSets (Catalog::WaitForMemory), without which columnar files do not answer: those have
// enough rows of it, and few changes were committed since the last flush.
bool IsMemoryWorthRebuilding(const CatalogState& state, RelationId relation);
// The same for scans that are not known yet: whether some relation is worth it.
bool IsMemoryWorthRebuilding(const CatalogState& state);

// What all tiers have of the relation, merged. Requires: they hold all of it; state, request and
// counters (null: nobody asks) outlive the merge. Rows that fail the request's predicate may be
// missing or outdated.
std::unique_ptr<VersionMerger> MergeTiers(const CatalogState& state, const ScanRequest& request,
                                          ColumnarCounters* counters = nullptr);

}  // namespace varve
