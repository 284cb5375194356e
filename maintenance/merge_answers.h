// The worker's answers to the jobs of one merge. The merge asks again once it has the commit turn,
// when only the numbers of its snapshots should have changed.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "maintenance/fold.pb.h"

namespace varve {

class MergeAnswers {
 public:
  using AskWorker = absl::FunctionRef<absl::StatusOr<proto::FoldResult>(const proto::FoldRequest&)>;

  // An earlier answer with the snapshots of this job, for which `ask` may have to write delete
  // files again. nullopt: there is none, or its data files have row ids inside that have changed.
  absl::StatusOr<std::optional<proto::MergeResult>> Find(const proto::MergeJob& job, AskWorker ask);
  // `first_snapshot`: those from this one on are the merge's own.
  void Add(const proto::MergeJob& job, int64_t first_snapshot,
           absl::StatusOr<proto::MergeResult> result);

 private:
  struct Answer {
    absl::StatusOr<proto::MergeResult> result;
    int64_t first_snapshot = 0;
    int64_t snapshot_shift = 0;
    int64_t row_id_shift = 0;
  };

  std::map<std::string, Answer> answers_;  // by the job without those numbers
};

}  // namespace varve
