#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/inlined_columns.h"
#include "lake/verify/checks.h"
#include "lake/verify/object_lifetimes.h"
#include "lake/verify/predicates.h"

namespace varve {
namespace {

// A ref whose name was used before starts above its predecessor's counters (refs/ref_start.h).
bool MayHaveRaisedCounters(const VerifyRun& run, SnapshotId snapshot) {
  const std::shared_ptr<const Ref>& ref = run.view().state()->ref;
  return ref != nullptr && ref->snapshot == snapshot;
}

// -1 if the snapshot has expired, or has none.
absl::StatusOr<int64_t> SchemaVersionAt(const VerifyRun& run, SnapshotId snapshot) {
  const RelationRef snapshots = run.view().relations().FindById(kSnapshot);
  const Datum key[] = {Datum::Int64(static_cast<int64_t>(snapshot))};
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, run.view().Get(*snapshots, key));
  if (!row.has_value()) return -1;
  const Datum& version = row->values[*snapshots->columns.Find("schema_version")];
  return version.is_null() ? -1 : version.int64_value();
}

struct SnapshotRow {
  SnapshotId id = 0;
  std::optional<int64_t> time;
  std::optional<int64_t> schema_version;
  std::optional<int64_t> next_catalog_id;
  std::optional<int64_t> next_file_id;
};

void CheckNextId(VerifyRun* run, std::string_view column, const std::string& relation,
                 const std::string& key, std::optional<int64_t> before,
                 std::optional<int64_t> after) {
  if (before.has_value() && after.has_value() && *after < *before) {
    run->Report(Rule::kNextIdOrder, relation, key,
                StrCat(column, " is ", *after, ", the previous snapshot has ", *before,
                       "; it must not decrease"));
  }
}

// The schema version moves by one with a snapshot that changes schemas, tables, views or macros,
// and stays with any other. Where snapshots between the two have expired, it may have moved once
// for each of them. Whether macros count has differed between versions of the client: either is
// taken. The first inlined rows of a table may raise it, too: they make a table of their own.
//
// Clients cache definitions by this number. One that falls, or stays despite a change, makes them
// use the wrong ones. One that rises without need only makes them load the definitions again.
void CheckSchemaVersionStep(VerifyRun* run, const std::string& relation, const std::string& key,
                            const SnapshotRow& before, const SnapshotRow& after,
                            const std::optional<ChangesMade>& changes) {
  if (!before.schema_version.has_value() || !after.schema_version.has_value()) {
    return;
  }
  const int64_t rise = *after.schema_version - *before.schema_version;
  if (rise >= 0 && MayHaveRaisedCounters(*run, after.id)) {
    return;
  }
  const auto snapshots = static_cast<int64_t>(after.id - before.id);
  if (rise > 0 && changes.has_value() && changes->inlined_rows) {
    return;
  }
  const Severity severity = rise > 0 ? Severity::kNote : Severity::kError;
  if (rise < 0 || rise > snapshots) {
    run->ReportAs(severity, Rule::kSchemaVersionOrder, relation, key,
                  StrCat("schema_version is ", *after.schema_version, ", snapshot ", before.id,
                         " has ", *before.schema_version, "; it rises by at most one a snapshot"));
    return;
  }
  if (snapshots != 1 || !changes.has_value() || (changes->macros && !changes->schema)) {
    return;
  }
  if ((rise == 1) != changes->schema) {
    run->ReportAs(severity, Rule::kSchemaVersionCause, relation, key,
                  changes->schema
                      ? "the snapshot changed the schema, but schema_version did not rise"
                      : "schema_version rose, but changes_made has no change of the schema");
  }
}

void CheckStep(VerifyRun* run, const std::string& relation, const std::string& key,
               const SnapshotRow& before, const SnapshotRow& after,
               const std::optional<ChangesMade>& changes) {
  // A note: clients do not keep times apart, and look-ups by time have no tie-break.
  if (before.time.has_value() && after.time.has_value() && *after.time <= *before.time) {
    run->Report(Rule::kSnapshotTimeOrder, relation, key,
                StrCat("snapshot_time is not after that of snapshot ", before.id,
                       "; a look-up by time may find either"));
  }
  CheckNextId(run, "next_catalog_id", relation, key, before.next_catalog_id, after.next_catalog_id);
  CheckNextId(run, "next_file_id", relation, key, before.next_file_id, after.next_file_id);
  CheckSchemaVersionStep(run, relation, key, before, after, changes);
}

// Moves `changes` to the row of the snapshot, past those of snapshots that have expired: clients
// keep them for transactions that are open. Returns what the row says, nullopt when there is none
// or it cannot be read.
absl::StatusOr<std::optional<ChangesMade>> TakeChanges(VerifyRun* run, const SnapshotRow& snapshot,
                                                       const RowReader& snapshots,
                                                       RowReader* changes) {
  while (changes->valid() && changes->begin() < snapshot.id) {
    VARVE_RETURN_IF_ERROR(changes->Next());
  }
  if (!changes->valid() || changes->begin() != snapshot.id) {
    run->Report(Rule::kSnapshotWithoutChanges, snapshots.relation().name, snapshots.Key(),
                "ducklake_snapshot_changes has no row for the snapshot");
    return std::nullopt;
  }
  std::optional<ChangesMade> made;
  if (const std::optional<std::string_view> text = changes->TextOrNull(1); text.has_value()) {
    made.emplace();
    if (std::string problem = SummarizeChanges(*text, &*made); !problem.empty()) {
      run->Report(Rule::kChangesMalformed, changes->relation().name, changes->Key(),
                  StrCat("changes_made: ", problem));
      made.reset();
    }
  }
  VARVE_RETURN_IF_ERROR(changes->Next());
  return made;
}

// The snapshots in which a schema, table, view or column begins or ends. They stand in where
// changes_made is missing or has another writer's words.
absl::StatusOr<std::set<SnapshotId>> ListDefiningSnapshots(const VerifyRun& run) {
  std::set<SnapshotId> snapshots;
  for (const RelationId relation : {kSchema, kTable, kView, kColumn}) {
    if (run.IsDamaged(relation)) continue;
    VARVE_RETURN_IF_ERROR(ForEachRow(run.view(), relation, {}, {.rows = ScanRows::kAllVersions},
                                     [&](const RowReader& row) {
                                       if (row.begin() >= row.end()) return;
                                       snapshots.insert({row.begin(), row.end()});
                                     }));
  }
  return snapshots;
}

}  // namespace

absl::Status CheckSnapshots(VerifyRun* run) {
  VARVE_ASSIGN_OR_RETURN(const std::set<SnapshotId> defining, ListDefiningSnapshots(*run));
  VARVE_ASSIGN_OR_RETURN(RowReader snapshots,
                         OpenBuiltin(*run, kSnapshot,
                                     {"snapshot_id", "snapshot_time", "schema_version",
                                      "next_catalog_id", "next_file_id"}));
  VARVE_ASSIGN_OR_RETURN(RowReader changes,
                         OpenBuiltin(*run, kSnapshotChanges, {"snapshot_id", "changes_made"}));
  std::optional<SnapshotRow> before;
  while (snapshots.valid()) {
    const SnapshotRow row{.id = snapshots.begin(),
                          .time = snapshots.IntOrNull(1),
                          .schema_version = snapshots.IntOrNull(2),
                          .next_catalog_id = snapshots.IntOrNull(3),
                          .next_file_id = snapshots.IntOrNull(4)};
    VARVE_ASSIGN_OR_RETURN(std::optional<ChangesMade> made,
                           TakeChanges(run, row, snapshots, &changes));
    if (!made.has_value() && defining.contains(row.id)) made.emplace().schema = true;
    if (before.has_value()) {
      CheckStep(run, snapshots.relation().name, snapshots.Key(), *before, row, made);
    }
    before = row;
    VARVE_RETURN_IF_ERROR(snapshots.Next());
  }
  return absl::OkStatus();
}

absl::Status CheckSchemaVersions(VerifyRun* run) {
  std::set<int64_t> in_use;
  VARVE_RETURN_IF_ERROR(ForEachRow(run->view(), kSnapshot, {"schema_version"},
                                   {.rows = ScanRows::kAllVersions},
                                   [&](const RowReader& row) { in_use.insert(row.Int(0, -1)); }));
  VARVE_ASSIGN_OR_RETURN(
      RowReader rows,
      OpenBuiltin(*run, kSchemaVersions, {"table_id", "schema_version", "begin_snapshot"}));
  // Rows of a snapshot that has expired cannot be checked. That every row names a table that exists
  // is not asked: older clients kept the rows of tables that had expired.
  while (rows.valid()) {
    VARVE_ASSIGN_OR_RETURN(const int64_t expected, SchemaVersionAt(*run, rows.begin()));
    const std::optional<int64_t> version = rows.IntOrNull(1);
    const auto is_in_use = [&](int64_t lower) {
      return in_use.contains(lower) && !MayHaveRaisedCounters(*run, rows.begin());
    };
    if (expected >= 0 && !MayBeginAt(version.value_or(expected), expected, is_in_use)) {
      run->Report(Rule::kSchemaVersionsMismatch, rows.relation().name, rows.Key(),
                  StrCat("schema_version ", *version, " is recorded as beginning at snapshot ",
                         rows.begin(), ", which has schema_version ", expected));
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

// Live tables have a row from their last change of columns on. Catalogs from before 1.0 do not say
// whose a row is.
absl::Status CheckSchemaVersionOfTables(VerifyRun* run) {
  std::map<std::optional<int64_t>, SnapshotId> last_rows;
  VARVE_RETURN_IF_ERROR(ForEachRow(run->view(), kSchemaVersions, {"table_id"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     SnapshotId& last = last_rows[row.IntOrNull(0)];
                                     last = std::max(last, row.begin());
                                   }));
  VARVE_ASSIGN_OR_RETURN(const auto changes, LastColumnChanges(run->view()));
  VARVE_ASSIGN_OR_RETURN(RowReader tables, OpenBuiltin(*run, kTable, {"table_id"}));
  for (; tables.valid();) {
    const int64_t table = tables.Int(0, -1);
    const auto changed = changes.find(table);
    const SnapshotId last = std::max(last_rows[table], last_rows[std::nullopt]);
    if (IsCurrent(tables.end()) && changed != changes.end() && last < changed->second) {
      run->Report(Rule::kSchemaVersionMissing, tables.relation().name, tables.Key(),
                  StrCat("its columns changed at snapshot ", changed->second,
                         ", and ducklake_schema_versions has no row for it since then"));
    }
    VARVE_RETURN_IF_ERROR(tables.Next());
  }
  return absl::OkStatus();
}

absl::Status CheckMetadata(VerifyRun* run) {
  VARVE_ASSIGN_OR_RETURN(RowReader rows,
                         OpenBuiltin(*run, kMetadata, {"key", "value", "scope", "scope_id"}));
  const std::string relation = rows.relation().name;
  ObjectLifetimes tables;
  ObjectLifetimes schemas;
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kTable, "table_id", &tables));
  VARVE_RETURN_IF_ERROR(ReadLifetimes(*run, kSchema, "schema_id", &schemas));
  bool has_version = false;
  bool has_data_path = false;
  while (rows.valid()) {
    const std::string_view key = rows.TextOrNull(0).value_or("");
    const std::optional<std::string_view> scope = rows.TextOrNull(2);
    has_version = has_version || (key == "version" && !scope.has_value());
    if (key == "data_path" && !scope.has_value()) {
      has_data_path = true;
      if (!IsDirectoryPath(rows.TextOrNull(1).value_or(""))) {
        run->Report(
            Rule::kPathNotADirectory, relation, rows.Key(),
            StrCat("data_path '", rows.TextOrNull(1).value_or(""), "' does not end in '/'"));
      }
    }
    if (scope.has_value() && !IsSettingScope(*scope)) {
      run->Report(Rule::kMetadataScope, relation, rows.Key(),
                  StrCat("scope '", *scope, "' is neither NULL, 'schema' nor 'table'"));
    } else if (scope.has_value() != rows.IntOrNull(3).has_value()) {
      run->Report(
          Rule::kMetadataScope, relation, rows.Key(),
          scope.has_value() ? "scope is set, scope_id is NULL" : "scope is NULL, scope_id is set");
    } else if (scope.has_value() && run->view().relations().has_ducklake_1_1() &&
               !(*scope == "table" ? tables : schemas).Contains(*rows.IntOrNull(3))) {
      // Older clients kept them when they expired the object.
      run->Report(Rule::kOrphan, relation, rows.Key(),
                  StrCat(*scope, " ", *rows.IntOrNull(3), " does not exist"));
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  for (const auto& [present, key] :
       {std::pair(has_version, "version"), std::pair(has_data_path, "data_path")}) {
    if (!present) {
      run->Report(Rule::kMetadataMissing, relation, StrCat("key=", key),
                  StrCat("the setting '", key, "' is missing; a client cannot attach"));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
