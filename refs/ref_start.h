// The rows that a ref starts with, beyond those of main.
//
// DuckDB caches definitions by schema version and statistics by next file id. A client that stays
// attached while its branch is replaced would take the old branch's for the new one's. So the
// counters that a branch gave out are *retired* with its name, and a later ref of that name starts
// above them: its copy of the fork's snapshot has raised counters. A merge takes that jump out.
// Snapshot numbers are retired too, so that one never names commits of two branches.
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
