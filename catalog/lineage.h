// Tells a catalog from its copies, which have the same files (docs/life-of-a-file.md).
//
// A catalog stores its *home*: the birth of its directory, which a rename keeps and a copy does
// not, or the URL of its shared log. One that is found elsewhere is a copy. What it has at that
// moment is *inherited*, as is all that an import brings, and the copy awaits adoption.
//
// Thread-safety: free functions. A `catalog` may be a ref's; main's lineage counts.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/retention.pb.h"
#include "store/row_store.h"

namespace varve {

class Commit;

// As long as that of a copy is not saved, all that it has is inherited.
absl::StatusOr<proto::Lineage> ReadLineage(const Catalog& catalog);
// The same, and commits it if it is not the stored one. Requires: the catalog takes commits.
absl::StatusOr<proto::Lineage> SaveLineage(Catalog* main);

// For a commit that loads rows from another catalog, as those of a dump.
void InheritByImport(Commit* commit);
void PutLineage(const proto::Lineage& lineage, Commit* commit);

// --- For a store that no catalog has open. These write to it, and are no commits. ---

enum class CatalogOrigin : uint8_t { kNewLake, kImport, kBackup };
absl::Status StampLineage(CatalogOrigin origin, RowStore* store);
// Whether it has not been served since it was restored or imported.
absl::StatusOr<bool> IsFreshCopy(const std::shared_ptr<RowStore>& store);
// For a base of the log at `url` that is found in another. Only one of an earlier release needs it.
absl::Status StampFormerLog(const std::string& url, const std::shared_ptr<RowStore>& store);
// Saves the lineage that the store has in its directory. With `log_url`, that becomes its home.
absl::Status SettleLineage(const std::shared_ptr<RowStore>& store, const std::string& log_url = "");

}  // namespace varve
