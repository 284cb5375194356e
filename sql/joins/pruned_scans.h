// Pruning for queries that the general engine runs.
//
// Every SELECT in the statement is planned as far as it is understood, and its data files are
// pruned (file_pruning.h). The scans of those files, and of what is joined with them by
// data_file_id, then return only the rows of the files that remain. The query itself is not
// changed.
//
// Thread-safety: one thread. Ownership: borrows the statement's tree and names.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "sql/general/general_engine.h"
#include "sql/joins/join_context.h"
#include "sql/joins/source_loader.h"

namespace varve::sql {

struct PrunedScans {
  // The ids that a scan has to return, by the name in the statement that stands for it.
  absl::flat_hash_map<const PgQuery__RangeVar*, WantedKeys> files;
  std::vector<std::string> explanation;
};

absl::StatusOr<PrunedScans> PruneScans(const PgQuery__SelectStmt& select,
                                       const JoinContext& context,
                                       std::span<const Oid> parameter_types, const Row& parameters);

// The table with only those rows, or with a few more.
TableRef RestrictTable(TableRef table, WantedKeys keys);

}  // namespace varve::sql
