#include "sql/transaction/dump_session.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/change_feed.h"
#include "catalog/lake_version.h"
#include "catalog/ref_state.h"
#include "catalog/relation_edits.h"
#include "catalog/row_changes.h"
#include "catalog/upkeep/excise.h"
#include "lake/protect/bucket_rows.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

absl::StatusOr<RowReader> FirstVersionOf(const ReadView& view, const RelationRef& relation) {
  return RowReader::Open(view, relation, {.rows = ScanRows::kAllVersions, .limit = 1});
}

// Whether it has no snapshot yet, or all of them came with the commit that made it a lake.
absl::StatusOr<bool> HasOnlyLoadedSnapshots(const ReadView& view) {
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  if (snapshots->absent) return false;
  VARVE_ASSIGN_OR_RETURN(const RowReader first, FirstVersionOf(view, snapshots));
  if (!first.valid()) return true;
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> whole_since,
                         view.state()->GetDefault(kWholeSinceKey));
  for (const SnapshotId snapshot : {first.begin(), view.last_snapshot()}) {
    const Datum key = Datum::Int64(static_cast<int64_t>(snapshot));
    VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, view.Get(*snapshots, {&key, 1}));
    if (!row.has_value() || whole_since != StrCat(row->csn)) return false;
  }
  return true;
}

}  // namespace

bool IsDumpSession(const Settings& settings) {
  return settings.Get("search_path") == "" &&
         (settings.Get("row_security") == "off" || settings.Get("application_name") == "pg_dump");
}

absl::Status CheckMayDumpLake(const LakeTransaction& lake) {
  if (!lake.permitted.rights().reads_all()) {
    return MakeError(sqlstate::kInsufficientPrivilege,
                     StrCat("permission denied: the dump would lack all or part of schema \"",
                            lake.lake->schema, "\""),
                     "Dump as a reader of the whole lake, or choose other schemas with --schema.");
  }
  return absl::OkStatus();
}

absl::Status CheckMayDumpRows(const LakeTransaction& lake) {
  const ReadView& view = lake.rows.base();
  if (!CheckHasLake(*view.state()).ok()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(view));
  if (!IsOpenToDuckDb15(version)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                         RetainedOf(*lake.lake->catalog, *view.state(), absl::Now()));
  for (const SnapshotInterval snapshots : retained.runs()) {
    VARVE_ASSIGN_OR_RETURN(const auto buckets, FindBucketsOverRows(view, snapshots));
    if (buckets.empty()) continue;
    return MakeError(
        sqlstate::kObjectNotInPrerequisiteState,
        StrCat("in some snapshots, table ", buckets.begin()->second,
               " has rows outside its bucket partitioning, which DuckDB 1.5 would miss in a "
               "restored dump (bucket-over-rows)"),
        "Move to PostgreSQL with 'varve export', and back up with 'varve checkpoint create'.");
  }
  return absl::OkStatus();
}

absl::Status CheckMayReplaceLake(const LakeTransaction& lake) {
  if (!lake.rows.last_snapshot().has_value()) return absl::OkStatus();
  if (!lake.permitted.rights().may_drop_lake) {
    return MakeError(sqlstate::kInsufficientPrivilege,
                     "permission denied: replacing a lake needs the role admin");
  }
  const std::shared_ptr<const CatalogState> latest = lake.lake->catalog->LatestState();
  VARVE_RETURN_IF_ERROR(WithSqlWords(CheckHasNoRefs(*latest, "replace the lake"), *lake.lake));
  for (const auto& [name, pin] : *latest->pins) {
    if (IsExpired(pin, absl::Now())) continue;
    return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                     StrCat("cannot replace a lake that is held by pin '", name, "'"),
                     "Remove the pin, or restore into another database.");
  }
  return absl::OkStatus();
}

absl::Status DropInlinedTablesOfOldLake(LakeTransaction* lake, std::string_view table) {
  const std::shared_ptr<const RelationDirectory> relations = lake->rows.directory();
  // A dump creates its tables by name, and this one sorts first.
  if (table != BuiltinRelationById(kColumn)->name || !relations->FindById(kSnapshot)->absent ||
      !relations->FindById(kInlinedDataTables)->absent) {
    return absl::OkStatus();
  }
  std::vector<std::string> dropped;
  for (const RelationRef& relation : relations->relations()) {
    if (!ParseInlinedName(relation->name).has_value()) continue;
    VARVE_RETURN_IF_ERROR(lake->rows.DropRelation(relation));
    dropped.push_back(relation->name);
  }
  if (!dropped.empty() && lake->warn) {
    lake->warn(StrCat("dropping what is left of the earlier lake: ", StrJoin(dropped, ", ")));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> FillsRestoredLake(const LakeTransaction& lake) {
  const ReadView& base = lake.rows.base();
  if (!lake.permitted.rights().writes_all() || !lake.rows.relation_edits().empty() ||
      !base.state()->pins->empty()) {
    return false;
  }
  for (const auto& entry : lake.rows.row_changes().relations()) {
    const RelationRef relation = base.relations().FindById(entry.first);
    if (relation == nullptr || entry.second.empty()) continue;
    VARVE_ASSIGN_OR_RETURN(const RowReader first, FirstVersionOf(base, relation));
    if (first.valid()) return false;
  }
  return HasOnlyLoadedSnapshots(base);
}

}  // namespace varve::sql
