#include "iceberg/served_tables.h"

#include <cassert>
#include <memory>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/file_leases.h"
#include "iceberg/history_extension.h"
#include "iceberg/refusal.h"
#include "iceberg/served_folders.h"
#include "iceberg/table_changes.h"
#include "iceberg/table_metadata.h"
#include "lake/files/lake_storage.h"
#include "lake/option_values.h"
#include "maintenance/policy.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

constexpr int64_t kDefaultCopyBudget = 100'000'000'000;

struct TableIdentity {
  std::string uuid;  // Iceberg's
  int64_t schema = -1;
};

absl::StatusOr<TableIdentity> ReadTableIdentity(const ReadView& view, int64_t table) {
  TableIdentity identity;
  std::string& uuid = identity.uuid;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kTable, {"table_uuid", "schema_id"},
                                   {.key_prefix = {Datum::Int64(table)}},
                                   [&](const RowReader& row) {
                                     if (!row.IsNull(0))
                                       uuid = ToText(TypeKind::kUuid, row.value(0));
                                     identity.schema = row.Int(1, -1);
                                   }));
  // A ref's table has another history, and engines cache by this id.
  const std::shared_ptr<const Ref>& ref = view.state()->ref;
  if (ref == nullptr && !uuid.empty()) return identity;
  uuid = FileKey("").Add(uuid).Add(table).Add(ref == nullptr ? 0 : ref->fork).Hash();
  for (const size_t dash : {8, 13, 18, 23}) uuid.insert(dash, "-");
  uuid[14] = uuid[19] = '8';  // RFC 9562's version and variant for custom ones
  return identity;
}

absl::StatusOr<int64_t> ReadCopyBudget(const ReadView& view, int64_t table) {
  VARVE_ASSIGN_OR_RETURN(const TableIdentity identity, ReadTableIdentity(view, table));
  VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(view));
  const absl::StatusOr<std::optional<int64_t>> budget =
      options.Bytes(kIcebergCopyBudgetSetting, table, identity.schema);
  if (!budget.ok()) return Refusal(MessageOf(budget.status()), "correct it");
  return budget->value_or(kDefaultCopyBudget);
}

absl::Status CheckLakeIsServed(const ReadView& view, const TableDirectories& directories) {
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
  return OpenLakeFolder(view).status();
}

class TableLoader {
 public:
  TableLoader(Catalog* catalog, int64_t table, NamePathView path, const ServeOptions* options)
      : catalog_(*catalog),
        main_(catalog->main() == nullptr ? *catalog : *catalog->main()),
        key_{.table = table},
        known_as_(AsciiStrToLower(QuotePath(path))),
        options_(*options) {}

  absl::StatusOr<TableMetadata> Run() {
    if (!main_.takes_commits()) {
      return absl::UnavailableError("only the writer loads tables, since that needs a lease");
    }
    VARVE_ASSIGN_OR_RETURN(directories_, LoadDirectories(catalog_, catalog_.Current()));
    name_ = FolderOfTable(directories_, key_.table);
    path_ = directories_.FromScheduled(name_, /*is_relative=*/true);
    const std::shared_ptr<ServedFolder> folder = main_.listener<ServedLake>().FolderAt(path_);
    const MutexLock lock(&folder->mutex);
    VARVE_RETURN_IF_ERROR(LeaseFiles(&main_, options_.lease));
    const ReadView view = catalog_.Current();  // after the lease, which so holds all its files
    if (const std::shared_ptr<const Ref>& ref = view.state()->ref) {
      key_.fork = ref->fork;
      StrAppend(&known_as_, "@", ref->name);
    }
    ServedTable& served = folder->tables[key_];
    served.last_load = SteadyNow();
    VARVE_RETURN_IF_ERROR(Open(view, folder.get(), &served));
    TableHistory next = *served.history;
    VARVE_ASSIGN_OR_RETURN(const proto::IcebergName name,
                           ReadNameRecord(*main_.LatestState(), known_as_));
    const bool has_new_name = name.table_uuid() != next.record().table_uuid();
    if (has_new_name && name.has_table_uuid()) next.AvoidIdsUpTo(name.last_lake_snapshot());
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> earlier_ids,
                           ReadIdsOfEarlierLakes(options_.warehouse, main_));
    if (earlier_ids.has_value()) next.AvoidIdsUpTo(*earlier_ids);
    VARVE_RETURN_IF_ERROR(Extend(view, served.csn, folder.get(), &next));
    next.NoteCheckedAt(view.csn());
    next.RemoveFirst(next.CountOutdated(*view.state(), options_.lease, absl::Now()));
    const bool must_save = !next.is_saved() || has_new_name;
    const bool is_of_future =
        next.stored().snapshots().rbegin()->millis() > absl::ToUnixMillis(absl::Now());
    if (must_save || served.metadata.empty() || is_of_future) {
      std::string metadata = WriteTableMetadata(next, LocationOf(folder->files->parent()));
      if (must_save) VARVE_RETURN_IF_ERROR(Save(metadata, name, &*folder->files, &next));
      served.metadata = std::move(metadata);
    }
    served.history = std::move(next);
    served.csn = view.csn();
    return TableMetadata{.path = served.history->stored().metadata_path(), .json = served.metadata};
  }

 private:
  // Another writer may have extended the history, and somebody may have deleted its files.
  absl::Status Open(const ReadView& view, ServedFolder* folder, ServedTable* served)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(folder->mutex) {
    VARVE_ASSIGN_OR_RETURN(proto::IcebergRecord record,
                           ReadHistoryRecord(*main_.LatestState(), key_));
    VARVE_ASSIGN_OR_RETURN(const TableIdentity identity, ReadTableIdentity(view, key_.table));
    if (identity.schema < 0) return absl::AbortedError("the table has just been dropped");
    if (record.table_uuid() != identity.uuid) record.Clear();
    if (served->history.has_value() && served->history->is_saved() &&
        served->history->record().history_path() == record.history_path() &&
        folder->files->Exists(record.history_path())) {
      return absl::OkStatus();
    }
    record.set_table_uuid(identity.uuid);
    record.set_folder(name_);
    VARVE_RETURN_IF_ERROR(CheckLakeIsServed(view, directories_));
    VARVE_RETURN_IF_ERROR(folder->List(directories_, path_));
    VARVE_ASSIGN_OR_RETURN(served->history, TableHistory::Open(*folder->files, record));
    served->metadata.clear();
    served->csn.reset();
    return absl::OkStatus();
  }

  absl::Status Extend(const ReadView& view, std::optional<Csn> since, ServedFolder* folder,
                      TableHistory* history) ABSL_EXCLUSIVE_LOCKS_REQUIRED(folder->mutex) {
    const int64_t first_new_file = history->stored().next_file_id();
    TableChanges changes = TableChanges::kAny;
    if (since.has_value() && !history->empty()) {
      VARVE_ASSIGN_OR_RETURN(changes, FindTableChanges(view, key_.table, *since, first_new_file));
    }
    ExtensionLimits limits{.has_only_new_files = changes != TableChanges::kAny};
    if (!history->empty()) {
      VARVE_ASSIGN_OR_RETURN(
          limits.has_corrected_statistics,
          HasCorrectedStatistics(view, key_.table, history->stored().csn(), first_new_file));
    }
    if (changes == TableChanges::kNone && !limits.has_corrected_statistics) {
      history->Reach(view.snapshot());
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, LoadDirectories(catalog_, view));
    if (directories.data_path() != directories_.data_path()) {
      return absl::AbortedError("the lake has just been relocated");
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_registered,
                           IsFolderRegistered(*main_.LatestState(), name_));
    if (!is_registered) VARVE_RETURN_IF_ERROR(SetFolderRegistered(&main_, name_, true));
    VARVE_ASSIGN_OR_RETURN(limits.copy_budget, ReadCopyBudget(view, key_.table));
    ParquetWorker worker({.program = options_.worker_program,
                          .catalog = main_.path(),
                          .is_cancelled = options_.is_cancelled},
                         &directories);
    return ExtendHistory({view, key_.table, directories, worker, *folder->files, folder->facts},
                         limits, history);
  }

  // No engine sees a snapshot before the next writer would.
  absl::Status Save(const std::string& metadata, const proto::IcebergName& name,
                    DerivedFolder* files, TableHistory* history) {
    VARVE_ASSIGN_OR_RETURN(
        const DerivedFile file,
        files->Write(".metadata.json", history->record().last_sequence(), metadata));
    VARVE_RETURN_IF_ERROR(history->Save(file.path, files));
    VARVE_RETURN_IF_ERROR(
        ReserveIds(options_.warehouse, main_, history->record().last_lake_snapshot()));
    return PutHistoryRecord(&main_, key_, history->record(), known_as_, name);
  }

  Catalog& catalog_;
  Catalog& main_;
  HistoryKey key_;
  std::string known_as_;  // PATH or PATH@REF
  const ServeOptions& options_;
  TableDirectories directories_;  // before its turn
  std::string name_;              // of the folder, below the data path
  std::string path_;
};

}  // namespace

absl::StatusOr<TableMetadata> LoadTable(Catalog* catalog, int64_t table, NamePathView path,
                                        const ServeOptions& options) {
  assert(options.lease > absl::ZeroDuration());
  return TableLoader(catalog, table, path, &options).Run();
}

absl::Status CheckTable(const ReadView& view, const TableDirectories& directories, int64_t table,
                        ParquetWorker* worker, CopyNeeds* needs) {
  VARVE_ASSIGN_OR_RETURN(needs->budget, ReadCopyBudget(view, table));
  VARVE_RETURN_IF_ERROR(CheckLakeIsServed(view, directories));
  DerivedFolder nowhere(/*storage=*/nullptr, "/_iceberg/");
  FileFacts facts;
  TableHistory history((proto::IcebergRecord()));
  VARVE_RETURN_IF_ERROR(ExtendHistory({view, table, directories, *worker, nowhere, facts},
                                      {.most_first_snapshots = 0, .copy_budget = needs->budget},
                                      &history));
  for (const Manifest& manifest : history.manifests()) {
    for (const EntryRef& entry : *manifest.entries) needs->copied += entry->source_bytes();
  }
  return absl::OkStatus();
}

}  // namespace varve::iceberg
