// The catalogs that a connection to LAKE@REF sees: of each metadata schema that has the ref, the
// ref. The other schemas are absent, so the connection cannot reach main.
//
// A catalog stays in the set after its ref was dropped, and refuses new transactions, until a ref
// of the same name takes its place. With a name of the form NAME~ID, none does.
//
// Thread-safety: any thread. Ownership: keeps main's set open.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "catalog/catalog_set.h"

namespace varve {

// NotFound: no schema has the ref.
absl::StatusOr<std::shared_ptr<CatalogSet>> OpenRefCatalogSet(std::shared_ptr<CatalogSet> main,
                                                              std::string name);

// OK if some schema has the ref; else as FindRef of the first.
absl::Status CheckSetHasRef(const CatalogSet& main, std::string_view name);

}  // namespace varve
