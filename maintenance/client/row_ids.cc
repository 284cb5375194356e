#include "maintenance/client/row_ids.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "catalog/commit_view.h"
#include "lake/client/flush_positions.h"
#include "lake/client/row_edits.h"
#include "lake/files/lake_storage.h"
#include "lake/guard/violation.h"
#include "lake/protect/new_files.h"
#include "lake/statistics/inlined_values.h"
#include "maintenance/client/footers.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/worker/parquet_footer.h"
#include "maintenance/worker/row_ids.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

using Side = CommitView::Side;
// The row's id, and the snapshots at which the version began and ended.
using EndedRow = std::tuple<int64_t, int64_t, int64_t>;

absl::StatusOr<proto::RowIdResult> AskAboutIds(const TableFile& file, bool renews,
                                               const ReadView& base, CommitWorker* worker) {
  VARVE_ASSIGN_OR_RETURN(JobFolder* const folder, worker->Folder(base));
  folder->RemoveDownloads();
  proto::FoldRequest request;
  proto::RowIdJob& job = *request.mutable_row_ids();
  job.set_folder(folder->path());
  job.set_renews(renews);
  DescribeFile(file, job.mutable_input());
  const auto download = [worker](const std::string& path) { return worker->Download(path); };
  VARVE_ASSIGN_OR_RETURN(*job.mutable_input()->mutable_file(), download(file.data.path));
  VARVE_RETURN_IF_ERROR(DescribeDeletes(file, download, job.mutable_deletes()));
  VARVE_ASSIGN_OR_RETURN(const proto::FoldResult result, worker->Ask(request));
  return result.row_ids();
}

// The commit may create the table, so the directories of its base need not know the folder.
absl::StatusOr<StoredFile> NewFileOf(const CommitView& commit, const TableDirectories& directories,
                                     const VisitedRow& row) {
  std::string obstacle;  // the download reports it
  StoredFile file = StoredFileOf(row, directories, &obstacle);
  if (file.path.empty()) {
    VARVE_ASSIGN_OR_RETURN(const std::string folder,
                           FolderOfTable(commit, directories.data_path(), row.Key(0)));
    file.path = PathOfRow(folder, row);
  }
  return file;
}

absl::StatusOr<std::vector<TableFile>> FindFilesWithTemporaryIds(
    const CommitView& commit, const TableDirectories& directories, const CommitWorker& worker) {
  std::vector<TableFile> files;
  std::vector<FooterPlace> footers;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachWritten(kDataFile, [&](const VisitedRow& row) -> absl::Status {
        if (row.begin() <= commit.last_snapshot(Side::kBefore) || IsAddedFile(row) ||
            row.Value("row_id_start").is_null()) {
          return absl::OkStatus();
        }
        TableFile& file = files.emplace_back(TableFile{.row_id_start = row.Int("row_id_start")});
        VARVE_ASSIGN_OR_RETURN(file.data, NewFileOf(commit, directories, row));
        footers.push_back(FooterPlace::Of(row, file.data.path));
        return absl::OkStatus();
      }));
  std::vector<TableFile> found;
  const auto judge = [&](size_t i, std::string_view footer) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const auto greatest, parquet::FindGreatestInteger(footer, kRowIdField));
    if (greatest >= kFirstTemporaryRowId) found.push_back(files[i]);
    return absl::OkStatus();
  };
  ReadFooters(directories.data_path(), footers, kLongestWaitForFooter, worker.access().keep_turn,
              judge)
      .IgnoreError();  // the lake is degraded, and has PostgreSQL's guarantees
  return found;
}

absl::Status RenewIdsOfFile(const TableFile& file, const TableDirectories& directories,
                            CommitWorker* worker, RowTransaction* rows) {
  const std::string name = StrCat("ducklake-", TimeOrderedUuid(), kRenewedIdsSuffix);
  const absl::StatusOr<proto::RowIdResult> result =
      AskAboutIds(file, /*renews=*/true, rows->base(), worker);
  absl::Status status = result.status();
  if (status.ok()) {
    const CommitWorker::Replacement copy = {.file = result->renewed().file(),
                                            .path = PathBeside(file.data.path, name),
                                            .original = file.data.path};
    status = worker->Upload({&copy, 1});
  }
  if (!status.ok()) {
    LogWarning(StrCat("cannot renew the row ids of ", file.data.path, ": ", MessageOf(status)));
    return RefusalFor(InvalidCommit(
        "temporary-row-ids",
        StrCat("data file ", file.data.id, " has updated rows with temporary ids, and the server ",
               "could not replace it; its log says why"),
        "commit the INSERT before the UPDATE"));
  }
  const proto::FoldFile& renewed = result->renewed();
  RowEdits edits;
  VARVE_RETURN_IF_ERROR(CommitView(rows).ForEachWritten(kDataFile, [&](const VisitedRow& row) {
    if (row.Key(1) != file.data.id) return absl::OkStatus();
    const std::string path = PathBeside(std::string(row.Text("path")), name);
    const Datum key = renewed.has_encryption_key() ? Datum::Bytes(renewed.encryption_key())
                                                   : row.Value("encryption_key");
    edits.Update(row, {{"path", Datum::Bytes(path)},
                       {"file_size_bytes", Datum::Int64(renewed.bytes())},
                       {"footer_size", Datum::Int64(renewed.footer_bytes())},
                       {"encryption_key", key}});
    return absl::OkStatus();
  }));
  VARVE_RETURN_IF_ERROR(edits.ApplyTo(rows));
  return ScheduleReplacedNewFile(directories, file.data, rows);
}

// By table, for the tables of which the commit flushes ended rows.
absl::StatusOr<std::map<int64_t, std::set<EndedRow>>> FindFlushedEnds(const CommitView& commit) {
  std::map<int64_t, std::set<EndedRow>> tables;
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (!IsInlinedRowsRelation(*relation)) continue;
    const int64_t table = ParseInlinedName(relation->name)->table_id;
    VARVE_RETURN_IF_ERROR(
        commit.ForEachChange(relation->id, [&](const VisitedRow* before, const VisitedRow* after) {
          if (after == nullptr && !before->is_live()) {
            tables[table].emplace(before->Key(0), before->begin(), before->end());
          }
          return absl::OkStatus();
        }));
  }
  return tables;
}

// The flushed files of the table that have deletes. In a single file without an order, both queries
// go by the row ids.
absl::StatusOr<std::vector<TableFile>> FindFlushedFilesAtRisk(const CommitView& commit,
                                                              const TableDirectories& directories,
                                                              int64_t table) {
  VARVE_ASSIGN_OR_RETURN(
      const bool is_sorted,
      commit.AnyRow(Side::kAfter, kSortInfo, {}, VersionSet::kBoth,
                    [&](const VisitedRow& order) { return order.Int("table_id") == table; }));
  std::map<int64_t, TableFile> files;
  std::string obstacle;  // the download reports it
  VARVE_RETURN_IF_ERROR(
      commit.ForEachChange(kDataFile, [&](const VisitedRow* before, const VisitedRow* file) {
        if (before == nullptr && file->Key(0) == table &&
            file->begin() <= commit.last_snapshot(Side::kBefore) &&
            (is_sorted || !file->Value("partition_id").is_null())) {
          files[file->Key(1)].data = StoredFileOf(*file, directories, &obstacle);
          files[file->Key(1)].data.end = kNoEnd;
        }
        return absl::OkStatus();
      }));
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDeleteFile, [&](const VisitedRow& row) {
    if (const auto file = files.find(row.Int("data_file_id")); file != files.end()) {
      file->second.delete_files.push_back(StoredFileOf(row, directories, &obstacle));
      file->second.delete_files.back().end = kNoEnd;
    }
    return absl::OkStatus();
  }));
  std::vector<TableFile> with_deletes;
  for (auto& [id, file] : files) {
    if (!file.delete_files.empty()) with_deletes.push_back(std::move(file));
  }
  return with_deletes;
}

// The catalog's rows show every way in which a flush goes wrong (flush_positions.h), except for the
// time zone of its session. `cause` is why the files were not read.
absl::Status AdmitUnreadFlush(const CommitView& commit, int64_t table, const absl::Status& cause) {
  assert(!cause.ok());
  VARVE_ASSIGN_OR_RETURN(const bool needs_files, FlushDependsOnTimeZone(commit, table));
  if (!needs_files) return absl::OkStatus();
  LogWarning(StrCat("cannot check the flush of table ", table, ": ", MessageOf(cause)));
  return InvalidCommit(
      kFlushPositionsRule,
      StrCat("the flush of table ", table,
             " may delete the wrong rows, because its partitions depend on the time zone, and the "
             "server cannot read the new files to check them"),
      "flush it with DuckDB 2.0, or set the table's option auto_compact to false");
}

}  // namespace

absl::Status RenewTemporaryRowIds(CommitWorker* worker, RowTransaction* rows) {
  assert(worker->uses_storage());
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot() || !CheckHasLake(*rows->base().state()).ok()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const auto directories, LoadDirectories(worker->catalog(), rows->base()));
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableFile> files,
                         FindFilesWithTemporaryIds(commit, directories, *worker));
  for (const TableFile& file : files) {
    VARVE_RETURN_IF_ERROR(RenewIdsOfFile(file, directories, worker, rows));
  }
  return absl::OkStatus();
}

absl::Status CheckDeletesOfFlush(const RowTransaction& rows, CommitWorker* worker) {
  const CommitView commit(&rows);
  if (!commit.adds_snapshot() || !commit.Changes(kDeleteFile)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto tables, FindFlushedEnds(commit));
  for (const auto& [table, ended] : tables) {
    VARVE_ASSIGN_OR_RETURN(const auto directories, LoadDirectories(worker->catalog(), rows.base()));
    VARVE_ASSIGN_OR_RETURN(const auto files, FindFlushedFilesAtRisk(commit, directories, table));
    for (const TableFile& file : files) {
      const auto deleted = AskAboutIds(file, /*renews=*/false, rows.base(), worker);
      if (!deleted.ok()) {
        VARVE_RETURN_IF_ERROR(AdmitUnreadFlush(commit, table, deleted.status()));
        continue;
      }
      for (int i = 0; i < deleted->ids_size(); ++i) {
        // The transaction may delete further rows.
        if (std::cmp_greater(deleted->ends(i), commit.last_snapshot(Side::kBefore)) ||
            ended.contains({deleted->ids(i), deleted->begins(i), deleted->ends(i)})) {
          continue;
        }
        return InvalidCommit(
            kFlushPositionsRule,
            StrCat("the flush of table ", table, " would delete the wrong rows, such as row ",
                   deleted->ids(i), ", because DuckDB has partitioned or sorted them in two ways"),
            "if the session has a time zone of its own, use SET GLOBAL TimeZone; otherwise let "
            "'varve maintenance apply' write the rows to files");
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
