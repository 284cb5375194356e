// Lets a merge scan the files of the branch and of its fork in the branch's columnar files and
// MemRowSets. Without those the row store answers, which takes a second for a million files.
//
// Thread-safety: free functions.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "refs/merge/branch_changes.h"

namespace varve {

// Opens the branch, if it can. Call it before other writers wait.
void PrepareTiersOfBranch(Catalog* main, std::string_view branch);

// As MergeSides::Read, of a view of `main`. The sides have tiers if the branch is open.
absl::StatusOr<MergeSides> ReadSidesWithTiers(const Catalog& main, const ReadView& view,
                                              std::string_view branch,
                                              std::optional<std::string_view> id = {});

}  // namespace varve
