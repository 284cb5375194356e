#include "maintenance/merge_inputs.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/retained.h"

namespace varve {
namespace {

absl::StatusOr<bool> IsFileOfInsert(const ReadView& view, int64_t table, const TableFile& file) {
  if (file.data.partial_max.has_value() || !file.row_id_start.has_value()) return false;
  return IsOfInsert(view, table, file.data.begin);
}

int64_t SnapshotInJob(const ReadView& view, SnapshotId snapshot) {
  return snapshot == view.last_snapshot() ? kLatestInJob : static_cast<int64_t>(snapshot);
}

// nullopt: the row is new to the target.
std::optional<int64_t> KnownIdInTarget(const RowMergeRequest& request, int64_t id) {
  if (id < request.first_row_id) return id;
  for (const RowIdRange& range : request.shared_row_ids) {
    if (range.begin <= id && id < range.end) return id + range.shift;
  }
  return std::nullopt;
}

// The first id from which all rows of the side are new to the target.
int64_t FirstUnknownId(const RowMergeRequest& request) {
  int64_t first = request.first_row_id;
  for (const RowIdRange& range : request.shared_row_ids) first = std::max(first, range.end);
  return first;
}

absl::StatusOr<std::map<int64_t, TableFile>> ReadFileChoice(const TableState& state,
                                                            const TableDirectories& directories,
                                                            const FileChoice& ids) {
  return ids.has_value()
             ? ReadChosenFiles(state.view, directories, state.table, {ids->begin(), ids->end()})
             : ReadTableFiles(state.view, directories, state.table);
}

std::set<int64_t> FileIdsOf(const std::map<int64_t, bool>& files) {
  std::set<int64_t> ids;
  for (const auto& file : files) ids.insert(ids.end(), file.first);
  return ids;
}

TableFile WithLastDeletes(TableFile file) {
  std::erase_if(file.delete_files, [&](const StoredFile& one) { return one.end < file.data.end; });
  return file;
}

}  // namespace

bool MergeInputs::IsBetween(SnapshotId snapshot) const {
  const SnapshotId other = request_.net_at.value_or(request_.side.last_snapshot());
  return snapshot > std::min(request_.base, other) && snapshot <= std::max(request_.base, other) &&
         snapshot < request_.until;
}

bool MergeInputs::HasChanged(const TableFile& file) const {
  const SnapshotId first = std::min(request_.base, request_.net_at.value_or(request_.base));
  const auto has_changes = [&](const StoredFile& stored) {
    return IsBetween(stored.begin) || IsBetween(stored.end) ||
           (stored.begin <= first && stored.partial_max.value_or(0) > first);
  };
  // A flush of inlined rows gives its delete files no partial_max (lake/flushed_deletes.h).
  const auto may_be_flushed = [&](const StoredFile& deletes) {
    return file.data.partial_max.has_value() && !deletes.partial_max.has_value() &&
           deletes.id >= request_.first_new_file;
  };
  const auto is_shown = [&](SnapshotId at) {
    return IsVisible(file.data.begin, file.data.end, at);
  };
  if (request_.net_at.has_value() && !is_shown(request_.base) && !is_shown(*request_.net_at))
    return false;
  return file.data.end > first &&
         (has_changes(file.data) || std::ranges::any_of(file.delete_files, has_changes) ||
          std::ranges::any_of(file.delete_files, may_be_flushed) ||
          std::ranges::any_of(file.inlined_deletes,
                              [&](const InlinedDelete& row) { return IsBetween(row.begin); }));
}

absl::Status MergeInputs::AddFile(const ReadView& view, const TableFile& file,
                                  proto::MergeInput role, proto::MergeJob* job) {
  // An added file has no row ids inside, so it need not be read to end its rows.
  const std::string& obstacle = file.obstacle(/*only_deletes=*/file.mapping.has_value());
  if (!obstacle.empty()) return absl::FailedPreconditionError(StrCat("the table has ", obstacle));
  proto::FoldInput& input = *role.mutable_rows();
  DescribeFile(file, &input);
  bool is_readable = directories_.ReadableRootOf(file.data.path).has_value();
  if (is_readable && file.mapping.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const bool is_whole, DescribeMapping(view, *file.mapping, &input));
    is_readable = is_whole || file.obstacle_of_data.empty();
  }
  if (is_readable) {
    DescribePathColumns(file, &input);
    VARVE_ASSIGN_OR_RETURN(*input.mutable_file(), download_(file.data.path));
  }
  proto::FoldDeletes& deletes = *job->add_deletes();
  deletes.set_input(job->inputs_size());
  VARVE_RETURN_IF_ERROR(DescribeDeletes(file, download_, &deletes));
  *job->add_inputs() = std::move(role);
  inputs_.push_back({.file = file});
  return absl::OkStatus();
}

absl::Status MergeInputs::AddInlined(const TableState& state, const proto::MergeInput& model,
                                     absl::FunctionRef<bool(const VisitedRow&)> is_chosen,
                                     proto::MergeJob* job) {
  const ReadView& view = state.view;
  VARVE_ASSIGN_OR_RETURN(const auto tables, ReadInlinedRows(view, state.table));
  for (const InlinedRows& inlined : tables) {
    Input input{.relation = inlined.relation->name};
    proto::MergeInput role = model;
    VARVE_ASSIGN_OR_RETURN(
        const bool is_whole,
        DescribeInlinedRows(view, inlined, is_chosen, role.mutable_rows(), &input.rows));
    if (input.rows.empty()) continue;
    if (!is_whole || inlined.columns.empty()) {
      return absl::FailedPreconditionError(
          StrCat(is_whole ? "the columns of its inlined rows are not known"
                          : "more than 100,000 rows or 32 MB of the changes are inlined",
                 "; run ducklake_flush_inlined_data on both sides"));
    }
    role.mutable_rows()->set_partial_max(kLatestInJob);
    role.set_may_keep(request_.keepable_inlined.contains(input.relation));
    role.mutable_rows()->set_file(StrCat("inlined-", job->inputs_size(), ".parquet"));
    proto::FoldDeletes& ends = *job->add_deletes() = DescribeEnds(input.rows);
    ends.set_input(job->inputs_size());
    *job->add_inputs() = std::move(role);
    inputs_.push_back(std::move(input));
  }
  return absl::OkStatus();
}

absl::Status MergeInputs::AddTargetRows(absl::FunctionRef<bool(int64_t row_id)> is_chosen,
                                        proto::MergeJob* job) {
  proto::MergeInput role;
  role.set_is_target(true);
  // A drop leaves inlined rows without an end, but its table has lost them.
  const auto& [target, table] = *request_.target;
  SnapshotId dropped = 0;
  VARVE_RETURN_IF_ERROR(CommitView(target.state())
                            .ForEachRow(CommitView::Side::kBefore, kTable, {table},
                                        VersionSet::kBoth, [&](const VisitedRow& version) {
                                          dropped = std::max(dropped, version.end());
                                          return absl::OkStatus();
                                        }));
  if (!IsCurrent(dropped)) role.set_sought(proto::MergeInput::ENDED);
  const auto is_stored = [&](const VisitedRow& row) {
    return row.is_live() && (IsCurrent(dropped) || row.begin() >= dropped) && is_chosen(row.Key(0));
  };
  return AddInlined(*request_.target, role, is_stored, job);
}

absl::Status MergeInputs::ChooseFiles(const std::set<int64_t>& also) {
  const SnapshotId first = std::min(request_.base, request_.net_at.value_or(request_.base));
  const TableState side{ReadView(request_.side.state(), first), request_.table};
  TableState target = request_.only_counts ? side : request_.target.value_or(side);
  target.view = ReadView(target.view.state(), std::min(target.view.last_snapshot(),
                                                       request_.deletes_after.value_or(kNoEnd)));
  const int64_t first_new_file = request_.goal.has_value() ? INT64_MAX : request_.first_new_file;
  VARVE_ASSIGN_OR_RETURN(chosen_, FindDifferingFiles(side, target, first_new_file));
  if (chosen_.has_value()) chosen_->insert(also.begin(), also.end());
  return AddNamesakes(side, target, &chosen_);
}

absl::Status MergeInputs::AddChangesOfSide(proto::MergeJob* job) {
  VARVE_RETURN_IF_ERROR(ChooseFiles({}));
  const ReadView& side = request_.side;
  VARVE_ASSIGN_OR_RETURN(directories_, LoadDirectories(catalog_, side));
  VARVE_ASSIGN_OR_RETURN(const auto files,
                         ReadFileChoice({side, request_.table}, directories_, chosen_));
  proto::MergeInput role;
  if (request_.net_at.has_value()) {
    role.set_was_at(SnapshotInJob(side, request_.base));
    role.set_stays_at(SnapshotInJob(side, *request_.net_at));
  }
  const bool goes_back = request_.net_at.value_or(request_.base) < request_.base;
  std::set<std::string> seen_paths;  // a restore adds a file again, with a higher id
  std::set<std::string> live_paths;
  for (const auto& [id, file] : files) {
    if (file.is_live()) live_paths.insert(file.data.path);
  }
  for (const auto& [id, file] : files) {
    const bool is_first = seen_paths.insert(file.data.path).second;
    if (!HasChanged(file)) {
      if (IsVisible(file.data.begin, file.data.end, request_.base)) {
        std::set<int64_t>& with_deletes = unchanged_paths_[file.data.path];
        if (!file.delete_files.empty() || !file.inlined_deletes.empty()) with_deletes.insert(id);
      }
      continue;
    }
    const bool may_keep =
        request_.may_keep_files && (goes_back ? !live_paths.contains(file.data.path)
                                              : is_first && file.data.begin > request_.base);
    if (may_keep && file.data.end >= request_.until && file.delete_files.empty() &&
        file.inlined_deletes.empty() && file.row_id_start >= FirstUnknownId(request_)) {
      VARVE_ASSIGN_OR_RETURN(const bool is_appended, IsFileOfInsert(side, request_.table, file));
      if (is_appended) {
        appended_.push_back(file);
        continue;
      }
    }
    role.set_may_keep(may_keep);
    VARVE_RETURN_IF_ERROR(AddFile(side, file, role, job));
    changed_paths_.insert(file.data.path);
  }
  const auto has_changed = [&](const VisitedRow& row) {
    if (!IsBetween(row.begin()) && !IsBetween(row.end())) return false;
    if (const auto id = KnownIdInTarget(request_, row.Key(0))) inlined_ids_.insert(*id);
    return true;
  };
  return AddInlined({side, request_.table}, role, has_changed, job);
}

// `has_twin` has the files to add, by id.
absl::Status MergeInputs::AddState(const TableState& state, const std::map<int64_t, bool>& has_twin,
                                   proto::MergeInput role, proto::MergeJob* job) {
  VARVE_ASSIGN_OR_RETURN(directories_, LoadDirectories(catalog_, state.view));
  VARVE_ASSIGN_OR_RETURN(const auto files,
                         ReadFileChoice(state, directories_, FileIdsOf(has_twin)));
  for (const auto& [id, is_in_both] : has_twin) {
    const TableFile& file = files.at(id);
    role.set_has_twin(is_in_both);
    role.set_must_end(role.has_was_at() && request_.ending_files.contains(id));
    role.set_may_keep(request_.may_keep_files && !changed_paths_.contains(file.data.path));
    VARVE_RETURN_IF_ERROR(AddFile(state.view, file, role, job));
    if (role.has_was_at()) changed_paths_.insert(file.data.path);
  }
  return absl::OkStatus();
}

absl::Status MergeInputs::AddDifferenceToGoal(proto::MergeJob* job) {
  const TableState from{ReadView(request_.side.state(), request_.base), request_.table};
  const TableState& to = *request_.goal;
  VARVE_ASSIGN_OR_RETURN(const StoredDifference difference,
                         CompareStoredRows(from, to, request_.ending_files));
  const bool has_ends =
      !difference.ended.empty() || !difference.changed.empty() || !difference.ended_rows.empty();
  std::map<int64_t, bool> of_from;
  std::map<int64_t, bool> of_to;
  std::set<int64_t> unread;  // nothing that ends can have moved into them
  for (const ShownFile& file : difference.ended) of_from[file.id] = false;
  for (const ShownFile& file : difference.begun) {
    if (request_.may_keep_files && !has_ends && file.is_plain()) {
      unread.insert(file.id);
    } else {
      of_to[file.id] = false;
    }
  }
  for (const auto& [old, now] : difference.changed) of_from[old.id] = of_to[now.id] = true;
  if (request_.target.has_value()) VARVE_RETURN_IF_ERROR(ChooseFiles(FileIdsOf(of_from)));
  proto::MergeInput was;
  proto::MergeInput stays;
  was.set_was_at(SnapshotInJob(from.view, from.view.snapshot()));
  stays.set_stays_at(SnapshotInJob(to.view, to.view.snapshot()));
  VARVE_RETURN_IF_ERROR(AddState(from, of_from, was, job));
  VARVE_RETURN_IF_ERROR(AddState(to, of_to, stays, job));
  if (!unread.empty()) {
    VARVE_ASSIGN_OR_RETURN(const auto files, ReadFileChoice(to, directories_, unread));
    for (const int64_t id : unread) appended_.push_back(files.at(id));
  }
  VARVE_RETURN_IF_ERROR(AddInlined(
      from, was,
      [&](const VisitedRow& row) {
        if (!difference.ended_rows.contains({row.relation().name, row.Key(0)}) ||
            !IsVisible(row.begin(), row.end(), request_.base))
          return false;
        inlined_ids_.insert(row.Key(0));
        return true;
      },
      job));
  return AddInlined(
      to, stays,
      [&](const VisitedRow& row) {
        return difference.begun_rows.contains({row.relation().name, row.Key(0)}) &&
               IsVisible(row.begin(), row.end(), to.view.snapshot());
      },
      job);
}

absl::Status MergeInputs::AddChanged(proto::MergeJob* job) {
  VARVE_RETURN_IF_ERROR(request_.goal.has_value() ? AddDifferenceToGoal(job)
                                                  : AddChangesOfSide(job));
  if (!request_.target.has_value() || request_.only_counts || inputs_.empty()) {
    return absl::OkStatus();
  }
  const auto& [target, table] = *request_.target;
  VARVE_ASSIGN_OR_RETURN(const auto directories, LoadDirectories(catalog_, target));
  VARVE_ASSIGN_OR_RETURN(const auto of_target,
                         ReadFileChoice({target, table}, directories, chosen_));
  proto::MergeInput role;
  role.set_is_target(true);
  for (const auto& [id, file] : of_target) {
    if (const auto unchanged = unchanged_paths_.find(file.data.path);
        unchanged != unchanged_paths_.end()) {
      if (unchanged->second.empty() || !file.is_live()) continue;
      // A restore registers a file again without its deletes, so rows may have moved back into it.
      (unchanged->second.contains(id) ? files_with_deletes_ : other_files_)
          .push_back(WithLastDeletes(file));
    } else if (file.is_live() && changed_paths_.contains(file.data.path)) {
      VARVE_RETURN_IF_ERROR(AddFile(target, WithLastDeletes(file), role, job));
    } else if (file.is_live() || file.data.end > request_.deletes_after.value_or(kNoEnd)) {
      other_files_.push_back(WithLastDeletes(file));
    }
  }
  if (inlined_ids_.empty()) return absl::OkStatus();
  return AddTargetRows([&](int64_t id) { return inlined_ids_.contains(id); }, job);
}

absl::Status MergeInputs::NoteDeletesOfTarget(proto::MergeJob* job) const {
  if (!job->may_exchange_ids() || !request_.deletes_after.has_value()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                         FindRetained(*request_.target->view.state(), {}, absl::Now()));
  job->set_deletes_after(static_cast<int64_t>(*request_.deletes_after));
  job->set_has_expired_deletes(retained.runs().back().begin > *request_.deletes_after);
  return absl::OkStatus();
}

absl::Status MergeInputs::AddRestOfTarget(const proto::MergeResult& result, proto::MergeJob* job) {
  const std::set<int64_t> row_ids(result.unlocated().begin(), result.unlocated().end());
  assert(request_.target.has_value() && !row_ids.empty());
  const bool may_be_any = job->matches_by_values();
  const int64_t last_id = may_be_any ? request_.first_row_id - 1 : *row_ids.rbegin();
  VARVE_RETURN_IF_ERROR(NoteDeletesOfTarget(job));
  const bool needs_deleted = job->has_deletes_after() && !job->has_expired_deletes();
  proto::MergeInput role;
  role.set_is_target(true);
  for (const TableFile& file : std::exchange(other_files_, {})) {
    if (!file.is_live() && !needs_deleted) continue;
    VARVE_ASSIGN_OR_RETURN(const bool is_of_insert,
                           IsFileOfInsert(request_.target->view, request_.target->table, file));
    if (is_of_insert && file.row_id_start > last_id) continue;
    VARVE_RETURN_IF_ERROR(AddFile(request_.target->view, file, role, job));
  }
  if (result.revives_rows()) {
    proto::MergeInput of_revived = role;
    of_revived.set_sought(proto::MergeInput::REVIVED);
    for (const TableFile& file : std::exchange(files_with_deletes_, {})) {
      VARVE_RETURN_IF_ERROR(AddFile(request_.target->view, file, of_revived, job));
    }
  }
  const auto may_be_sought = [&](int64_t id) {
    return (may_be_any ? id <= last_id : row_ids.contains(id)) && !inlined_ids_.contains(id);
  };
  VARVE_RETURN_IF_ERROR(AddTargetRows(may_be_sought, job));
  if (!needs_deleted) return absl::OkStatus();
  const auto is_deleted = [&](const VisitedRow& row) {
    return !row.is_live() && row.end() > request_.deletes_after && row.Key(0) <= last_id;
  };
  return AddInlined(*request_.target, role, is_deleted, job);
}

}  // namespace varve
