// A move of a server's lakes to their first store, or to another one (--new-log).
//
// The list of lakes arrives first, and another server would take a listed lake without a log for
// removed. So until every lake is there, the object URL/.moving keeps other servers out.
//
// Thread-safety: free functions. `options.directory` is the folder of the lakes.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "objects/object_store.h"
#include "replication/shared_catalog_options.h"

namespace varve {

// A file in the folder, from when another server may have written until this one has taken over
// every lake.
inline constexpr std::string_view kCatchingUpFile = ".catching-up";

// Whether this server begins or resumes a move. FailedPrecondition: another one has not finished
// its move, or the folder may lack something that the old store has.
absl::StatusOr<bool> BeginMove(const SharedCatalogOptions& options, ObjectStore* store);
absl::Status FinishMove(ObjectStore* store);

}  // namespace varve
