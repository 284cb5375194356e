// What still holds a table's deleted values after an erasure, or would.
//
// Thread-safety: a free function. `main` is no ref's catalog.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/erased_table.h"
#include "catalog/catalog.h"
#include "catalog/upkeep/file_holders.h"
#include "mvcc/retention.h"

namespace varve::admin {

struct RemainingCopy {
  std::string place;
  std::optional<uint64_t> count;  // of files or snapshots
  std::string until;
};

struct CopySearch {
  const RetainedSnapshots& showing_lost_values;  // as in TableResidue
  SnapshotId horizon = 0;                        // after the erasure
  bool is_dry_run = false;
  std::span<const FileInQueue> to_be_scheduled;  // in a dry run
};

// Snapshots, holders of files, refs, orphans and the shared log.
absl::StatusOr<std::vector<RemainingCopy>> FindRemainingCopies(const Catalog& main,
                                                               const ErasedTable& table,
                                                               const CopySearch& search);

}  // namespace varve::admin
