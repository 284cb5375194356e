#include "maintenance/client/uncounted_nulls.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/guard/not_null_rules.h"
#include "lake/guard/violation.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/live_nulls.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"
#include "objects/cancel_requests.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// Other writers wait meanwhile.
constexpr absl::Duration kLongestNullCheck = absl::Seconds(30);

struct UncountedColumns {
  std::set<int64_t> columns;
  std::vector<int64_t> files;  // live after the commit
};

// By table: the columns that become NOT NULL, and their files without a count of NULLs.
absl::StatusOr<std::map<int64_t, UncountedColumns>> FindUncountedColumns(const CommitView& commit) {
  std::map<int64_t, UncountedColumns> tables;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kColumn, [&](const VisitedRow& column) {
    const absl::StatusOr<bool> is_new = BecomesNotNull(commit, column);
    if (!is_new.value_or(false)) return is_new.status();
    const int64_t table = column.Key(0);
    const auto add_file = [&](const VisitedRow& statistics) -> absl::Status {
      if (CountsNulls(column.Text("column_type"), statistics)) return absl::OkStatus();
      VARVE_ASSIGN_OR_RETURN(
          const bool is_live,
          commit.AnyRow(CommitView::Side::kAfter, kDataFile, {table, statistics.Key(2)},
                        VersionSet::kLive, [](const VisitedRow& /*file*/) { return true; }));
      if (!is_live) return absl::OkStatus();
      tables[table].columns.insert(column.Key(1));
      tables[table].files.push_back(statistics.Key(2));
      return absl::OkStatus();
    };
    return commit.ForEachRow(CommitView::Side::kBefore, kFileColumnStats, {table, column.Key(1)},
                             VersionSet::kLive, add_file);
  }));
  return tables;
}

class NullCheck {
 public:
  NullCheck(const RowTransaction* rows, TableDirectories directories, CommitWorker* worker)
      : base_(rows->base()),
        commit_(rows),
        directories_(std::move(directories)),
        worker_(*worker) {}

  absl::Status CheckTable(int64_t table, const UncountedColumns& uncounted,
                          bool client_has_looked) {
    VARVE_ASSIGN_OR_RETURN(auto files,
                           ReadChosenFiles(base_, directories_, table, uncounted.files));
    VARVE_RETURN_IF_ERROR(AddDeletesOfCommit(table, &files));
    for (auto& entry : files) {
      TableFile& file = entry.second;
      std::erase_if(file.delete_files, [](const StoredFile& old) { return !IsCurrent(old.end); });
      absl::StatusOr<std::optional<int64_t>> column;
      RunCancellably([this] { return IsLate(); },
                     [&] { column = FindColumnWithNull(file, uncounted.columns); });
      if (!column.ok()) {
        if (client_has_looked) return absl::OkStatus();
        return InvalidCommit(
            "null-in-not-null-column",
            StrCat("DuckDB has not counted the NULLs in data file ", file.data.id,
                   ", and the server cannot read it (", MessageOf(column.status()), ")"),
            "create a table with the constraint, and copy the rows into it");
      }
      if (column->has_value())
        return NullInNewNotNull(table, **column, StrCat("data file ", file.data.id));
    }
    return absl::OkStatus();
  }

 private:
  bool IsLate() const {
    worker_.access().keep_turn();
    return SteadyNow() > deadline_;
  }

  // A delete file that the commit replaces may stay, since its successor has all its positions.
  absl::Status AddDeletesOfCommit(int64_t table, std::map<int64_t, TableFile>* files) const {
    VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(kDeleteFile, [&](const VisitedRow& row) {
      if (const auto found = files->find(row.Int("data_file_id")); found != files->end()) {
        TableFile& file = found->second;
        file.delete_files.push_back(StoredFileOf(row, directories_, &file.obstacle_of_deletes));
      }
      return absl::OkStatus();
    }));
    const RelationRef inlined =
        commit_.relations(CommitView::Side::kAfter).FindByName(InlinedDeleteName(table));
    if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return absl::OkStatus();
    return commit_.ForEachWritten(inlined->id, [&](const VisitedRow& row) {
      if (const auto file = files->find(row.Int("file_id")); file != files->end()) {
        file->second.inlined_deletes.push_back(
            {.position = row.Int("row_id"), .begin = row.begin()});
      }
      return absl::OkStatus();
    });
  }

  absl::StatusOr<std::optional<int64_t>> FindColumnWithNull(const TableFile& file,
                                                            const std::set<int64_t>& columns) {
    if (IsLate()) {
      return absl::DeadlineExceededError(
          StrCat("they take more than ", absl::ToInt64Seconds(kLongestNullCheck), " seconds"));
    }
    VARVE_ASSIGN_OR_RETURN(JobFolder* const scratch, worker_.Folder(base_));
    scratch->RemoveDownloads();
    proto::FoldRequest request;
    proto::InspectJob& job = *request.mutable_inspect();
    VARVE_RETURN_IF_ERROR(DescribeInspection(base_, file, scratch, &job));
    job.set_only_forbidden_nulls(true);
    for (const int64_t id : columns) {
      proto::InspectJob::Column& column = *job.add_columns();
      column.set_id(id);
      column.set_forbids_null(true);
    }
    VARVE_ASSIGN_OR_RETURN(const proto::FoldResult answer, worker_.Ask(request));
    for (const proto::InspectResult::DeleteFile& deletes : answer.inspect().delete_files()) {
      if (deletes.has_error()) return absl::FailedPreconditionError(deletes.error());
    }
    for (const proto::InspectResult::Column& column : answer.inspect().columns()) {
      if (column.forbidden_nulls() > 0) return column.id();
    }
    return std::nullopt;
  }

  const ReadView& base_;
  const CommitView commit_;
  const TableDirectories directories_;
  CommitWorker& worker_;
  const absl::Time deadline_ = SteadyNow() + kLongestNullCheck;
};

}  // namespace

absl::Status CheckUncountedNulls(const RowTransaction& rows, bool client_has_looked,
                                 CommitWorker* worker) {
  const CommitView commit(&rows);
  if (!commit.Changes(kColumn) || !commit.adds_one_snapshot()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto tables, FindUncountedColumns(commit));
  if (tables.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories,
                         LoadDirectories(worker->catalog(), rows.base()));
  NullCheck check(&rows, std::move(directories), worker);
  for (const auto& [table, uncounted] : tables)
    VARVE_RETURN_IF_ERROR(check.CheckTable(table, uncounted, client_has_looked));
  return absl::OkStatus();
}

}  // namespace varve
