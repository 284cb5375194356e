// The live data files of a table as a whole: none is there twice, and none has been erased.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/numeric/int128.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/shared_paths.h"
#include "lake/verify/checks.h"
#include "lake/verify/commit_history.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

bool IsLiveDataFile(const NamedFile& file) {
  return file.relation == kDataFile && file.table_id.has_value() && IsCurrent(file.interval.end);
}

// The first snapshot from which on all are retained.
SnapshotId StartOfCompleteHistory(const SnapshotAxis& axis) {
  const std::vector<SnapshotId>& snapshots = axis.snapshots();
  const auto gap =
      std::adjacent_find(snapshots.rbegin(), snapshots.rend(),
                         [](SnapshotId later, SnapshotId earlier) { return earlier + 1 != later; });
  if (gap != snapshots.rend()) return *gap;
  return snapshots.empty() ? kNoEnd : snapshots.front();
}

// The live tables from which expiry cannot have removed a file.
absl::StatusOr<absl::flat_hash_set<int64_t>> TablesWithCompleteHistory(const VerifyRun& run) {
  const SnapshotId start = StartOfCompleteHistory(run.axis());
  absl::flat_hash_set<int64_t> older;
  absl::flat_hash_set<int64_t> tables;
  VARVE_RETURN_IF_ERROR(ForEachRow(run.view(), kTable, {"table_id"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     if (row.begin() < start) older.insert(row.Int(0, -1));
                                     if (IsCurrent(row.end())) tables.insert(row.Int(0, -1));
                                   }));
  absl::erase_if(tables, [&](int64_t table) { return older.contains(table); });
  return tables;
}

// The rows that were ever written to each table and are still stored, deleted ones included.
absl::StatusOr<absl::flat_hash_map<int64_t, absl::int128>> CountStoredRows(const VerifyRun& run) {
  absl::flat_hash_map<int64_t, absl::int128> rows;
  const ScanOptions all_versions = {.rows = ScanRows::kAllVersions};
  VARVE_RETURN_IF_ERROR(
      ForEachRow(run.view(), kDataFile, {"table_id", "record_count"}, all_versions,
                 [&](const RowReader& row) { rows[row.Int(0, -1)] += row.Int(1); }));
  for (const RelationRef& relation : run.view().relations().relations()) {
    const auto name = relation->dynamic ? ParseInlinedName(relation->name) : std::nullopt;
    if (!name.has_value() || name->has_deletes() || run.IsDamaged(relation->id)) continue;
    VARVE_RETURN_IF_ERROR(ForEachRow(run.view(), relation, {}, all_versions,
                                     [&](const RowReader&) { ++rows[name->table_id]; }));
  }
  return rows;
}

// By live data file. One whose size is unknown has some.
using ShownRows = absl::flat_hash_map<int64_t, absl::int128>;

absl::StatusOr<ShownRows> CountShownRows(const VerifyRun& run, int64_t table) {
  const ReadView& view = run.view();
  const ScanOptions of_table = {.key_prefix = {Datum::Int64(table)}};
  ShownRows rows;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDataFile, {"data_file_id", "record_count"}, of_table,
                 [&](const RowReader& row) { rows[row.Int(0)] = row.Int(1, INT64_MAX); }));
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDeleteFile, {"data_file_id", "delete_count"}, of_table,
                 [&](const RowReader& row) { rows[row.Int(0, -1)] -= row.Int(1); }));
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || run.IsDamaged(inlined->id)) return rows;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, inlined, {"file_id"}, {},
                                   [&](const RowReader& row) { --rows[row.Int(0, -1)]; }));
  return rows;
}

// A file that a retained snapshot wrote, and that only its column statistics still name.
absl::StatusOr<std::optional<int64_t>> FindErasedFile(const ReadView& view,
                                                      const CommitHistory& history, int64_t table) {
  const ScanOptions of_table = {.rows = ScanRows::kAllVersions,
                                .key_prefix = {Datum::Int64(table)}};
  absl::flat_hash_set<int64_t> files;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDataFile, {"data_file_id"}, of_table,
                                   [&](const RowReader& row) { files.insert(row.Int(0, -1)); }));
  std::optional<int64_t> erased;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kFileColumnStats, {"data_file_id"}, of_table, [&](const RowReader& row) {
        const int64_t file = row.Int(0, -1);
        if (!erased.has_value() && !files.contains(file) && history.WriterOf(file).is_known()) {
          erased = row.IntOrNull(0);
        }
      }));
  return erased;
}

}  // namespace

absl::Status CheckRepeatedPaths(VerifyRun* run) {
  const ReadView& view = run->view();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(const SharedPaths shared,
                         SharedPaths::Find(view, directories, IsLiveDataFile));
  if (shared.empty()) return absl::OkStatus();
  std::map<std::pair<int64_t, std::string>, std::vector<int64_t>> ids;  // by table and path
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(view, directories, [&](const NamedFile& file) {
    if (IsLiveDataFile(file) && shared.MayContain(file.path)) {
      ids[{file.table_id.value_or(-1), file.path}].push_back(file.id);
    }
    return absl::OkStatus();
  }));
  std::optional<int64_t> counted;
  ShownRows shown;  // of that table
  for (auto& [name, files] : ids) {
    const int64_t table = name.first;
    if (files.size() < 2) continue;
    if (std::exchange(counted, table) != table) {
      VARVE_ASSIGN_OR_RETURN(shown, CountShownRows(*run, table));
    }
    // The one to keep has rows. DuckDB may leave a file live whose rows are all deleted.
    std::stable_partition(files.begin(), files.end(), [&](int64_t file) {
      return !shown.contains(file) || shown.at(file) > 0;
    });
    for (const int64_t file : files) {
      if (file == files.front()) continue;
      run->Report(
          Rule::kPathRepeated, BuiltinRelationById(kDataFile)->name,
          StrCat("table_id=", table, " data_file_id=", file),
          StrCat("live data file ", files.front(), " has the same path; ",
                 shown.contains(file) && shown.at(file) <= 0 ? "DELETE and UPDATE miss its rows"
                                                             : "its rows are read twice"));
    }
  }
  return absl::OkStatus();
}

// record_count may be approximate, and a retraction does not lower it. So a shortfall alone is no
// finding: the statistics of an erased file must confirm it.
absl::Status CheckErasedFiles(VerifyRun* run) {
  VARVE_ASSIGN_OR_RETURN(const auto tables, TablesWithCompleteHistory(*run));
  if (tables.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const CommitHistory history, CommitHistory::Read(run->view()));
  VARVE_ASSIGN_OR_RETURN(auto stored, CountStoredRows(*run));
  return ForEachRow(
      run->view(), kTableStats, {"table_id", "record_count"}, {.with_handles = true},
      [&](const RowReader& row) -> absl::Status {
        const int64_t table = row.Int(0, -1);
        if (!tables.contains(table) || stored[table] >= row.Int(1)) return absl::OkStatus();
        VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> erased,
                               FindErasedFile(run->view(), history, table));
        if (erased.has_value()) {
          run->Report(
              Rule::kLiveRowsMissing, row.relation().name, row.Key(),
              StrCat(row.Int(1), " rows were written and no snapshot has expired since, but ",
                     static_cast<int64_t>(stored[table]), " are stored; of data file ", *erased,
                     " only statistics are left"));
        }
        return absl::OkStatus();
      });
}

}  // namespace varve
