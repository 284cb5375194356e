// Removes the directory of a lake's catalogs, and never a data file.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace varve {

class Catalog;

// Whether it has no table at all.
bool IsBlankCatalog(const Catalog& catalog);

// 55000 if it is a link, or has anything in it that Varve did not put there: a data path, say.
absl::Status CheckHasOnlyCatalogs(const std::string& directory);

// Waits until the catalogs in `lakes`/`name` are closed, and removes them. After a crash the lake
// is whole or gone. Errors: 55006 if one stays open. Requires: CheckHasOnlyCatalogs.
absl::Status RemoveCatalogs(const std::string& lakes, const std::string& name);

}  // namespace varve
