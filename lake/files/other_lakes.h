// Other lakes whose data paths overlap that of a catalog. It would take their files for orphans.
// They are known by their owner records (owner_record.h), as far as this process can read those.
//
// Thread-safety: free functions. A `catalog` may be a ref's, and `view` is of it.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_holders.h"

namespace varve {

// The folders below the data path that have the record of another catalog. `stored`: its listing.
absl::StatusOr<std::vector<std::string>> FindNestedLakes(const Catalog& catalog,
                                                         const ReadView& view,
                                                         std::span<const std::string> stored);

// Such a folder above the data path; nullopt: there is none.
absl::StatusOr<std::optional<std::string>> FindEnclosingLake(const Catalog& catalog,
                                                             const ReadView& view);

// An orphan that is neither newer than the lake's relocation, by its name, nor known to have come
// with it. It may be of a lake whose record was overwritten by the move, or that has none. nullopt:
// there is none, or the lake has been adopted since. Requires: `orphans` lie in the data path.
absl::StatusOr<std::optional<std::string>> FindForeignFile(const Catalog& catalog,
                                                           const ReadView& view,
                                                           std::span<const std::string> orphans);
// Why such a file keeps all orphans, and the remedy.
std::string ExplainForeignFile(std::string_view path);

// For a commit of main that names a `ducklake-*` file which the lake may not have written: an added
// one, or one of a table that has moved here. The note is never removed.
void NoteBorrowedFile(std::string_view path, Commit* commit);

// Holds the `ducklake-*` files that are borrowed or outside the data path, and lie in that of
// another lake. That lake, its refs or its backups may need them. For one thread.
absl::StatusOr<FileHolder> HolderOfOtherLakes(const Catalog& catalog, const ReadView& view);

// FailedPrecondition: another lake has its record in, above or below the data path, which this
// lists, or there is a foreign file.
absl::Status CheckIsAloneInDataPath(const Catalog& catalog, const ReadView& view);

// FailedPrecondition: a copy or a former owner of this lake has its record in the data path.
absl::Status CheckHasNoCopy(const Catalog& catalog, const ReadView& view);

}  // namespace varve
