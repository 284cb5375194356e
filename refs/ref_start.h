// The rows that a ref starts with, beyond those of main.
//
// DuckDB caches definitions by schema version and statistics by next file id. A client that stays
// attached while its branch is replaced would take the old branch's for the new one's, or for what
// main has made meanwhile. So each branch takes its ids from a range of its own, far above main's:
// its copy of the fork's snapshot has raised counters. A merge takes that jump out.
//
// The counters that a branch has reached are also *retired* with its name, and a later ref of that
// name starts above them. That includes snapshot numbers, which have no ranges, so that one never
// names commits of two branches.
//
// Thread-safety: free functions; they need main's commit lock.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "catalog/ref_set.h"
#include "catalog/snapshot_counters.h"

namespace varve {

// The counters of a branch begin a multiple of this above those of its source. For example, if the
// next table of main would get the id 7, that of the lake's first branch gets 1,000,000,007.
inline constexpr int64_t kRangeOfIds = 1'000'000'000;

// Ends the name of a branch's successor, until that takes its place (lifecycle.h).
inline constexpr std::string_view kSuccessorSuffix = "~update";

// Completes `ref`, whose name, kind, fork and snapshot are set, and adds its first commit to
// `commit` of `main`. `from` is the state of main or of another ref. At an earlier snapshot, the
// lake is cut off there (tag_cut.h). Errors: those of ClaimFilesOfTag.
absl::Status StartRef(const Catalog& main, const std::shared_ptr<const CatalogState>& from,
                      Commit* commit, Ref* ref);

// Requires: the base of the commit lists the ref.
absl::Status RetireCounters(Commit* commit, const Ref& ref);
// Errors: DataLoss, which names `owner`.
absl::StatusOr<SnapshotCounters> DecodeRetiredCounters(const std::string& bytes,
                                                       std::string_view owner);
// Of every name. It needs no lock.
absl::StatusOr<std::vector<SnapshotCounters>> ReadRetiredCounters(const CatalogState& main);

}  // namespace varve
