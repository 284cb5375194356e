// The commit of a fold: a snapshot in which the outputs have the place of the inputs.
//
// Thread-safety: as the transaction.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_paths.h"
#include "maintenance/fold.pb.h"
#include "maintenance/fold_inputs.h"

namespace varve {

struct FoldCommit {
  const TableDirectories& directories;
  const FoldPlan& plan;
  const FoldInputs& inputs;  // as the transaction has them
  const proto::FoldResult& result;
  std::string directory;  // of the outputs

  // Of one of the output's two files, as its row has it.
  ScheduledPath PathOf(const proto::FoldOutput& output, const std::string& name) const;
};

// Erases and schedules the inputs, adds the outputs, and commits through the pipeline.
absl::Status CommitFold(const Catalog& catalog, const FoldCommit& fold, RowTransaction* rows);

}  // namespace varve
