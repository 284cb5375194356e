#include "maintenance/file_contents.h"

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/retained.h"
#include "lake/files/storage_access.h"
#include "lake/statistics/column_history.h"
#include "lake/statistics/live_nulls.h"
#include "lake/verify/rules.h"
#include "lake/verify/value_bounds.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"
#include "maintenance/worker_process.h"

namespace varve {
namespace {

// What ducklake_file_column_stats says of a column besides its bounds.
struct StatedCounts {
  int64_t nulls = -1;  // -1: unknown
  bool rules_out_nans = false;
};

using FilesByTable = std::map<int64_t, std::set<int64_t>>;

class ContentsCheck {
 public:
  ContentsCheck(const ReadView* view, TableDirectories directories, std::string worker_program,
                std::function<void(const Finding&)> report)
      : view_(*view),
        lake_(view->state()),
        directories_(std::move(directories)),
        worker_program_(std::move(worker_program)),
        report_(std::move(report)) {}

  const std::vector<FileColumn>& unstated_nans() const { return unstated_nans_; }

  // `only`: the data files to read, by table; null: all.
  absl::Status Run(const LakeStorage::Progress& progress, const FilesByTable* only = nullptr) {
    VARVE_ASSIGN_OR_RETURN(scratch_, JobFolder::CreateTemporary(directories_));
    VARVE_ASSIGN_OR_RETURN(retained_, FindRetained(*view_.state(), /*held=*/{}, absl::Now()));
    std::map<int64_t, uint64_t> tables;
    uint64_t total = 0;
    VARVE_RETURN_IF_ERROR(ForEachRow(view_, kDataFile, {"table_id"},
                                     {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                       if (only != nullptr && !only->contains(row.Int(0))) return;
                                       ++tables[row.Int(0)];
                                       ++total;
                                     }));
    uint64_t done = 0;
    for (const auto& [table, count] : tables) {
      table_ = table;
      VARVE_ASSIGN_OR_RETURN(columns_, ReadColumnHistories(lake_, kAsRead, table));
      VARVE_ASSIGN_OR_RETURN(const auto files, ReadTableFiles(view_, directories_, table));
      for (const auto& [id, file] : files) {
        if (progress != nullptr) progress(done++, total);
        if (!IsRetained(file.data) || (only != nullptr && !only->at(table).contains(id))) continue;
        VARVE_RETURN_IF_ERROR(CheckFile(file));
        scratch_->RemoveDownloads();
      }
    }
    return absl::OkStatus();
  }

 private:
  static constexpr auto kAsRead = CommitView::Side::kBefore;

  bool IsRetained(const StoredFile& file) const {
    return !retained_.IsReclaimable(file.begin, file.end);
  }

  void Report(Rule rule, RelationId relation, const StoredFile& file,
              std::string_view message) const {
    report_({.severity = InfoOf(rule).severity,
             .relation = BuiltinRelationById(relation)->name,
             .key = StrCat("table_id=", table_,
                           relation == kDataFile ? " data_file_id=" : " delete_file_id=", file.id),
             .rule = std::string(InfoOf(rule).name),
             .message = StrCat(file.path, " ", message)});
  }

  // nullopt: it is missing, or may not be read.
  absl::StatusOr<std::optional<std::string>> Fetch(RelationId relation, const StoredFile& file) {
    if (!directories_.ReadableRootOf(file.path).has_value()) {
      Report(Rule::kFileNotRead, relation, file,
             StrCat("is outside the data path and the folders of ", kReadablePathsSetting));
      return std::nullopt;
    }
    const absl::StatusOr<std::string> name = scratch_->Download(file.path);
    if (absl::IsNotFound(name.status())) return std::nullopt;
    if (absl::IsInvalidArgument(name.status())) {
      Report(Rule::kFileNotRead, relation, file, StrCat("is refused: ", MessageOf(name.status())));
      return std::nullopt;
    }
    VARVE_RETURN_IF_ERROR(name.status());
    std::error_code error;
    const uintmax_t bytes = std::filesystem::file_size(scratch_->PathOf(*name), error);
    if (!error && file.bytes > 0 && std::cmp_not_equal(bytes, file.bytes)) {
      Report(Rule::kFileDiffers, relation, file,
             StrCat("has ", bytes, " bytes, but the catalog says ", file.bytes));
    }
    return *name;
  }

  absl::StatusOr<std::map<int64_t, StatedCounts>> DescribeStatistics(const TableFile& file,
                                                                     proto::InspectJob* job) const {
    std::map<int64_t, StatedCounts> counts;
    for (const auto& [id, history] : columns_) {
      proto::InspectJob::Column& column = *job->add_columns();
      column.set_id(id);
      VARVE_ASSIGN_OR_RETURN(const bool forbids_null,
                             lake_.AnyRow(kAsRead, kColumn, {table_, id}, VersionSet::kLive,
                                          [](const VisitedRow& row) {
                                            return row.Value("nulls_allowed") == Datum::Bool(false);
                                          }));
      column.set_forbids_null(forbids_null && file.is_live());
      const std::string_view type = history.type();
      const bool is_ordered = BoundType(history.type()).has_value();
      StatedCounts& stated = counts[id];
      VARVE_RETURN_IF_ERROR(lake_.ForEachRow(
          kAsRead, kFileColumnStats, {table_, id, file.data.id}, VersionSet::kLive,
          [&](const VisitedRow& row) {
            stated = {.nulls = CountsNulls(type, row) ? row.Int("null_count") : -1,
                      .rules_out_nans = row.Value("contains_nan") == Datum::Bool(false)};
            if (!is_ordered) return absl::OkStatus();
            if (!row.Value("min_value").is_null())
              column.set_min(std::string(row.Text("min_value")));
            if (!row.Value("max_value").is_null())
              column.set_max(std::string(row.Text("max_value")));
            return absl::OkStatus();
          }));
    }
    return counts;
  }

  absl::Status CheckFile(TableFile file) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> name, Fetch(kDataFile, file.data));
    if (!name.has_value()) return absl::OkStatus();
    std::vector<StoredFile> fetched;
    for (const StoredFile& deletes : file.delete_files) {
      if (!IsRetained(deletes)) continue;
      VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> there, Fetch(kDeleteFile, deletes));
      if (there.has_value()) fetched.push_back(deletes);
    }
    file.delete_files = std::move(fetched);

    proto::FoldRequest request;
    proto::InspectJob& job = *request.mutable_inspect();
    VARVE_RETURN_IF_ERROR(DescribeInspection(view_, file, scratch_.get(), &job));
    VARVE_ASSIGN_OR_RETURN(const auto stated, DescribeStatistics(file, &job));
    if (worker_ == nullptr) {
      VARVE_ASSIGN_OR_RETURN(worker_, WorkerProcess::Start(worker_program_));
    }
    const absl::StatusOr<proto::FoldResult> answer = worker_->Ask(request, [] { return false; });
    if (!answer.ok()) {
      worker_.reset();  // a damaged file may have ended it, or left its DuckDB unusable
      Report(Rule::kFileUnreadable, kDataFile, file.data,
             StrCat("cannot be read: ", MessageOf(answer.status())));
      return absl::OkStatus();
    }
    CompareRows(file, answer->inspect());
    for (const proto::InspectResult::Column& found : answer->inspect().columns()) {
      if (!stated.contains(found.id())) continue;
      CompareColumn(file.data, stated.at(found.id()), found);
      if (stated.at(found.id()).rules_out_nans && found.nans() > 0) {
        unstated_nans_.push_back({table_, found.id(), file.data.id});
      }
    }
    return absl::OkStatus();
  }

  void CompareRows(const TableFile& file, const proto::InspectResult& found) const {
    if (found.rows() != file.data.rows) {
      Report(Rule::kFileDiffers, kDataFile, file.data,
             StrCat("has ", found.rows(), " rows, but the catalog says ", file.data.rows));
    }
    for (int i = 0; i < found.delete_files_size(); ++i) {
      const StoredFile& deletes = file.delete_files.at(i);
      const proto::InspectResult::DeleteFile& read = found.delete_files(i);
      if (read.has_error()) {
        Report(Rule::kFileUnreadable, kDeleteFile, deletes, StrCat("is damaged: ", read.error()));
      } else if (read.outside() > 0) {
        Report(Rule::kFileDiffers, kDeleteFile, deletes,
               StrCat("has positions that its data file lacks: ", read.outside()));
      } else if (read.positions() != deletes.rows) {
        Report(Rule::kFileDiffers, kDeleteFile, deletes,
               StrCat("has ", read.positions(), " positions, but the catalog says ", deletes.rows));
      }
      if (read.repeated() > 0 && file.is_live() && !file.inlined_deletes.empty()) {
        Report(Rule::kInlinedDeleteRepeated, kDeleteFile, deletes,
               StrCat("has positions that are also inlined deletes: ", read.repeated(),
                      "; ducklake_flush_inlined_data repairs that"));
      }
    }
  }

  void CompareColumn(const StoredFile& file, const StatedCounts& stated,
                     const proto::InspectResult::Column& found) const {
    const auto report = [&](Rule rule, std::string_view what, int64_t count) {
      if (count == 0) return;
      Report(rule, kDataFile, file,
             StrCat("has, in column ", columns_.at(found.id()).versions.back().name, ", ", what,
                    ": ", count));
    };
    report(Rule::kFileOutsideStatistics, "values outside its bounds", found.outside());
    report(Rule::kFileOutsideStatistics, "NaNs that its statistics rule out",
           stated.rules_out_nans ? found.nans() : 0);
    if (found.has_nulls() && stated.nulls >= 0 && found.nulls() != stated.nulls) {
      Report(Rule::kFileOutsideStatistics, kDataFile, file,
             StrCat("has ", found.nulls(), " NULLs in column ",
                    columns_.at(found.id()).versions.back().name, ", but the catalog says ",
                    stated.nulls));
    }
    report(Rule::kNullInNotNullColumn, "NULLs although it is NOT NULL", found.forbidden_nulls());
  }

  const ReadView& view_;
  const CommitView lake_;
  const TableDirectories directories_;
  const std::string worker_program_;
  const std::function<void(const Finding&)> report_;
  RetainedSnapshots retained_;
  std::unique_ptr<JobFolder> scratch_;
  std::unique_ptr<WorkerProcess> worker_;
  int64_t table_ = 0;
  ColumnHistories columns_;  // of that table
  std::vector<FileColumn> unstated_nans_;
};

absl::StatusOr<FilesByTable> FilesThatRuleOutNans(const ReadView& view, bool only_suspects) {
  constexpr auto kStored = CommitView::Side::kBefore;
  const CommitView lake(view.state());
  FilesByTable files;
  const auto add_file = [&](const VisitedRow& stated) -> absl::Status {
    if (stated.Value("contains_nan") != Datum::Bool(false)) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool is_wanted,
                           lake.AnyRow(kStored, kDataFile, {stated.Key(0), stated.Key(2)},
                                       VersionSet::kBoth, [&](const VisitedRow& file) {
                                         return !only_suspects || file.Int("partial_max") >= 0;
                                       }));
    if (is_wanted) files[stated.Key(0)].insert(stated.Key(2));
    return absl::OkStatus();
  };
  std::set<std::pair<int64_t, int64_t>> floats;
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(kStored, kColumn, {}, VersionSet::kBoth, [&](const VisitedRow& column) {
        if (column.Text("column_type").starts_with("float"))
          floats.emplace(column.Key(0), column.Key(1));
        return absl::OkStatus();
      }));
  for (const auto& [table, column] : floats) {
    VARVE_ASSIGN_OR_RETURN(const bool has_none,
                           lake.AnyRow(kStored, kTableColumnStats, {table, column},
                                       VersionSet::kLive, [](const VisitedRow& stated) {
                                         return stated.Value("contains_nan") == Datum::Bool(false);
                                       }));
    if (has_none && only_suspects) continue;
    VARVE_RETURN_IF_ERROR(
        lake.ForEachRow(kStored, kFileColumnStats, {table, column}, VersionSet::kLive, add_file));
  }
  return files;
}

}  // namespace

absl::Status VerifyFileContents(const Catalog& catalog, const ReadView& view,
                                const std::string& worker_program,
                                const LakeStorage::Progress& progress,
                                const std::function<void(const Finding&)>& report,
                                VerifySummary* summary) {
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories, LoadDirectories(catalog, view));
  const auto count = [&](const Finding& finding) {
    ++(finding.severity == Severity::kError ? summary->errors : summary->notes);
    report(finding);
  };
  return ContentsCheck(&view, std::move(directories), worker_program, count).Run(progress);
}

absl::StatusOr<std::vector<FileColumn>> FindUnstatedNans(const Catalog& catalog,
                                                         const std::string& worker_program,
                                                         bool reads_all,
                                                         const LakeStorage::Progress& progress) {
  const ReadView view = catalog.Current();
  VARVE_ASSIGN_OR_RETURN(const FilesByTable files, FilesThatRuleOutNans(view, !reads_all));
  if (files.empty()) return std::vector<FileColumn>();
  if (worker_program.empty()) return RefuseWithoutStorage("read them");
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories, LoadDirectories(catalog, view));
  ContentsCheck check(&view, std::move(directories), worker_program, [](const Finding&) {});
  VARVE_RETURN_IF_ERROR(check.Run(progress, &files));
  return check.unstated_nans();
}

}  // namespace varve
