// Chooses the files and inlined rows that a merge by rows must read, and tells the worker of them.
//
// Thread-safety: one thread. Ownership: borrows the request.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lake/differing_files.h"
#include "lake/row_merger.h"
#include "maintenance/fold.pb.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/table_files.h"

namespace varve {

// A job has this in place of the latest snapshot, so that it stays the same while others commit.
inline constexpr int64_t kLatestInJob = int64_t{1} << 60;

class MergeInputs {
 public:
  // Fetches a file by its full path, and returns its name in the job's folder.
  using Download = std::function<absl::StatusOr<std::string>(const std::string& path)>;

  // A data file, or else inlined rows.
  struct Input {
    std::optional<TableFile> file;
    std::string relation;
    std::vector<InlinedVersion> rows;
  };

  MergeInputs(const Catalog* catalog, const RowMergeRequest* request, Download download)
      : catalog_(*catalog), request_(*request), download_(std::move(download)) {}

  // Adds what the side has changed, and the same files and inlined rows of the target.
  absl::Status AddChanged(proto::MergeJob* job);
  // Adds what else of the target may have the unlocated rows. Requires: AddChanged has succeeded.
  absl::Status AddRestOfTarget(const proto::MergeResult& result, proto::MergeJob* job);

  const Input& at(int32_t input) const { return inputs_.at(input); }
  // The side's files that have only new rows and no deletes, and so need not be read.
  const std::vector<TableFile>& appended() const { return appended_; }
  // The side's, or the goal's.
  const TableDirectories& directories() const { return directories_; }

 private:
  bool IsBetween(SnapshotId snapshot) const;
  bool HasChanged(const TableFile& file) const;
  absl::Status ChooseFiles(const std::set<int64_t>& also);
  absl::Status AddChangesOfSide(proto::MergeJob* job);
  absl::Status AddDifferenceToGoal(proto::MergeJob* job);
  absl::Status AddState(const TableState& state, const std::map<int64_t, bool>& has_twin,
                        proto::MergeInput role, proto::MergeJob* job);
  absl::Status AddFile(const ReadView& view, const TableFile& file, proto::MergeInput role,
                       proto::MergeJob* job);
  absl::Status AddInlined(const TableState& state, const proto::MergeInput& model,
                          absl::FunctionRef<bool(const VisitedRow&)> is_chosen,
                          proto::MergeJob* job);
  absl::Status NoteDeletesOfTarget(proto::MergeJob* job) const;
  absl::Status AddTargetRows(absl::FunctionRef<bool(int64_t row_id)> is_chosen,
                             proto::MergeJob* job);

  const Catalog& catalog_;
  const RowMergeRequest& request_;
  const Download download_;
  TableDirectories directories_;
  FileChoice chosen_;  // neither the side nor the target has changed the others
  std::vector<Input> inputs_;
  std::vector<TableFile> appended_;
  std::set<std::string> changed_paths_;
  // Of the side's files that are live at the base: the ids of those with deletes.
  std::map<std::string, std::set<int64_t>> unchanged_paths_;
  std::vector<TableFile>
      files_with_deletes_;              // those in the target, which may have taken them back
  std::vector<TableFile> other_files_;  // the target's that are no inputs yet
  std::set<int64_t> inlined_ids_;       // that were looked for in the target
};

}  // namespace varve
