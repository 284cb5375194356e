#include "iceberg/served_tables.h"

#include <cassert>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_queue.h"
#include "catalog/file_leases.h"
#include "iceberg/cached_table.h"
#include "iceberg/refusal.h"
#include "lake/files/lake_storage.h"
#include "lake/files/ownership.h"
#include "maintenance/policy.h"
#include "relations/row_reader.h"
#include "store/refs/ref_batches.h"

namespace varve::iceberg {
namespace {

constexpr size_t kSnapshotsOffered = 10;
// Of keys in the `default` family. The folder's path below the data path follows.
constexpr std::string_view kFolderPrefix = "iceberg/";

struct ServedFolder {
  Mutex mutex;
  std::optional<DerivedFolder> files ABSL_GUARDED_BY(mutex);
  FooterCache footers ABSL_GUARDED_BY(mutex);
  // By the ref's fork and the table's id.
  std::map<std::pair<Csn, int64_t>, CachedTable> tables ABSL_GUARDED_BY(mutex);
};

class ServedLake : public CommitListener {
 public:
  std::shared_ptr<ServedFolder> FolderAt(const std::string& path) {
    const MutexLock lock(&mutex_);
    std::shared_ptr<ServedFolder>& folder = folders_[path];
    if (folder == nullptr) folder = std::make_shared<ServedFolder>();
    return folder;
  }

  // Removes the folders that nobody uses, but for these.
  void KeepOnly(const std::set<std::string>& paths) {
    const MutexLock lock(&mutex_);
    std::erase_if(folders_, [&](const auto& entry) {
      return entry.second.use_count() == 1 && !paths.contains(entry.first);
    });
  }

  // The first call removes what a crash has left there.
  std::string ScratchOf(const Catalog& main) {
    const MutexLock lock(&mutex_);
    std::string path = main.path() + "/iceberg";
    std::error_code ignored;
    if (!std::exchange(has_cleared_scratch_, true)) std::filesystem::remove_all(path, ignored);
    return path;
  }

 private:
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<ServedFolder>> folders_ ABSL_GUARDED_BY(mutex_);
  bool has_cleared_scratch_ ABSL_GUARDED_BY(mutex_) = false;
};

absl::Status SetRegistered(Catalog* main, const std::string& folder, bool is_registered) {
  return main->Commit({.prepare = [&](Commit& commit) {
    commit.PutDefault(StrCat(kFolderPrefix, folder),
                      is_registered ? std::optional<std::string>("") : std::nullopt);
    return absl::OkStatus();
  }});
}

// Their paths below the data path.
absl::StatusOr<std::vector<std::string>> ReadRegistered(const CatalogState& main) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view key, std::string_view /*value*/) -> absl::StatusOr<bool> {
    names.emplace_back(key.substr(kFolderPrefix.size()));
    return true;
  };
  VARVE_RETURN_IF_ERROR(ForEachWithPrefix(main, Family::kDefault, kFolderPrefix, add));
  return names;
}

// Below the data path.
std::string FolderOfTable(const TableDirectories& directories, int64_t table) {
  const std::string path =
      directories.Resolve(table, "_iceberg/", /*is_relative=*/true).value_or("");
  const ScheduledPath folder = directories.ToScheduled(path);
  return folder.is_relative ? folder.path : "_iceberg/";
}

absl::StatusOr<std::unique_ptr<DataFolder>> OpenServedLake(const ReadView& view,
                                                           const TableDirectories& directories) {
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kMetadata, {"key", "value"}, {}, [](const RowReader& row) {
    return row.Text(0) == "encrypted" && row.Text(1) == "true"
               ? Refusal("the lake is encrypted", "copy the table into one that is not")
               : absl::OkStatus();
  }));
  const std::string location = LocationOf(directories.data_path());
  if (!location.starts_with("file://") && !location.starts_with("s3://")) {
    return Refusal(StrCat("the data path '", location, "' is neither absolute nor in S3"),
                   "see 'varve relocate'");
  }
  return OpenLakeFolder(view);
}

absl::Status ListFolder(const TableDirectories& directories, const std::string& path,
                        absl::Time now, ServedFolder* folder)
    ABSL_EXCLUSIVE_LOCKS_REQUIRED(folder->mutex) {
  if (!folder->files.has_value()) {
    VARVE_ASSIGN_OR_RETURN(auto storage,
                           DataFolder::Open(directories.data_path(), OpenObjectStore));
    folder->files.emplace(std::move(storage), path);
  }
  return folder->files->List(now);
}

absl::Status SweepFolder(Catalog* main, const TableDirectories& directories,
                         const std::string& name, absl::Duration lease) {
  const std::string path = directories.FromScheduled(name, /*is_relative=*/true);
  const std::shared_ptr<ServedFolder> folder = main->listener<ServedLake>().FolderAt(path);
  const MutexLock lock(&folder->mutex);
  const absl::Time now = SteadyNow();
  VARVE_RETURN_IF_ERROR(ListFolder(directories, path, now, folder.get()));
  if (folder->files->HasFilesUnnamedSince(now - lease)) {
    VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnership(*main, main->Current()));
    if (ownership.holder.has_value() || IsMaintenancePaused(*main)) return absl::OkStatus();
    // This commit fails if another writer has taken over, which may have named them.
    VARVE_RETURN_IF_ERROR(SetRegistered(main, name, true));
    VARVE_RETURN_IF_ERROR(folder->files->RemoveFilesUnnamedSince(now - lease));
  }
  std::erase_if(folder->tables, [](const auto& entry) { return entry.second.has_lost_files(); });
  return folder->files->empty() ? SetRegistered(main, name, false) : absl::OkStatus();
}

class TableLoader {
 public:
  TableLoader(Catalog* catalog, int64_t table, const ServeOptions* options)
      : catalog_(*catalog),
        main_(catalog->main() == nullptr ? *catalog : *catalog->main()),
        table_(table),
        options_(*options) {}

  absl::StatusOr<TableMetadata> Run() {
    if (!main_.takes_commits()) {
      return absl::UnavailableError("only the writer loads tables, since that needs a lease");
    }
    VARVE_ASSIGN_OR_RETURN(directories_, LoadDirectories(catalog_, catalog_.Current()));
    name_ = FolderOfTable(directories_, table_);
    path_ = directories_.FromScheduled(name_, /*is_relative=*/true);
    const std::shared_ptr<ServedFolder> folder = main_.listener<ServedLake>().FolderAt(path_);
    const MutexLock lock(&folder->mutex);
    VARVE_RETURN_IF_ERROR(LeaseFiles(&main_, options_.lease));
    const ReadView view = catalog_.Current();  // after the lease, which so holds all its files
    const std::pair key(view.state()->ref == nullptr ? 0 : view.state()->ref->fork, table_);
    const auto known = folder->tables.find(key);
    if (known == folder->tables.end() || !known->second.HoldsFor(view, table_).value_or(false) ||
        !folder->files->Exists(known->second.metadata.path)) {
      VARVE_ASSIGN_OR_RETURN(CachedTable derived, Derive(view, folder.get()));
      folder->tables[key] = std::move(derived);
    }
    CachedTable& answer = folder->tables[key];
    answer.csn = view.csn();
    const absl::Time now = SteadyNow();
    for (const std::shared_ptr<DerivedFile>& file : answer.files) file->last_named = now;
    return answer.metadata;
  }

 private:
  absl::StatusOr<CachedTable> Derive(const ReadView& view, ServedFolder* folder)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(folder->mutex) {
    VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, LoadDirectories(catalog_, view));
    if (directories.data_path() != directories_.data_path()) {
      return absl::UnavailableError("the lake has just been relocated");
    }
    VARVE_ASSIGN_OR_RETURN(auto storage, OpenServedLake(view, directories));
    if (!folder->files.has_value()) folder->files.emplace(std::move(storage), path_);
    VARVE_ASSIGN_OR_RETURN(const auto registered,
                           main_.LatestState()->GetDefault(StrCat(kFolderPrefix, name_)));
    if (!registered.has_value()) VARVE_RETURN_IF_ERROR(SetRegistered(&main_, name_, true));
    VARVE_RETURN_IF_ERROR(folder->files->List(SteadyNow()));
    ParquetWorker worker({.program = options_.worker_program,
                          .scratch = main_.listener<ServedLake>().ScratchOf(main_),
                          .is_cancelled = options_.is_cancelled},
                         &directories);
    TableLoad load = {view, table_, directories, worker, *folder->files, folder->footers};
    VARVE_ASSIGN_OR_RETURN(TableMetadata metadata, WriteTableMetadata(&load, kSnapshotsOffered));
    return CachedTable{.metadata = std::move(metadata),
                       .files = std::move(load.named),
                       .table_shapes_csn = view.state()->table_shapes_csn};
  }

  Catalog& catalog_;
  Catalog& main_;
  const int64_t table_;
  const ServeOptions& options_;
  TableDirectories directories_;  // before its turn
  std::string name_;              // of the folder, below the data path
  std::string path_;
};

}  // namespace

absl::StatusOr<TableMetadata> LoadTable(Catalog* catalog, int64_t table,
                                        const ServeOptions& options) {
  assert(options.lease > absl::ZeroDuration());
  return TableLoader(catalog, table, &options).Run();
}

absl::Status CheckTable(const ReadView& view, const TableDirectories& directories, int64_t table,
                        ParquetWorker* worker) {
  VARVE_RETURN_IF_ERROR(OpenServedLake(view, directories).status());
  DerivedFolder nowhere(/*storage=*/nullptr, "/_iceberg/");
  FooterCache footers;
  TableLoad load = {view, table, directories, *worker, nowhere, footers};
  return WriteTableMetadata(&load, /*most_snapshots=*/1).status();
}

absl::Status SweepDerivedFiles(Catalog* main, const ServeOptions& options) {
  assert(main->main() == nullptr);
  const std::shared_ptr<const CatalogState> state = main->LatestState();
  std::vector<std::string> names;
  if (main->takes_commits() && CheckHasLake(*state).ok()) {
    VARVE_ASSIGN_OR_RETURN(names, ReadRegistered(*state));
  }
  absl::Status status;
  std::set<std::string> paths;
  if (!names.empty()) {
    VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(state));
    for (const std::string& name : names) {
      if (options.is_cancelled()) return status;
      paths.insert(directories.FromScheduled(name, /*is_relative=*/true));
      status.Update(SweepFolder(main, directories, name, options.lease));
    }
  }
  main->listener<ServedLake>().KeepOnly(paths);
  return status;
}

std::string DerivedFolderOf(const TableDirectories& directories, int64_t table) {
  return directories.FromScheduled(FolderOfTable(directories, table), /*is_relative=*/true);
}

absl::StatusOr<std::set<std::string>> FindDerivedFoldersWithoutTable(
    const CatalogState& main, const TableDirectories& directories) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ReadRegistered(main));
  std::set<std::string> paths;
  for (const std::string& name : names) {
    paths.insert(directories.FromScheduled(name, /*is_relative=*/true));
  }
  for (const auto& [table, folder] : directories.directories()) {
    paths.erase(DerivedFolderOf(directories, table));
  }
  return paths;
}

absl::Status ClearDerivedFolder(Catalog* main, const TableDirectories& directories,
                                const std::string& path) {
  assert(main->main() == nullptr);
  const std::shared_ptr<ServedFolder> folder = main->listener<ServedLake>().FolderAt(path);
  const MutexLock lock(&folder->mutex);
  VARVE_RETURN_IF_ERROR(ListFolder(directories, path, SteadyNow(), folder.get()));
  folder->tables.clear();
  return folder->files->RemoveFilesUnnamedSince(absl::InfiniteFuture());
}

}  // namespace varve::iceberg
