#include "iceberg/sweep.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <memory>
#include <vector>

#include "base/status.h"
#include "base/steady_time.h"
#include "catalog/catalog_state.h"
#include "iceberg/served_folders.h"
#include "lake/files/ownership.h"
#include "maintenance/policy.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

using Records = std::map<HistoryKey, proto::IcebergRecord>;

// Removes the records of refs and tables that cannot come back. Returns those of live ones.
absl::StatusOr<Records> FindLiveRecords(Catalog* main) {
  const ReadView view = main->Current();
  VARVE_ASSIGN_OR_RETURN(const Records records, ReadHistoryRecords(*view.state()));
  std::set<Csn> forks;
  for (const auto& [name, ref] : *view.state()->refs) forks.insert(ref->fork);
  Records live;
  for (const auto& [key, record] : records) {
    bool is_live = forks.contains(key.fork);
    bool is_stored = is_live;
    if (key.fork == 0) {
      VARVE_RETURN_IF_ERROR(
          ForEachRow(view, kTable, {"table_id"},
                     {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(key.table)}},
                     [&](const RowReader& row) {
                       is_stored = true;
                       is_live |= IsCurrent(row.end());
                     }));
    }
    if (is_live) live[key] = record;
    if (!is_stored) VARVE_RETURN_IF_ERROR(RemoveHistoryRecord(main, key));
  }
  return live;
}

// A load may have extended a history since its record was read. Its new files are then unnamed for
// one sweep, which starts their period.
absl::StatusOr<std::set<std::string>> FindNamedFiles(const Records& records, absl::Duration lease,
                                                     ServedFolder* folder)
    ABSL_EXCLUSIVE_LOCKS_REQUIRED(folder->mutex) {
  const DerivedFolder& files = *folder->files;
  std::set<std::string> named;
  for (const auto& [key, record] : records) {
    ServedTable& table = folder->tables[key];
    if (table.swept_history != record.history_path()) {
      if (!table.history.has_value() || !table.history->is_saved() ||
          table.history->record().history_path() != record.history_path()) {
        VARVE_ASSIGN_OR_RETURN(const TableHistory history, TableHistory::Open(files, record));
        table.named = history.NamedFiles();
      } else {
        table.named = table.history->NamedFiles();
      }
      table.swept_history = record.history_path();
    }
    if (std::ranges::all_of(table.named,
                            [&](const std::string& path) { return files.is_listed(path); })) {
      named.insert(table.named.begin(), table.named.end());
    } else {
      table.history.reset();
    }
  }
  bool is_in_use = false;
  for (auto& [key, table] : folder->tables) {
    const bool is_idle = SteadyNow() - table.last_load > lease;
    if (is_idle || !records.contains(key)) table.history.reset();
    is_in_use |= !is_idle;
  }
  std::erase_if(folder->tables, [&](const auto& entry) { return !records.contains(entry.first); });
  if (!is_in_use) folder->facts = {};
  return named;
}

absl::Status SweepFolder(Catalog* main, const TableDirectories& directories,
                         const std::string& name, const Records& records, absl::Duration lease) {
  const std::string path = directories.FromScheduled(name, /*is_relative=*/true);
  const std::shared_ptr<ServedFolder> folder = main->listener<ServedLake>().FolderAt(path);
  const MutexLock lock(&folder->mutex);
  VARVE_RETURN_IF_ERROR(folder->List(directories, path));
  VARVE_ASSIGN_OR_RETURN(const std::set<std::string> named,
                         FindNamedFiles(records, lease, folder.get()));
  if (const std::vector<std::string> unnamed = folder->files->FindUnnamed(named, lease);
      !unnamed.empty()) {
    VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, ReadOwnership(*main, main->Current()));
    if (ownership.holder.has_value() || IsMaintenancePaused(*main)) return absl::OkStatus();
    // This commit fails if another writer has taken over, which may have named them.
    VARVE_RETURN_IF_ERROR(SetFolderRegistered(main, name, true));
    VARVE_RETURN_IF_ERROR(folder->files->Remove(unnamed));
  }
  return folder->files->empty() ? SetFolderRegistered(main, name, false) : absl::OkStatus();
}

}  // namespace

absl::Status SweepDerivedFiles(Catalog* main, const ServeOptions& options) {
  assert(main->main() == nullptr);
  const std::shared_ptr<const CatalogState> state = main->LatestState();
  std::vector<std::string> names;
  std::map<std::string, Records> records;  // by folder
  if (main->takes_commits() && CheckHasLake(*state).ok()) {
    VARVE_ASSIGN_OR_RETURN(names, ReadRegisteredFolders(*state));
    VARVE_ASSIGN_OR_RETURN(const Records live, FindLiveRecords(main));
    for (const auto& [key, record] : live) records[record.folder()][key] = record;
  }
  absl::Status status;
  std::set<std::string> paths;
  if (!names.empty()) {
    VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(state));
    for (const std::string& name : names) {
      if (options.is_cancelled()) return status;
      paths.insert(directories.FromScheduled(name, /*is_relative=*/true));
      status.Update(SweepFolder(main, directories, name, records[name], options.lease));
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
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ReadRegisteredFolders(main));
  std::set<std::string> paths;
  for (const std::string& name : names)
    paths.insert(directories.FromScheduled(name, /*is_relative=*/true));
  for (const auto& [table, folder] : directories.directories())
    paths.erase(DerivedFolderOf(directories, table));
  return paths;
}

absl::Status ClearDerivedFolder(Catalog* main, const TableDirectories& directories,
                                const std::string& path) {
  assert(main->main() == nullptr);
  const std::shared_ptr<ServedFolder> folder = main->listener<ServedLake>().FolderAt(path);
  const MutexLock lock(&folder->mutex);
  VARVE_RETURN_IF_ERROR(folder->List(directories, path));
  folder->tables.clear();
  return folder->files->Remove(folder->files->paths());
}

}  // namespace varve::iceberg
