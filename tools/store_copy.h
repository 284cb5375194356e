// Commands on a lake whose log is in a store (docs/replication.md). The lake is copied to a
// directory of the user's, which later commands bring up to date; it holds nothing that the store
// has not.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/catalog_set.h"

namespace varve {

struct StoreCopyOptions {
  bool writes = false;
  bool whole = false;  // columnar files are copied here, all of them
};

// As the log is now. Errors: NotFound (no lake), Unavailable (the store is out of reach; it is to
// write, and another process does).
absl::StatusOr<std::shared_ptr<Catalog>> OpenStoreCopy(const std::string& url,
                                                       const StoreCopyOptions& options);
// The same with the lakes of all schemas.
absl::StatusOr<std::shared_ptr<CatalogSet>> OpenStoreCopies(const std::string& url, bool writes);
// As it stood after a slot, for reading.
absl::StatusOr<std::shared_ptr<Catalog>> OpenStoreCopyAt(const std::string& url, uint64_t slot,
                                                         const StoreCopyOptions& options);

// Has `make` make a catalog at a directory: at `place`, or for the store whose URL that is, which
// then gets it. AlreadyExists: there is a lake in the store.
absl::Status MakeCatalogAt(const std::string& place,
                           const std::function<absl::Status(const std::string& directory)>& make);

// Usage error: it looks like a URL, and would be taken for a directory of that name.
absl::Status CheckIsNoUrl(std::string_view path);
// By its path: public, unless it is the folder of a schema.
LakeSchema SchemaOfDirectory(const std::string& directory);

struct SchemaPlace {
  LakeSchema schema;
  std::string place;  // a directory or a store's URL
};
// `of_public` is the catalog at `place`.
absl::StatusOr<std::vector<SchemaPlace>> OtherSchemasAt(const Catalog& of_public,
                                                        const std::string& place);

// Tells who has copied the lake at `place` that those of other schemas are not in the copy.
absl::Status PrintOtherSchemas(const Catalog& catalog, const std::string& place);

// Opens a directory as commands do, be it such a copy, a server's, or no copy at all.
absl::StatusOr<std::unique_ptr<Catalog>> OpenCatalogDirectory(const std::string& path,
                                                              CatalogOptions options);

}  // namespace varve
