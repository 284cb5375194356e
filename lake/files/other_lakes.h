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

// Holds the files outside the data path that another lake has written in its own, as those of a
// table that has moved here. That lake's refs and backups may need them. For one thread.
absl::StatusOr<FileHolder> HolderOfOtherLakes(const Catalog& catalog, const ReadView& view);

// One of `paths` that lies in the data path, but also in that of another lake which is the same or
// below it. nullopt: there is none. That holder does not cover such a file.
absl::StatusOr<std::optional<std::string>> FindFileInSharedFolder(
    const Catalog& catalog, const ReadView& view, std::span<const std::string> paths);

// FailedPrecondition: another lake has its record in, above or below the data path, which this
// lists, or there is a foreign file.
absl::Status CheckIsAloneInDataPath(const Catalog& catalog, const ReadView& view);

// FailedPrecondition: a copy or a former owner of this lake has its record in the data path.
absl::Status CheckHasNoCopy(const Catalog& catalog, const ReadView& view);

}  // namespace varve
