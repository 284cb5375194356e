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
#include "base/mutex.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/inspect/listing.h"
#include "lake/protect/new_files.h"
#include "lake/statistics/statistics_rows.h"
#include "maintenance/parallel_transfer.h"
#include "maintenance/worker/parquet_cipher.h"
#include "maintenance/worker/parquet_footer.h"
#include "objects/cancel_requests.h"

namespace varve {
namespace {

constexpr int64_t kDefaultRowGroupRows = 122'880;
constexpr int64_t kMostFooterBytes = 4 << 20;
// Other writers wait meanwhile.
constexpr absl::Duration kLongestCheck = absl::Seconds(5);

// The names of a file's rows of statistics that rule out NaNs, by column.
using Claims = std::map<int64_t, std::string>;

struct SuspectFile {
  std::string path;
  std::string encryption_key;
  int64_t bytes = 0;
  int64_t footer_bytes = 0;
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

// By file.
absl::StatusOr<std::map<int64_t, Claims>> FindClaims(const CommitView& commit) {
  std::map<int64_t, Claims> claims;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kFileColumnStats, [&](const VisitedRow& statistics) {
    if (statistics.Value(file_stats::kContainsNan) == Datum::Bool(false)) {
      claims[statistics.Key(2)].emplace(statistics.Key(1), statistics.version().handle);
    }
    return absl::OkStatus();
  }));
  return claims;
}

// The large ones first, since time may run out.
absl::StatusOr<std::vector<SuspectFile>> FindSuspects(const CommitView& commit,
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
    files.push_back({.path = PathOfRow(folders.at(table), file),
                     .encryption_key = std::string(file.Text("encryption_key")),
                     .bytes = file.Int("file_size_bytes"),
                     .footer_bytes = file.Int("footer_size"),
                     .is_large = is_large,
                     .unconfirmed = std::move(of_file.mapped())});
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, add));
  std::stable_partition(files.begin(), files.end(),
                        [](const SuspectFile& file) { return file.is_large; });
  return files;
}

absl::StatusOr<std::string> ReadFooter(DataFolder* folder, const SuspectFile& file) {
  if (file.footer_bytes <= 0 || file.footer_bytes > kMostFooterBytes ||
      file.bytes < file.footer_bytes + parquet::kTrailerBytes) {
    return absl::FailedPreconditionError(StrCat("its footer_size is ", file.footer_bytes));
  }
  VARVE_ASSIGN_OR_RETURN(
      std::string footer,
      folder->ReadRange(file.path, file.bytes - parquet::kTrailerBytes - file.footer_bytes,
                        file.footer_bytes));
  if (file.encryption_key.empty()) return footer;
  return DecryptFooter(footer, file.encryption_key);
}

class FooterCheck {
 public:
  explicit FooterCheck(const CommitFileAccess* options) : options_(*options) {}

  // Returns why the footer of a large file was not read.
  absl::Status Run(const std::string& data_path, std::vector<SuspectFile>* files) {
    if (!options_.writes_files && SplitObjectPath(data_path).has_value()) {
      return absl::FailedPreconditionError(
          "reading from a bucket needs --maintain or --write-delete-files");
    }
    VARVE_RETURN_IF_ERROR(TransferInParallel(data_path, files->size(), kLongestCheck,
                                             [&](DataFolder* folder, size_t i) {
                                               Check(folder, &(*files)[i]);
                                               return absl::OkStatus();
                                             }));
    const MutexLock lock(&mutex_);
    return failure_;
  }

 private:
  void Check(DataFolder* folder, SuspectFile* file) {
    const auto is_late = [&] {
      options_.keep_turn();
      return SteadyNow() > deadline_;
    };
    absl::StatusOr<std::string> footer;
    options_.keep_turn();
    RunCancellably(is_late, [&] { footer = ReadFooter(folder, *file); });
    const MutexLock lock(&mutex_);  // also bounds the memory of parsed footers
    const absl::StatusOr<std::set<int64_t>> unbounded =
        footer.ok() ? parquet::FindUnboundedFields(*footer) : footer.status();
    if (unbounded.ok()) {
      file->was_read = true;
      std::erase_if(file->unconfirmed,
                    [&](const auto& claim) { return !unbounded->contains(claim.first); });
    } else if (file->is_large) {
      failure_.Update(absl::Status(unbounded.status().code(),
                                   StrCat(file->path, ": ", MessageOf(unbounded.status()))));
    }
  }

  const CommitFileAccess& options_;
  const absl::Time deadline_ = SteadyNow() + kLongestCheck;
  Mutex mutex_;
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
};

absl::Status AllowNans(const std::string& name, RowTransaction* rows) {
  const RelationRef relation = rows->directory()->FindById(kFileColumnStats);
  VARVE_ASSIGN_OR_RETURN(std::optional<Row> statistics, rows->Read(relation, {.handle = name}));
  assert(statistics.has_value());
  statistics->Set(file_stats::kContainsNan, Datum::Bool(true));
  return rows->Update(relation, {.handle = name}, statistics->values());
}

}  // namespace

absl::Status CorrectNanFlags(const CommitFileAccess& options, RowTransaction* rows) {
  assert(options.keep_turn != nullptr);
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(auto claims, FindClaims(commit));
  if (claims.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPath(rows->base()));
  VARVE_ASSIGN_OR_RETURN(auto files, FindSuspects(commit, data_path, std::move(claims)));
  const absl::Status read = FooterCheck(&options).Run(data_path, &files);
  int64_t unread = 0;
  for (const SuspectFile& file : files) {
    if (!file.was_read && !file.is_large) continue;
    if (!file.was_read) ++unread;
    for (const auto& [column, name] : file.unconfirmed) {
      VARVE_RETURN_IF_ERROR(AllowNans(name, rows));
    }
  }
  if (unread > 0) {
    LogWarning(StrCat("new files in ", data_path, " get contains_nan = true, because ", unread,
                      " of their footers cannot be read: ", MessageOf(read)));
  }
  return absl::OkStatus();
}

}  // namespace varve
