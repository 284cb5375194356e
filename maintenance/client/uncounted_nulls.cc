#include "maintenance/client/uncounted_nulls.h"

#include <cassert>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/guard/not_null_rules.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/live_nulls.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"
#include "maintenance/worker_process.h"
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
  NullCheck(const Catalog* catalog, const RowTransaction* rows, TableDirectories directories,
            const CommitFileAccess* options)
      : catalog_(*catalog),
        base_(rows->base()),
        commit_(rows),
        directories_(std::move(directories)),
        options_(*options) {}

  // Why the first file that was left out could not be read.
  const absl::Status& obstacle() const { return obstacle_; }

  absl::Status CheckTable(int64_t table, const UncountedColumns& uncounted) {
    VARVE_ASSIGN_OR_RETURN(auto files,
                           ReadChosenFiles(base_, directories_, table, uncounted.files));
    VARVE_RETURN_IF_ERROR(AddDeletesOfCommit(table, &files));
    for (auto& entry : files) {
      TableFile& file = entry.second;
      std::erase_if(file.delete_files, [](const StoredFile& old) { return !IsCurrent(old.end); });
      absl::StatusOr<std::optional<int64_t>> column;
      RunCancellably([this] { return IsLate(); },
                     [&] { column = FindColumnWithNull(file, uncounted.columns); });
      if (scratch_ != nullptr) scratch_->RemoveDownloads();
      obstacle_.Update(column.status());
      if (column.ok() && column->has_value())
        return NullInNewNotNull(table, **column, StrCat("data file ", file.data.id));
    }
    return absl::OkStatus();
  }

 private:
  bool IsLate() const {
    options_.keep_turn();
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
    if (!options_.writes_files && SplitObjectPath(file.data.path).has_value()) {
      return absl::FailedPreconditionError(
          "reading from a bucket needs --maintain or --write-delete-files");
    }
    if (scratch_ == nullptr) {
      VARVE_ASSIGN_OR_RETURN(scratch_,
                             JobFolder::CreateInScratch(MainOf(catalog_).path(), directories_));
    }
    proto::FoldRequest request;
    proto::InspectJob& job = *request.mutable_inspect();
    VARVE_RETURN_IF_ERROR(DescribeInspection(base_, file, scratch_.get(), &job));
    job.set_only_forbidden_nulls(true);
    for (const int64_t id : columns) {
      proto::InspectJob::Column& column = *job.add_columns();
      column.set_id(id);
      column.set_forbids_null(true);
    }
    if (worker_ == nullptr) {
      VARVE_ASSIGN_OR_RETURN(worker_,
                             WorkerProcess::Start(options_.worker_program, WorkerEngine::kDuckDb2,
                                                  WorkerPriority::kOfServer));
    }
    const auto answer = worker_->Ask(request, [this] { return IsLate(); });
    if (!answer.ok()) {
      worker_.reset();  // a damaged file may have ended it
      return answer.status();
    }
    for (const proto::InspectResult::DeleteFile& deletes : answer->inspect().delete_files()) {
      if (deletes.has_error()) return absl::FailedPreconditionError(deletes.error());
    }
    for (const proto::InspectResult::Column& column : answer->inspect().columns()) {
      if (column.forbidden_nulls() > 0) return column.id();
    }
    return std::nullopt;
  }

  const Catalog& catalog_;
  const ReadView& base_;
  const CommitView commit_;
  const TableDirectories directories_;
  const CommitFileAccess& options_;
  const absl::Time deadline_ = SteadyNow() + kLongestNullCheck;
  std::unique_ptr<JobFolder> scratch_;
  std::unique_ptr<WorkerProcess> worker_;
  absl::Status obstacle_;
};

}  // namespace

absl::Status CheckUncountedNulls(const Catalog& catalog, const RowTransaction& rows,
                                 const CommitFileAccess& options) {
  assert(!options.worker_program.empty() && options.keep_turn != nullptr);
  const CommitView commit(&rows);
  if (!commit.Changes(kColumn) || !commit.adds_one_snapshot()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto tables, FindUncountedColumns(commit));
  if (tables.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories, LoadDirectories(catalog, rows.base()));
  NullCheck check(&catalog, &rows, std::move(directories), &options);
  for (const auto& [table, uncounted] : tables)
    VARVE_RETURN_IF_ERROR(check.CheckTable(table, uncounted));
  if (check.obstacle().ok()) return absl::OkStatus();
  const std::string message =
      StrCat("SET NOT NULL was not checked against all files: ", MessageOf(check.obstacle()),
             "; run varve verify --read-files");
  LogWarning(StrCat(catalog.path(), ": ", message));
  if (options.warn != nullptr) options.warn(message);
  return absl::OkStatus();
}

}  // namespace varve
