#include "lake/protect/new_files.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/lake_storage.h"
#include "lake/files/owner_record.h"
#include "objects/data_bucket.h"
#include "objects/data_folder.h"
#include "objects/file_probe.h"
#include "relations/relative_path.h"

namespace varve {
namespace {

// The files that the client adds below the data path, relative to it.
absl::StatusOr<std::vector<std::string>> FindNewFiles(const CommitView& commit,
                                                      const std::string& data_path,
                                                      size_t limit = SIZE_MAX) {
  std::vector<std::string> paths;
  const auto add = [&](const VisitedRow* before, const VisitedRow* file) -> absl::Status {
    if (paths.size() == limit || before != nullptr || IsCopyByServer(file->Text("path")) ||
        file->Value("path_is_relative") == Datum::Bool(false)) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const auto folder, FolderOfTable(commit, data_path, file->Key(0)));
    if (folder.starts_with(data_path)) {
      paths.push_back(PathOfRow(folder, *file).substr(data_path.size()));
    }
    return absl::OkStatus();
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(commit.ForEachChange(relation, add));
  }
  return paths;
}

// Each row group repeats its columns' names in the footer, so the end of the file has them.
absl::StatusOr<bool> HasSnapshotColumn(const std::string& path, int64_t size) {
  constexpr int64_t kTailBytes = 64 << 10;
  VARVE_ASSIGN_OR_RETURN(const auto folder,
                         DataFolder::Open(path.substr(0, path.rfind('/') + 1), OpenDataBucket));
  const auto offset = static_cast<uint64_t>(std::max(size, kTailBytes) - kTailBytes);
  VARVE_ASSIGN_OR_RETURN(const std::string tail, folder->ReadRange(path, offset, kTailBytes));
  return tail.find("_ducklake_internal_snapshot_id") != std::string::npos;
}

absl::StatusOr<std::string> FullPathOf(const CommitView& commit, const VisitedRow& file) {
  VARVE_ASSIGN_OR_RETURN(const auto data_path, DataPathOfView(commit.transaction().base()));
  VARVE_ASSIGN_OR_RETURN(const auto folder, FolderOfTable(commit, data_path, file.Key(0)));
  return PathOfRow(folder, file);
}

absl::Status CheckHasNoForeignSnapshots(const CommitView& commit, const VisitedRow& deletes) {
  if (!deletes.Value("partial_max").is_null()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::string path, FullPathOf(commit, deletes));
  const absl::StatusOr<bool> is_dated = HasSnapshotColumn(path, deletes.Int("file_size_bytes"));
  if (absl::IsUnavailable(is_dated.status())) return is_dated.status();
  if (!is_dated.value_or(false)) return absl::OkStatus();
  return absl::FailedPreconditionError(StrCat("the delete file ", path,
                                              " has the snapshot ids of another lake, so deleted "
                                              "rows could return; copy the table with DuckDB"));
}

// A missing file proves nothing, because the client may see other disks. One that is found with
// another folder in its path does.
absl::Status CheckPathLacksNoFolder(const CommitView& commit, const VisitedRow& file) {
  VARVE_ASSIGN_OR_RETURN(const std::string url, FullPathOf(commit, file));
  const std::string path(WithoutFileScheme(url));
  FileProbe probe;
  if (!path.starts_with('/') || probe.Exists(path).value_or(true)) return absl::OkStatus();
  for (size_t slash = 0; slash != std::string::npos; slash = path.find('/', slash + 1)) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(path.substr(0, slash + 1), error), end;
         !error && entry != end; entry.increment(error)) {
      if (!probe.Exists(entry->path().string() + path.substr(slash)).value_or(false)) continue;
      return absl::FailedPreconditionError(
          StrCat("this client has left a folder out of ", path,
                 "; change the source's data path to a file:// URL with 'varve relocate'"));
    }
  }
  return absl::OkStatus();
}

absl::Status ForEachFileOfNewTables(const CommitView& commit, RelationId files,
                                    CommitView::Visitor visit) {
  return commit.ForEachWritten(files, [&](const VisitedRow& file) -> absl::Status {
    if (!file.is_live()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(
        const bool has_older_table,
        commit.AnyRow(CommitView::Side::kBefore, kTable, {file.Key(0)}, VersionSet::kLive,
                      [](const VisitedRow& /*table*/) { return true; }));
    return has_older_table ? absl::OkStatus() : visit(file);
  });
}

}  // namespace

std::string PathOfRow(std::string_view folder, const VisitedRow& row) {
  return ResolvePath(folder, row.Text("path"), row.Value("path_is_relative") != Datum::Bool(false));
}

absl::StatusOr<std::string> FolderOfTable(const CommitView& commit, const std::string& data_path,
                                          int64_t id) {
  std::string folder;
  const auto resolve = [&](const VisitedRow& table) {
    return commit.ForEachRow(CommitView::Side::kAfter, kSchema, {table.Int("schema_id")},
                             VersionSet::kLive, [&](const VisitedRow& schema) {
                               folder = PathOfRow(PathOfRow(data_path, schema), table);
                               return absl::OkStatus();
                             });
  };
  VARVE_RETURN_IF_ERROR(
      commit.ForEachRow(CommitView::Side::kAfter, kTable, {id}, VersionSet::kLive, resolve));
  return folder;
}

absl::StatusOr<bool> CheckNewFilesAreInDataPath(const RowTransaction& rows,
                                                std::span<const std::string> former) {
  if (former.empty()) return true;
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(rows.base()));
  VARVE_ASSIGN_OR_RETURN(const auto files, FindNewFiles(CommitView(&rows), data_path));
  FileProbe probe;
  for (const std::string& file : files) {
    // During an outage, a file that is not in the data path is taken to be there.
    const auto folder = std::ranges::find_if(former, [&](const std::string& one) {
      const absl::StatusOr<bool> exists = probe.Exists(one + file);
      return absl::IsUnavailable(exists.status()) ? !probe.Exists(data_path + file).value_or(true)
                                                  : exists.value_or(false);
    });
    if (folder == former.end()) return true;
    if (probe.Exists(data_path + file).value_or(true)) continue;
    return absl::FailedPreconditionError(StrCat("this client has its file in ", *folder,
                                                ", but the lake was relocated; attach it again"));
  }
  return false;
}

absl::Status CheckNewFilesExist(const RowTransaction& rows) {
  VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(rows.base()));
  const std::string& data_path = storage.directories().data_path();
  VARVE_ASSIGN_OR_RETURN(std::vector<std::string> files,
                         FindNewFiles(CommitView(&rows), data_path));
  for (std::string& file : files) file.insert(0, data_path);
  const std::vector<std::string> missing = storage.FindMissing(files).missing;
  if (missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat("nothing was committed: the new file ", FileNameOf(missing.front()),
             " is not in the lake's data path. Either an orphan deletion without a grace period "
             "has deleted it, or the client still uses the path of a dropped lake. Attach the lake "
             "again, and repeat the transaction"));
}

absl::Status CheckBorrowsNothingOfNeighbors(const RowTransaction& rows,
                                            const std::function<absl::Status()>& check_neighbors) {
  assert(check_neighbors != nullptr);
  const CommitView commit(&rows);
  const ReadView& base = rows.base();
  if (!commit.adds_one_snapshot() || !CheckHasLake(*base.state()).ok()) return absl::OkStatus();
  std::optional<PathAliases> aliases;
  std::string data_path;
  std::optional<std::string> borrowed;  // the first in the data path
  const auto find = [&](const VisitedRow& file) -> absl::Status {
    if (borrowed.has_value() || file.begin() <= base.last_snapshot() || !IsBorrowedFile(file)) {
      return absl::OkStatus();
    }
    if (!aliases.has_value()) {
      VARVE_ASSIGN_OR_RETURN(data_path, DataPathOfView(base));
      aliases.emplace(data_path);
    }
    VARVE_ASSIGN_OR_RETURN(const auto folder, FolderOfTable(commit, data_path, file.Key(0)));
    std::string path = aliases->AsListed(PathOfRow(folder, file));
    if (path.starts_with(data_path)) borrowed = std::move(path);
    return absl::OkStatus();
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation, find));
  }
  if (!borrowed.has_value() || check_neighbors().ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat("nothing was committed: ", *borrowed,
             " may be a file of another lake in this data path, which this lake would later "
             "delete; add a copy of it under another name"));
}

absl::Status CheckNewFilesAreNotAboveDataPath(const RowTransaction& rows) {
  const CommitView commit(&rows);
  if (!commit.Changes(kDataFile)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::string data_path, DataPathOfView(rows.base()));
  if (!data_path.starts_with('/') || data_path == "/") return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto files, FindNewFiles(commit, data_path, /*limit=*/1));
  const std::string above = data_path.substr(0, data_path.rfind('/', data_path.size() - 2) + 1);
  FileProbe probe;
  if (files.empty() || !probe.Exists(above + files.front()).value_or(false) ||
      probe.Exists(data_path + files.front()).value_or(true)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(StrCat("this client has written its file below ", above,
                                              ", not in the data path; change that to file://",
                                              data_path, " with 'varve relocate'"));
}

absl::Status CheckFilesOfNewTables(const RowTransaction& rows) {
  const CommitView commit(&rows);
  if (!commit.Changes(kTable)) return absl::OkStatus();
  int64_t checked_table = -1;  // one file of each tells
  VARVE_RETURN_IF_ERROR(ForEachFileOfNewTables(commit, kDataFile, [&](const VisitedRow& file) {
    const bool is_first =
        IsClientFile(file.Text("path")) && std::exchange(checked_table, file.Key(0)) != file.Key(0);
    return is_first ? CheckPathLacksNoFolder(commit, file) : absl::OkStatus();
  }));
  return ForEachFileOfNewTables(commit, kDeleteFile, [&](const VisitedRow& file) {
    return CheckHasNoForeignSnapshots(commit, file);
  });
}

}  // namespace varve
