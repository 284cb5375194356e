// A branch or tag as a Catalog of its own (docs/decisions/0032-branches.md).
//
// It has its own commit queue, csns, change feed and MemRowSets, and reads main's columnar files as
// they were at the fork. Each of its commits becomes one commit of main that writes own keys, so it
// is as durable and as replicated as main's. It is never flushed or compacted.
//
// Thread-safety: any thread. Ownership: main caches the refs that are open. A ref's catalog must
// not outlive main.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/ref_set.h"

namespace varve {

// Everybody gets the same catalog. Once the ref is dropped, its Refresh and its commits fail.
// NotFound: there is no such ref.
absl::StatusOr<std::shared_ptr<Catalog>> OpenRef(Catalog* main, std::string_view name);
// The same; the result keeps main open.
absl::StatusOr<std::shared_ptr<Catalog>> OpenRef(const std::shared_ptr<Catalog>& main,
                                                 std::string_view name);

std::vector<std::shared_ptr<Catalog>> RefsThatAreOpen(const Catalog& main);

// Runs `work`, which removes the ref, while no commit of the ref is under way.
absl::Status WithoutCommitsOfRef(const Catalog& main, const Ref& ref,
                                 const std::function<absl::Status()>& work);

// Closes the refs that nobody holds, if they were dropped or have been unused for `idle`.
void CloseIdleRefs(const Catalog& main, absl::Duration idle);

}  // namespace varve
