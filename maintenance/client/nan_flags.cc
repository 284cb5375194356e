#include "maintenance/client/nan_flags.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "catalog/commit_view.h"
#include "catalog/lineage.h"
#include "lake/client/row_edits.h"
#include "lake/inspect/listing.h"
#include "lake/protect/new_files.h"
#include "lake/statistics/statistics_rows.h"
#include "maintenance/client/footers.h"
#include "maintenance/worker/parquet_footer.h"
#include "objects/object_store.h"

namespace varve {
namespace {

constexpr int64_t kDefaultRowGroupRows = 122'880;
// Key of the `default` family. Its value is the id of the lineage whose files have been checked.
constexpr std::string_view kCheckedImportKey = "nan_flags_checked";

// The names of a file's rows of statistics that rule out NaNs, by column.
using Claims = std::map<int64_t, std::string>;

struct SuspectFile {
  FooterPlace footer;
  int64_t table = 0;
  bool is_large = false;  // by the catalog, it may have several row groups
  bool was_read = false;
  Claims unconfirmed;
};

// A thread of DuckDB that has half a row group left writes it as a row group of its own.
absl::StatusOr<int64_t> MostRowsOfSingleRowGroup(const CommitView& commit) {
  int64_t group_rows = kDefaultRowGroupRows;
  const auto lower = [&](const VisitedRow& option) {
    if (option.Text("key") == "parquet_row_group_size") {
      group_rows = std::min(group_rows, ParseNumber<int64_t>(option.Text("value")).value_or(0));
    } else if (option.Text("key") == "parquet_row_group_size_bytes") {
      group_rows = 0;
    }
    return absl::OkStatus();
  };
  for (const auto side : {CommitView::Side::kBefore, CommitView::Side::kAfter}) {
    VARVE_RETURN_IF_ERROR(commit.ForEachRow(side, kMetadata, {}, VersionSet::kLive, lower));
  }
  return group_rows / 2;
}

// Visits either the rows that a commit writes, or all that are stored.
using RowSource = absl::FunctionRef<absl::Status(RelationId, CommitView::Visitor)>;

// By file.
absl::StatusOr<std::map<int64_t, Claims>> FindClaims(RowSource for_each_row) {
  std::map<int64_t, Claims> claims;
  VARVE_RETURN_IF_ERROR(for_each_row(kFileColumnStats, [&](const VisitedRow& statistics) {
    if (statistics.Value(file_stats::kContainsNan) == Datum::Bool(false)) {
      claims[statistics.Key(2)].emplace(statistics.Key(1), statistics.version().handle);
    }
    return absl::OkStatus();
  }));
  return claims;
}

// The large ones first, since time may run out.
absl::StatusOr<std::vector<SuspectFile>> FindSuspects(const CommitView& commit,
                                                      RowSource for_each_row,
                                                      const std::string& data_path,
                                                      std::map<int64_t, Claims> claims) {
  VARVE_ASSIGN_OR_RETURN(const int64_t most_rows, MostRowsOfSingleRowGroup(commit));
  // A request to a bucket would take longer than a small commit.
  const bool checks_small_files = !SplitObjectPath(data_path).has_value();
  std::vector<SuspectFile> files;
  std::map<int64_t, std::string> folders;  // by table
  const auto add = [&](const VisitedRow& file) -> absl::Status {
    auto of_file = claims.extract(file.Key(1));
    const int64_t rows = file.Int("record_count");
    const int64_t groups = file.Int("row_group_count");
    const bool is_large = groups > 1 || rows > most_rows;
    if (of_file.empty() || IsAddedFile(file) || rows <= 1 || groups == 1 ||
        !(is_large || checks_small_files)) {
      return absl::OkStatus();
    }
    const int64_t table = file.Key(0);
    if (!folders.contains(table)) {
      VARVE_ASSIGN_OR_RETURN(folders[table], FolderOfTable(commit, data_path, table));
    }
    files.push_back({.footer = FooterPlace::Of(file, PathOfRow(folders.at(table), file)),
                     .table = table,
                     .is_large = is_large,
                     .unconfirmed = std::move(of_file.mapped())});
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(for_each_row(kDataFile, add));
  std::stable_partition(files.begin(), files.end(),
                        [](const SuspectFile& file) { return file.is_large; });
  return files;
}

absl::Status AllowNans(const std::string& name, RowTransaction* rows) {
  const RelationRef relation = rows->directory()->FindById(kFileColumnStats);
  VARVE_ASSIGN_OR_RETURN(std::optional<Row> statistics, rows->Read(relation, {.handle = name}));
  assert(statistics.has_value());
  statistics->Set(file_stats::kContainsNan, Datum::Bool(true));
  return rows->Update(relation, {.handle = name}, statistics->values());
}

// Returns the columns that have got the flag, each with its table.
absl::StatusOr<std::set<std::pair<int64_t, int64_t>>> CorrectFlagsOfFiles(
    const CommitFileAccess& access, absl::Duration patience, RowSource for_each_row,
    RowTransaction* rows) {
  std::set<std::pair<int64_t, int64_t>> columns;
  VARVE_ASSIGN_OR_RETURN(auto claims, FindClaims(for_each_row));
  if (claims.empty()) return columns;
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPath(rows->base()));
  VARVE_ASSIGN_OR_RETURN(
      auto files, FindSuspects(CommitView(rows), for_each_row, data_path, std::move(claims)));
  std::vector<FooterPlace> footers;
  footers.reserve(files.size());
  for (const SuspectFile& file : files) footers.push_back(file.footer);
  const auto confirm = [&](size_t i, std::string_view footer) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> unbounded, parquet::FindUnboundedFields(footer));
    files[i].was_read = true;
    std::erase_if(files[i].unconfirmed,
                  [&](const auto& claim) { return !unbounded.contains(claim.first); });
    return absl::OkStatus();
  };
  const absl::Status read =
      access.worker_program.empty()
          ? absl::FailedPreconditionError("the lake is catalog-only")
          : ReadFooters(data_path, footers, patience, access.keep_turn, confirm);
  int64_t unread = 0;
  for (const SuspectFile& file : files) {
    if (!file.was_read && !file.is_large) continue;
    if (!file.was_read) ++unread;
    for (const auto& [column, name] : file.unconfirmed) {
      VARVE_RETURN_IF_ERROR(AllowNans(name, rows));
      columns.emplace(file.table, column);
    }
  }
  if (unread > 0 && !access.worker_program.empty()) {
    LogWarning(StrCat("files in ", data_path, " get contains_nan = true, because ", unread,
                      " of their footers cannot be read: ", MessageOf(read)));
  }
  return columns;
}

}  // namespace

absl::Status CorrectNanFlags(const CommitFileAccess& access, RowTransaction* rows) {
  assert(access.keep_turn != nullptr);
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  const auto written = [&](RelationId relation, CommitView::Visitor visit) {
    return commit.ForEachWritten(relation, visit);
  };
  return CorrectFlagsOfFiles(access, kLongestWaitForFooter, written, rows).status();
}

absl::Status CorrectImportedNanFlags(const std::string& worker_program, Catalog* main) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(*main));
  if (!lineage.is_import() || !CheckHasLake(*main->LatestState()).ok()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto checked, main->LatestState()->GetDefault(kCheckedImportKey));
  if (checked == lineage.id()) return absl::OkStatus();
  RowTransaction rows(main);
  const CommitView lake(rows.base().state());
  const auto stored = [&](RelationId relation, CommitView::Visitor visit) {
    return lake.ForEachRow(CommitView::Side::kBefore, relation, {}, VersionSet::kBoth, visit);
  };
  VARVE_ASSIGN_OR_RETURN(const auto columns,
                         CorrectFlagsOfFiles({.worker_program = worker_program, .keep_turn = [] {}},
                                             absl::InfiniteDuration(), stored, &rows));
  RowEdits edits;
  VARVE_RETURN_IF_ERROR(stored(kTableColumnStats, [&](const VisitedRow& row) {
    if (columns.contains({row.Key(0), row.Key(1)})) {
      edits.Update(row, {{"contains_nan", Datum::Bool(true)}});
    }
    return absl::OkStatus();
  }));
  VARVE_RETURN_IF_ERROR(edits.ApplyTo(&rows));
  VARVE_RETURN_IF_ERROR(rows.Commit().status());
  return main->Commit({.prepare = [&](Commit& commit) {
    commit.PutDefault(std::string(kCheckedImportKey), lineage.id());
    return absl::OkStatus();
  }});
}

}  // namespace varve
