// Reading refs from a state of main, and what their existence means for it.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_set.h"
#include "tiers/columnar.pb.h"

namespace varve {

std::string SerializeRef(const Ref& ref);
// Fills in `refs` and `ref`. DataLoss: one cannot be read.
absl::Status LoadRefs(CatalogState* state);

// NotFound, with the nearest name.
absl::StatusOr<std::shared_ptr<const Ref>> FindRef(const CatalogState& main, std::string_view name);
// The same; FailedPrecondition: it is of the other kind.
absl::StatusOr<std::shared_ptr<const Ref>> FindRefOfKind(const CatalogState& main,
                                                         std::string_view name, bool is_tag);
// Whether it is this ref that has its name, and not a later one.
bool ListsRef(const RefSet& refs, const Ref& ref);

// The ref's latest state, and main's at the fork, as far as `main` knows them. They have no tiers:
// the row store answers. Requires: `main` lists the ref.
absl::StatusOr<std::shared_ptr<const CatalogState>> ReadRefState(const CatalogState& main,
                                                                 const Ref& ref);
absl::StatusOr<std::shared_ptr<const CatalogState>> ReadForkState(const CatalogState& main,
                                                                  const Ref& ref);
// The state that its own changes are made to: the fork, or the past snapshot that it starts from.
absl::StatusOr<std::shared_ptr<const CatalogState>> ReadBaseState(const CatalogState& main,
                                                                  const Ref& ref);
// A ref that keeps its base has the own keys of that state under this number.
constexpr Csn OwnerOfBase(Csn fork) {
  return fork | Csn{1} << 63;
}

// The ref's last commit. It counts its own, from its fork on.
absl::StatusOr<Csn> HeadCsnOf(const StoreSnapshot& main, const Ref& ref);

// The latest snapshot that the state shows. It is the last one, except in a tag that release
// 9244bd1 made of an earlier snapshot: that has all rows of its fork.
SnapshotId HeadSnapshotOf(const CatalogState& state);

// FailedPrecondition, naming the refs, if the state has any or is a ref's. `action`: "migrate".
absl::Status CheckHasNoRefs(const CatalogState& state, std::string_view action);

// Adds to main's next manifest, as entries without tables, the files that only refs still read.
void HoldFilesOfRefs(const CatalogState& main, proto::ColumnarManifest* next);

// The least format of a catalog with these refs.
uint32_t FormatOfRefs(const RefSet& refs);
// Makes the catalog's format say whether it has refs: an older program would not keep their rows.
absl::Status MatchFormatToRefs(const CatalogState& main);

}  // namespace varve
