#include "lake/protect/protected_rows.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "absl/time/clock.h"
#include "base/file_url.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_log.h"
#include "catalog/commit_view.h"
#include "catalog/ref_state.h"
#include "catalog/retained.h"
#include "catalog/row_changes.h"
#include "catalog/upkeep/deferred_work.h"
#include "catalog/upkeep/excise.h"
#include "lake/definitions.h"
#include "lake/files/other_lakes.h"
#include "lake/protect/bucket_rows.h"
#include "lake/protect/file_rules.h"
#include "lake/protect/held_files.h"
#include "lake/protect/keeper_rows.h"
#include "lake/protect/new_files.h"
#include "lake/protect/stale_clients.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

class HidingOverlay : public ScanOverlay {
 public:
  explicit HidingOverlay(std::function<bool(const RowVersion&)> hides) : hides_(std::move(hides)) {}

  bool HidesAny() const override { return true; }
  absl::StatusOr<bool> Hides(std::string_view handle, SnapshotId begin) override {
    return hides_({.handle = handle, .begin = begin});
  }
  absl::StatusOr<const StoredVersion*> Next() override { return nullptr; }

 private:
  const std::function<bool(const RowVersion&)> hides_;
};

bool ReadsColumn(const RelationSchema& relation, const ScanOptions& options,
                 std::string_view name) {
  const std::optional<size_t> column = relation.columns.Find(name);
  return column.has_value() &&
         (!options.columns.has_value() || std::ranges::count(*options.columns, *column) > 0);
}

// DuckDB 2.0 reads the lake's version in every transaction, but its data path only as it attaches.
bool MayReadDataPath(const RelationSchema& relation, const ScanOptions& options) {
  if (relation.id != kMetadata || !ReadsColumn(relation, options, "value")) return false;
  return std::ranges::all_of(options.predicate.terms(), [&](const Term& term) {
    return term.column != relation.columns.Find("key") || term.op != Comparison::kEqual ||
           Predicate::TermMatches(term, Datum::Bytes("data_path"));
  });
}

// A clean-up reads the paths of the deletion queue, and the ids by which it removes the rows. A
// search for orphans reads no ids, and must find the files listed.
enum class QueueReader : uint8_t { kOther, kCleanUp, kOrphanSearch };

QueueReader ReaderOfQueue(const RelationSchema& queue, const ScanOptions& options) {
  if (!ReadsColumn(queue, options, "path")) return QueueReader::kOther;
  if (ReadsColumn(queue, options, "data_file_id")) return QueueReader::kCleanUp;
  return ReadsColumn(queue, options, "path_is_relative") ? QueueReader::kOrphanSearch
                                                         : QueueReader::kOther;
}

absl::StatusOr<std::vector<std::string>> ListedPaths(
    const RowTransaction& rows, const Predicate& predicate,
    const absl::flat_hash_set<std::string>& hidden) {
  std::vector<std::string> paths;
  ScanOptions options{.predicate = predicate};
  options.with_handles = true;
  VARVE_RETURN_IF_ERROR(ForEachRow(rows, rows.directory()->FindById(kFilesScheduledForDeletion),
                                   {"path"}, options, [&](const RowReader& row) {
                                     if (!hidden.contains(row.handle()))
                                       paths.emplace_back(row.Text(0));
                                   }));
  return paths;
}

// DuckDB's listing of a folder drops a doubled slash, so no file would match its row.
absl::Status CheckDataPathIsListedAsSpelt(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  const std::string_view path = WithoutFileScheme(directories.data_path());
  const auto refuse = [](std::string_view what) {
    return absl::FailedPreconditionError(StrCat(
        "the data path ", what,
        ", so DuckDB would take needed files for orphans; correct it with 'varve relocate'"));
  };
  if (directories.data_path().starts_with("file:") &&
      !directories.data_path().starts_with("file:///"))
    return refuse("begins with 'file:', but not with 'file:///'");
  if (path.find_first_of("*?[") != std::string::npos) return refuse("has a wildcard (*, ? or [)");
  return path.find("://") == std::string::npos && path.find("//") != std::string::npos
             ? refuse("has a doubled slash")
             : absl::OkStatus();
}

// DuckDB does so in each commit that adds a file, as well as in its search for orphans.
bool ReadsOnlyFolders(const RelationSchema& relation, const ScanOptions& options) {
  const bool is_table = relation.id == kTable && ReadsColumn(relation, options, "table_id");
  return (relation.id == kSchema || is_table) && options.columns->size() == (is_table ? 4 : 3) &&
         ReadsColumn(relation, options, "schema_id") &&
         ReadsColumn(relation, options, "path_is_relative");
}

// As ducklake-sdk does, which then deletes files of any name.
bool ReadsOnlyFiles(const RelationSchema& relation, const ScanOptions& options) {
  // A small result is sorted by the id, which is then read too.
  const bool reads_id =
      ReadsColumn(relation, options, relation.id == kDataFile ? "data_file_id" : "delete_file_id");
  return options.columns.has_value() && options.columns->size() == (reads_id ? 4 : 3) &&
         ReadsColumn(relation, options, "table_id") && ReadsColumn(relation, options, "path");
}

bool HasRowPerSnapshot(const RelationSchema& relation) {
  return relation.id == kSnapshot || relation.id == kSnapshotChanges;
}

// Whether this is a stored row of a snapshot that is no longer retained. (A transaction's own rows
// can be below the horizon when it has dropped the lake and creates a new one.)
bool IsUnretained(const CatalogState& base, const RelationSchema& relation, const RowVersion& row,
                  absl::Time now) {
  return !IsRetained(base, row.begin, now) && !RowChanges::IsOwnName(relation, row.handle);
}

// Whether a version of some table is in the schema, or in a schema nested in it.
absl::StatusOr<bool> ContainsTableRow(const RowTransaction& rows, int64_t schema_id) {
  const RelationRef tables = rows.directory()->FindById(kTable);
  if (tables->absent) return false;
  std::multimap<int64_t, int64_t> children;
  VARVE_RETURN_IF_ERROR(ForEachRow(rows, rows.directory()->FindById(kSchema),
                                   {"parent_schema_id", "schema_id"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     if (!row.IsNull(0)) children.emplace(row.Int(0), row.Int(1));
                                   }));
  std::vector<Datum> schemas = {Datum::Int64(schema_id)};
  for (size_t i = 0; i < schemas.size(); ++i) {
    while (const auto child = children.extract(schemas[i].int64_value())) {
      schemas.push_back(Datum::Int64(child.mapped()));
    }
  }
  const Term in_schemas{.column = *tables->columns.Find("schema_id"),
                        .op = Comparison::kIn,
                        .constants = Row(schemas)};
  VARVE_ASSIGN_OR_RETURN(
      const RowReader found,
      RowReader::Open(
          rows, tables, {"table_id"},
          {.rows = ScanRows::kRetainedVersions, .predicate = Predicate({in_schemas}), .limit = 1}));
  return found.valid();
}

}  // namespace

std::shared_ptr<const ProtectedRows::Holders> ProtectedRows::FindHolders() const {
  const std::lock_guard<std::mutex> lock(holders_mutex_);
  const CatalogState& base = *rows_.base().state();
  if (holders_ == nullptr || holders_->base != base.csn) {
    const absl::Time now = absl::Now();
    holders_ = std::make_shared<const Holders>(
        Holders{.base = base.csn, .now = now, .files = varve::FindHolders(catalog_, base, now)});
  }
  return holders_;
}

absl::StatusOr<FileOwnership> ProtectedRows::FindOwnership() const {
  const std::lock_guard<std::mutex> lock(holders_mutex_);
  if (ownership_.has_value() && ownership_->holder.has_value()) return *ownership_;
  VARVE_ASSIGN_OR_RETURN(FileOwnership now, uses_storage_
                                                ? ReadOwnership(catalog_, rows_.base())
                                                : ReadOwnershipIfSeen(catalog_, rows_.base()));
  if (ownership_.has_value() &&
      (now.holder.has_value() || now.hides_orphans() != ownership_->hides_orphans())) {
    return absl::FailedPreconditionError(
        StrCat("this transaction may no longer delete files, because ",
               now.hides_orphans() ? now.Explanation() : "the owner record has changed"));
  }
  ownership_ = now;
  return now;
}

std::vector<FileHolder> ProtectedRows::AllHolders(const FileOwnership& ownership) const {
  std::vector<FileHolder> holders = FindHolders()->files;
  if (ownership.holder.has_value()) holders.push_back(*ownership.holder);
  return holders;
}

absl::StatusOr<FileOwnership> ProtectedRows::AdmitOrphanSearch() const {
  if (const absl::Status status = catalog_.commit_log().Confirm(rows_.base().state()->store.get());
      !status.ok()) {
    return absl::FailedPreconditionError(
        StrCat("only the writer can tell which files are orphans: ", MessageOf(status)));
  }
  VARVE_RETURN_IF_ERROR(CheckKnowsDataPath());
  VARVE_ASSIGN_OR_RETURN(FileOwnership ownership, FindOwnership());
  if (ownership.hides_orphans()) return ownership;
  VARVE_RETURN_IF_ERROR(CheckIsAloneInDataPath(catalog_, rows_.base()));
  if (check_neighbors_) VARVE_RETURN_IF_ERROR(check_neighbors_());
  return ownership;
}

absl::Status ProtectedRows::CheckKnowsDataPath() const {
  if (knowledge_ == nullptr ||
      !catalog_.listener<Relocations>().HasMovedSince(knowledge_->read_at)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      "the lake was relocated after this connection began to use it; attach it again");
}

absl::StatusOr<std::vector<std::string>> ProtectedRows::FormerDataPaths() const {
  if (catalog_.main() != nullptr) return std::vector<std::string>();
  return ReadFormerDataPaths(*rows_.base().state());
}

absl::Status ProtectedRows::CheckNewFiles(bool follows_dropped_lake) {
  const CommitView commit(&rows_);
  if (!is_duckdb_ && commit.adds_one_snapshot()) {
    VARVE_RETURN_IF_ERROR(CheckNewFilesAreNotAboveDataPath(rows_));
    VARVE_RETURN_IF_ERROR(CheckFilesOfNewTables(rows_));
  }
  if (check_neighbors_)
    VARVE_RETURN_IF_ERROR(CheckBorrowsNothingOfNeighbors(rows_, check_neighbors_));
  if (!commit.Changes(kDataFile) && !commit.Changes(kDeleteFile)) return absl::OkStatus();
  // A client that retries has written its files before this transaction began.
  constexpr absl::Duration kLongestRetries = absl::Hours(1);
  if (uses_storage_ && commit.adds_one_snapshot() &&
      (follows_dropped_lake ||
       MainOf(catalog_).listener<OrphanSearches>().WasActiveSince(begun_ - kLongestRetries))) {
    VARVE_RETURN_IF_ERROR(CheckNewFilesExist(rows_));
  }
  if (knowledge_ == nullptr || knowledge_->has_written_there) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> former, FormerDataPaths());
  VARVE_ASSIGN_OR_RETURN(knowledge_->has_written_there, CheckNewFilesAreInDataPath(rows_, former));
  return absl::OkStatus();
}

absl::Status ProtectedRows::NoteScan(const RelationSchema& relation,
                                     const ScanOptions& options) const {
  if (knowledge_ != nullptr && MayReadDataPath(relation, options) && !options.with_handles) {
    knowledge_->read_at = rows_.base().csn();
    knowledge_->has_written_there = false;  // it may have read the settings for another reason
  }
  if (!is_duckdb_ && relation.id == kDataFile) {
    const bool lists =
        ReadsOnlyFiles(relation, options) && ReadsColumn(relation, options, "path_is_relative");
    has_listed_data_files_ = lists && options.predicate.terms().empty();
    // So ducklakepy makes sure that no row names the file which this transaction is to delete.
    if (lists && catalog_.main() == nullptr && !BeginCleanUp()) {
      return absl::AbortedError("transaction conflict: scheduled files have returned to the lake");
    }
  }
  return expiry_.NoteScan(relation, options);
}

absl::StatusOr<std::vector<ScheduledPath>> ProtectedRows::FindPathsToKeep(
    RelationId relation) const {
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, FindOwnership());
  VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> former, FormerDataPaths());
  const Catalog* const main = catalog_.main();
  const std::shared_ptr<const CatalogState> of_main =
      main == nullptr ? rows_.base().state() : main->LatestState();
  const std::vector<FileHolder> holders_of_main =
      main == nullptr ? FindHolders()->files : varve::FindHolders(*main, *of_main, absl::Now());
  VARVE_ASSIGN_OR_RETURN(const FileHolder* const of_forgotten,
                         HolderOfForgottenFiles(*of_main, holders_of_main));
  const bool keeps_all = of_forgotten != nullptr || ownership.hides_orphans();
  const std::vector<ScheduledPath> of_folder = {{.is_relative = true}};
  if ((keeps_all || !former.empty()) && relation != kDeleteFile) return of_folder;
  VARVE_ASSIGN_OR_RETURN(std::vector<ScheduledPath> paths,
                         main == nullptr
                             ? PathsToKeep(rows_, catalog_.Current(), AllHolders(ownership))
                             : PathsToKeepOnRef(rows_, main->Current()));
  if (relation != kDeleteFile && !paths.empty()) return of_folder;
  if (keeps_all) {
    const std::string reason =
        ownership.hides_orphans()
            ? StrCat(ownership.Explanation(), " (", ownership.Remedy(), ")")
            : StrCat(of_forgotten->description, " needs files that the lake has forgotten");
    VARVE_ASSIGN_OR_RETURN(const auto stored, AllStoredPaths(rows_.base(), reason));
    paths.insert(paths.end(), stored.begin(), stored.end());
  }
  VARVE_RETURN_IF_ERROR(KeepFilesOfFormerPaths(rows_.base(), former, &paths));
  return paths;
}

bool ProtectedRows::BeginCleanUp() const {
  const std::lock_guard<std::mutex> lock(holders_mutex_);
  if (clean_up_ == nullptr) clean_up_ = catalog_.listener<CleanUps>().Begin(rows_.base().csn());
  return clean_up_ != nullptr;
}

std::vector<std::string> ProtectedRows::BeginOrphanSearch() const {
  const Catalog& main = MainOf(catalog_);
  auto& searches = main.listener<OrphanSearches>();
  const std::lock_guard<std::mutex> lock(holders_mutex_);
  if (orphan_search_ == nullptr) orphan_search_ = searches.Begin();
  return searches.AnnouncedPaths();
}

bool ProtectedRows::Alters(const RelationSchema& relation, const ScanOptions& options) const {
  const CatalogState& base = *rows_.base().state();
  switch (relation.id) {
    case kFilesScheduledForDeletion: return IsEnabled(FileRule::kHide);
    case kSnapshot: return base.retain_from > 0 || HeadSnapshotOf(base) != base.last_snapshot;
    case kFilePartitionValue:
      return LooksUpPartition(relation, options) && IsEnabled(FileRule::kBucket);
    default:
      if (!ShowsKeeperRows(relation, options))
        return relation.id == kTable && leaves_expired_rows();
      return IsEnabled(FileRule::kKeeper);
  }
}

absl::StatusOr<std::unique_ptr<ScanOverlay>> ProtectedRows::OverlayOfQueue(
    const RelationSchema& queue, const ScanOptions& options) const {
  const QueueReader reader = ReaderOfQueue(queue, options);
  const auto confirm = [&] {
    return catalog_.commit_log().Confirm(rows_.base().state()->store.get());
  };
  if (reader == QueueReader::kOrphanSearch) {
    VARVE_RETURN_IF_ERROR(CheckDataPathIsListedAsSpelt(rows_.base()));
    VARVE_RETURN_IF_ERROR(AdmitOrphanSearch().status());
  }
  if (catalog_.main() != nullptr ||
      (reader == QueueReader::kCleanUp &&
       !(CheckKnowsDataPath().ok() && BeginCleanUp() && confirm().ok() &&
         !catalog_.listener<CleanUps>().ExcludesClients()))) {
    return std::make_unique<HidingOverlay>([](const RowVersion& /*row*/) { return true; });
  }
  VARVE_ASSIGN_OR_RETURN(const FileOwnership ownership, FindOwnership());
  std::vector<FileHolder> holders = AllHolders(ownership);
  if (reader == QueueReader::kCleanUp) {
    VARVE_ASSIGN_OR_RETURN(holders.emplace_back(), HolderOfOtherLakes(catalog_, rows_.base()));
  }
  VARVE_ASSIGN_OR_RETURN(auto held, HeldQueueRows(rows_, holders));
  if (reader == QueueReader::kCleanUp) {
    VARVE_RETURN_IF_ERROR(AddDeletedQueueRows(rows_.base(), catalog_.Current(), &held));
  }
  if (reader == QueueReader::kCleanUp && !options.with_handles &&
      ReadsColumn(queue, options, "path_is_relative")) {
    if (!is_duckdb_ && !ReadsColumn(queue, options, "schedule_start")) {
      VARVE_ASSIGN_OR_RETURN(const auto listed, ListedPaths(rows_, options.predicate, held));
      catalog_.listener<CleanUps>().NoteListed(listed);
    }
    VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> former, FormerDataPaths());
    if (!former.empty()) return QueueWithFullPaths(rows_, held);
  }
  return std::make_unique<HidingOverlay>([held = std::move(held)](const RowVersion& row) {
    return held.contains(ToAbsl(row.handle));
  });
}

absl::StatusOr<std::unique_ptr<ScanOverlay>> ProtectedRows::OverlayOf(
    const RelationRef& relation, const ScanOptions& options) const {
  switch (relation->id) {
    case kFilesScheduledForDeletion: return OverlayOfQueue(*relation, options);
    case kSnapshot:
      return std::make_unique<HidingOverlay>([relation, state = rows_.base().state(),
                                              now = FindHolders()->now](const RowVersion& row) {
        return IsUnretained(*state, *relation, row, now);
      });
    case kTable: {
      if (ShowsKeeperRows(*relation, options)) break;
      VARVE_ASSIGN_OR_RETURN(auto expired, expiry_.FindExpiredTables());
      return std::make_unique<HidingOverlay>([expired = std::move(expired)](const RowVersion& row) {
        return expired.contains(row.handle);
      });
    }
    case kFilePartitionValue: return BucketRows(rows_, relation, options);
    default: break;
  }
  return OverlayOfKeepers(relation, options);
}

absl::StatusOr<std::unique_ptr<ScanOverlay>> ProtectedRows::OverlayOfKeepers(
    const RelationRef& relation, const ScanOptions& options) const {
  // A reader that takes every path for relative needs the computed table.
  const bool resolves_paths = !is_duckdb_ && ReadsColumn(*relation, options, "path_is_relative");
  std::set<int64_t> tables;
  if (resolves_paths) {
    VARVE_RETURN_IF_ERROR(ForEachRow(rows_.base(), kTable, {"table_id"}, {},
                                     [&](const RowReader& row) { tables.insert(row.Int(0)); }));
    if (!tables.empty() && relation->id != kDeleteFile) return nullptr;
  } else if (ReadsOnlyFolders(*relation, options)) {
    // A folder without files does no harm, while finding out whether any is held reads them all.
    return KeeperRows(relation, {{.is_relative = true}});
  }
  const bool is_search =
      relation->id == kDeleteFile && ReadsColumn(*relation, options, "path_is_relative");
  const auto announced = is_search ? BeginOrphanSearch() : std::vector<std::string>();
  VARVE_ASSIGN_OR_RETURN(std::vector<ScheduledPath> paths, FindPathsToKeep(relation->id));
  VARVE_ASSIGN_OR_RETURN(const auto directories, TableDirectories::Load(rows_.base().state()));
  for (const std::string& path : announced) paths.push_back(directories.ToScheduled(path));
  if (resolves_paths && relation->id == kDeleteFile && ReadsOnlyFiles(*relation, options)) {
    VARVE_RETURN_IF_ERROR(AddFilesOfServer(rows_.base(), &paths));
    if (has_listed_data_files_)
      VARVE_RETURN_IF_ERROR(AddPathsThatUrlsChange(rows_.base(), directories, &paths));
  }
  if (is_duckdb_ && WithoutFileScheme(directories.data_path()) != directories.data_path()) {
    if (relation->id != kDeleteFile) return KeeperRows(relation, {{.is_relative = true}});
    VARVE_RETURN_IF_ERROR(AddPathsWithoutScheme(rows_.base(), directories, &paths));
  }
  if (paths.empty()) return nullptr;
  if (tables.empty()) return KeeperRows(relation, std::move(paths));
  return KeeperRowsIn(tables, directories, relation, paths);
}

// An expiry deletes the tables that no snapshot shows. It has to find their files too, or those
// rows would stay behind without a table.
ScanOptions ProtectedRows::WithUnretainedRows(ScanOptions options) const {
  if (expiring_.contains(kSnapshot) && expiring_.at(kSnapshot) && !leaves_expired_rows() &&
      options.rows == ScanRows::kRetainedVersions) {
    options.rows = ScanRows::kAllVersions;
  }
  return options;
}

absl::StatusOr<std::unique_ptr<RowScan>> ProtectedRows::Scan(const RelationRef& relation,
                                                             ScanOptions options,
                                                             std::optional<SnapshotId> at) const {
  VARVE_RETURN_IF_ERROR(NoteScan(*relation, options));
  options = WithUnretainedRows(std::move(options));
  std::unique_ptr<ScanOverlay> overlay;
  if (Alters(*relation, options)) {
    VARVE_ASSIGN_OR_RETURN(overlay, OverlayOf(relation, options));
  }
  if (overlay == nullptr) return rows_.Scan(relation, std::move(options), at);
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<RowScan> stored,
                         rows_.Scan(relation, OverlayScan::BaseOptions(options, *overlay), at));
  VARVE_ASSIGN_OR_RETURN(ScanRequest request,
                         ResolveScan(relation, std::move(options), at.value_or(0)));
  return OverlayScan::Open(std::move(request), std::move(stored), std::move(overlay));
}

absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> ProtectedRows::ScanInParts(
    const RelationRef& relation, ScanOptions options, std::optional<SnapshotId> at,
    size_t most) const {
  VARVE_RETURN_IF_ERROR(NoteScan(*relation, options));
  if (!Alters(*relation, options)) {
    return rows_.ScanInParts(relation, WithUnretainedRows(std::move(options)), at, most);
  }
  std::vector<std::unique_ptr<RowScan>> parts(1);
  VARVE_ASSIGN_OR_RETURN(parts.front(), Scan(relation, std::move(options), at));
  return parts;
}

absl::Status ProtectedRows::Insert(const RelationRef& relation, std::span<const Datum> row) {
  if (relation->id == kDataFile || relation->id == kDeleteFile) {
    VARVE_RETURN_IF_ERROR(CheckKnowsDataPath());
  }
  VARVE_RETURN_IF_ERROR(rows_.Insert(relation, row));
  released_.NoteInsert(*relation, row);
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::string>> ProtectedRows::ReasonToSkip(
    const RelationRef& relation, const RowVersion& version) const {
  if (!IsEnabled(FileRule::kSkip)) return std::nullopt;
  if (HasRowPerSnapshot(*relation)) {
    if (catalog_.main() != nullptr) return "snapshots do not expire on a branch";
    const std::string_view pin = HolderOf(*rows_.base().state(), version.begin, FindHolders()->now);
    if (pin.empty()) return std::nullopt;
    return StrCat("snapshot ", version.begin, " is held by pin '", pin, "'");
  }
  if (relation->id != kSchema) return std::nullopt;
  // Clients read inlined rows with the catalog as it was when their table was last altered. After
  // an undrop, that catalog has the table in a schema that no snapshot may show any more.
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> schema, rows_.Read(relation, version));
  if (!schema.has_value() || (*schema)[*relation->end_column].is_null()) return std::nullopt;
  const int64_t id = *IdOf(*relation, *schema, "schema_id");
  VARVE_ASSIGN_OR_RETURN(const bool is_needed, ContainsTableRow(rows_, id));
  if (!is_needed) return std::nullopt;
  return StrCat("a row of ducklake_table still needs schema ", id);
}

absl::StatusOr<std::optional<std::string>> ProtectedRows::Delete(const RelationRef& relation,
                                                                 const RowVersion& version) {
  if (HasRowPerSnapshot(*relation) && catalog_.main() == nullptr &&
      !expiring_.contains(relation->id)) {
    VARVE_ASSIGN_OR_RETURN(const bool has_expired,
                           IsPending(DeferredWork::kExpiry, *rows_.base().state()));
    expiring_[relation->id] = has_expired || rows_.base().state()->retain_from > 0;
  }
  VARVE_ASSIGN_OR_RETURN(std::optional<std::string> reason, ReasonToSkip(relation, version));
  if (!reason.has_value()) {
    VARVE_RETURN_IF_ERROR(rows_.Delete(relation, version));
    VARVE_RETURN_IF_ERROR(released_.NoteDelete(*relation, version));
  }
  return reason;
}

absl::Status ProtectedRows::Truncate(const RelationRef& relation) {
  if (relation->id != kFilesScheduledForDeletion) return rows_.Truncate(relation);
  return ForEachRow(*this, relation, {}, {.with_handles = true}, [&](const RowReader& row) {
    return rows_.Delete(relation, {.handle = row.handle()});
  });
}

// The client has removed what only these showed, so an export must not bring them back.
absl::Status ProtectedRows::DeleteUnretainedSnapshots(const RelationRef& relation) {
  const CatalogState& base = *rows_.base().state();
  const absl::Time now = FindHolders()->now;
  return ForEachRow(rows_, relation, {}, {.rows = ScanRows::kAllVersions, .with_handles = true},
                    [&](const RowReader& row) {
                      const RowVersion version = {.handle = row.handle(), .begin = row.begin()};
                      return IsUnretained(base, *relation, version, now)
                                 ? rows_.Delete(relation, version)
                                 : absl::OkStatus();
                    });
}

absl::Status ProtectedRows::CompleteExpiry() {
  if (leaves_expired_rows()) {
    rows_.AddCommitStep([](Commit& commit) {
      NoteExpiredRows(&commit);
      return absl::OkStatus();
    });
    return absl::OkStatus();
  }
  for (const auto& [id, has_expired] : expiring_) {
    const RelationRef relation = rows_.directory()->FindById(id);
    if (!has_expired || relation->absent) continue;
    VARVE_RETURN_IF_ERROR(DeleteUnretainedSnapshots(relation));
  }
  return absl::OkStatus();
}

absl::Status ProtectedRows::UnscheduleNeededFiles() {
  return IsEnabled(FileRule::kHide) ? released_.UnscheduleNeeded(&rows_) : absl::OkStatus();
}

}  // namespace varve
