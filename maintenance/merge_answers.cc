#include "maintenance/merge_answers.h"

#include <cassert>
#include <utility>
#include <vector>

#include "base/status.h"

namespace varve {
namespace {

std::string KeyOfJob(proto::MergeJob job) {
  job.clear_snapshot_shift();
  job.clear_row_id_shift();
  // The bytes of a map are in no certain order.
  const std::map<std::string, std::string> options(job.copy_options().begin(),
                                                   job.copy_options().end());
  job.clear_copy_options();
  std::string key = job.SerializeAsString();
  for (const auto& [name, value] : options) (((key += name) += '=') += value) += ',';
  return key;
}

// Returns the outputs whose delete files have the snapshots inside.
std::vector<proto::FoldOutput*> MoveSnapshots(int64_t by, proto::MergeResult* result) {
  const auto move_file = [&](proto::FoldFile* file) {
    file->set_first_snapshot(file->first_snapshot() + by);
    file->set_last_snapshot(file->last_snapshot() + by);
  };
  std::vector<proto::FoldOutput*> dated;
  for (proto::MergedInput& merged : *result->mutable_inputs()) {
    if (merged.has_end()) merged.set_end(merged.end() + by);
    for (auto* const snapshots : {merged.mutable_ends(), merged.mutable_insert_snapshots(),
                                  merged.mutable_delete_snapshots()}) {
      for (int64_t& snapshot : *snapshots) snapshot += snapshot == 0 ? 0 : by;
    }
    for (proto::FoldOutput& output : *merged.mutable_outputs()) {
      if (output.has_end()) output.set_end(output.end() + by);
      assert(!output.has_data() || !output.data().has_snapshots());
      if (output.has_data()) move_file(output.mutable_data());
      if (!output.has_deletes()) continue;
      if (output.deletes().has_snapshots()) {
        dated.push_back(&output);
      } else {
        move_file(output.mutable_deletes());
      }
    }
  }
  return dated;
}

}  // namespace

absl::StatusOr<std::optional<proto::MergeResult>> MergeAnswers::Find(const proto::MergeJob& job,
                                                                     AskWorker ask) {
  const auto found = answers_.find(KeyOfJob(job));
  if (found == answers_.end()) return std::nullopt;
  Answer& answer = found->second;
  VARVE_RETURN_IF_ERROR(answer.result.status());
  if (answer.row_id_shift != job.row_id_shift() && answer.result->has_new_row_ids())
    return std::nullopt;
  const int64_t by = job.snapshot_shift() - answer.snapshot_shift;
  if (by == 0) return *answer.result;
  proto::MergeResult moved = *answer.result;
  const std::vector<proto::FoldOutput*> dated = MoveSnapshots(by, &moved);
  if (!dated.empty()) {
    proto::FoldRequest request;
    proto::RedateJob& redate = *request.mutable_redate();
    redate.set_folder(job.folder());
    redate.set_first(answer.first_snapshot);
    redate.set_by(by);
    for (const proto::FoldOutput* const output : dated) *redate.add_outputs() = *output;
    VARVE_ASSIGN_OR_RETURN(const proto::FoldResult written, ask(request));
    for (int i = 0; i < redate.outputs_size(); ++i) *dated[i] = written.outputs().at(i);
  }
  answer.result = std::move(moved);
  answer.first_snapshot += by;
  answer.snapshot_shift += by;
  return *answer.result;
}

void MergeAnswers::Add(const proto::MergeJob& job, int64_t first_snapshot,
                       absl::StatusOr<proto::MergeResult> result) {
  answers_[KeyOfJob(job)] = {.result = std::move(result),
                             .first_snapshot = first_snapshot,
                             .snapshot_shift = job.snapshot_shift(),
                             .row_id_shift = job.row_id_shift()};
}

}  // namespace varve
