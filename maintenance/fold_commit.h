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

// Gives the full paths of a fold's outputs.
struct OutputDirectories {
  std::string of_data;
  // No partition folder, whose key DuckDB 1.5.2 would take for a column of the delete file.
  std::string of_deletes;

  std::string DataPathOf(const proto::FoldOutput& output) const {
    return of_data + output.folder() + output.data_name();
  }
  std::string DeletePathOf(const proto::FoldOutput& output) const {
    return of_deletes + output.delete_name();
  }
};

struct FoldCommit {
  const TableDirectories& directories;
  const FoldPlan& plan;
  const FoldInputs& inputs;  // as the transaction has them
  const proto::FoldResult& result;
  const OutputDirectories& outputs;

  // As the rows of the two files have them.
  ScheduledPath DataPathOf(const proto::FoldOutput& output) const {
    return directories.ToStored(plan.table, outputs.DataPathOf(output));
  }
  ScheduledPath DeletePathOf(const proto::FoldOutput& output) const {
    return directories.ToStored(plan.table, outputs.DeletePathOf(output));
  }
};

// Erases and schedules the inputs, adds the outputs, and commits through the pipeline.
absl::Status CommitFold(const Catalog& catalog, const FoldCommit& fold, RowTransaction* rows);

}  // namespace varve
