// A directory as an object store: for one machine, a shared file system, or for trying things out.
//
// An object is a file of its name, whole or not there: it is written under a working name, synced,
// and linked or renamed to its own. If the directory becomes empty, as when a mount is lost, the
// store is unavailable.
#pragma once

#include <memory>
#include <string>

#include "objects/object_store.h"

namespace varve {

// `directory` is made if need be.
absl::StatusOr<std::unique_ptr<ObjectStore>> OpenDirectoryStore(std::string directory);

}  // namespace varve
