// A server uses the storage of each of its lakes, unless the lake is declared catalog-only
// (docs/life-of-a-file.md, "Access to storage").
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/read_view.h"
#include "objects/data_folder.h"

namespace varve {

// Every message about storage that the server cannot reach ends with this text.
inline constexpr std::string_view kStorageRemedies =
    "give the server access to the data path, or declare the lake catalog-only with "
    "'varve serve --catalog-only'";

// Returns the refusal of an action that needs a lake's files, for a lake that is catalog-only or a
// program that has no worker. `doing` names the action, as in "erase".
absl::Status RefuseWithoutStorage(std::string_view doing);

// Whether a server has found the lake's owner record, and none has served it as catalog-only since.
// If its files cannot be seen, that is then an outage. Unlike the lineage, this mark stays in
// copies, and through an adoption or a relocation.
absl::StatusOr<bool> UsesStorage(const Catalog& catalog);
// Removes the mark, if it is there.
absl::Status ClearUsesStorage(Catalog* main);
// Sets the mark in a commit of main.
void MarkUsesStorage(Commit* commit);

// A missing folder can be created only for a client that is known to share the server's disks.
enum class MissingFolder : uint8_t { kCreate, kRefuse };

// Checks that this process can write, read and list in the data path of a new lake. A folder that
// it creates gets the permissions of the folder around it, so whoever could have created it can
// write in it. FailedPrecondition names the cause and both remedies.
absl::Status PrepareNewDataPath(const std::string& data_path, MissingFolder missing);

// Opens the data path to move rows into new files. It refuses a folder from which the lake's owner
// record has vanished, which may be the empty mount point of a volume that is away.
absl::StatusOr<std::unique_ptr<DataFolder>> OpenFolderForRows(const Catalog& catalog,
                                                              const ReadView& view);

// For a command that makes a lake, which a server on this machine can then claim. It creates a
// missing local folder if the one around it exists. Otherwise the lake will show as degraded.
void CreateDataFolder(const std::string& data_path);

}  // namespace varve
