// Retracts a commit: the lake becomes what it would be had that transaction been rolled back, at
// every snapshot, and later commits stay.
//
// That is for commits whose files are gone (abandoned_commits.h), and for one bad load among good
// ones. Unlike a restore (lake/undo.h) it changes the past: the versions that the commit wrote are
// erased, and those it ended or erased are back as the change feed has them. A new snapshot tells
// clients to read anew, and conflicts with what they have under way in the same tables. Its files
// are scheduled for deletion. Why so: docs/decisions/0024-retraction.md.
//
// Thread-safety: free functions; any thread. Others may read and write meanwhile.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"

namespace varve {

struct RetractionOptions {
  // Only its files and inlined rows go: tables that it created or altered stay so.
  bool rows_only = false;
  // The same for one table alone, by its present name; empty: for all.
  std::string table;
  // Says what would be done, and does nothing.
  bool dry_run = false;
};

struct RetractionReport {
  SnapshotId retracted = 0;
  std::optional<SnapshotId> snapshot;  // that was made; nullopt: a dry run
  struct Versions {
    uint64_t removed = 0;
    uint64_t restored = 0;
  };
  std::map<std::string, Versions> changes;  // by relation
  std::vector<std::string> warnings;
};

// Errors, after which nothing has changed: NotFound (no such snapshot); FailedPrecondition (a later
// commit builds on it, which the message names; a pin holds it or a later snapshot; the change feed
// does not reach back to it; it has been retracted; a file that it replaced is gone). Memory: that
// of the commit's rows.
absl::StatusOr<RetractionReport> Retract(Catalog* catalog, SnapshotId snapshot,
                                         const RetractionOptions& options = {});

// The same by what people write: the number of a snapshot, or the name or path of a file that the
// commit added. Errors: also those of SnapshotThatAdded.
absl::StatusOr<RetractionReport> RetractNamed(Catalog* catalog, std::string_view name,
                                              const RetractionOptions& options = {});

}  // namespace varve
