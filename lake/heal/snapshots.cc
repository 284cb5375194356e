// The time axis, what hangs on it, and settings.
#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/heal/healing.h"
#include "lake/inlined_columns.h"

namespace varve {
namespace {

constexpr Rule kSnapshotRules[] = {Rule::kSnapshotWithoutChanges, Rule::kNextIdOrder,
                                   Rule::kMissingValue, Rule::kNegativeCount};

// Ids only grow from snapshot to snapshot, and what a snapshot does not say it has from the one
// before.
absl::Status CompleteSnapshotRows(Healing* healing, const RelationRef& relation) {
  std::optional<int64_t> time;
  int64_t schema_version = 0;
  int64_t next_catalog_id = 0;
  int64_t next_file_id = 0;
  return healing->ForEach(
      relation, {"snapshot_time", "schema_version", "next_catalog_id", "next_file_id"},
      [&](const RowReader& row) -> absl::Status {
        std::vector<NewValue> values;
        if (row.IsNull(0) && time.has_value()) {
          values.push_back({"snapshot_time", Datum::Int64(*time)});
        }
        if (row.Int(1, -1) < 0) {
          values.push_back({"schema_version", Datum::Int64(schema_version)});
        }
        if (row.Int(2, -1) < next_catalog_id) {
          values.push_back({"next_catalog_id", Datum::Int64(next_catalog_id)});
        }
        if (row.Int(3, -1) < next_file_id) {
          values.push_back({"next_file_id", Datum::Int64(next_file_id)});
        }
        time = row.IsNull(0) ? time : row.Int(0);
        schema_version = std::max<int64_t>(schema_version, row.Int(1));
        next_catalog_id = std::max(next_catalog_id, row.Int(2));
        next_file_id = std::max(next_file_id, row.Int(3));
        return values.empty()
                   ? absl::OkStatus()
                   : healing->Change(
                         Rule::kNextIdOrder, FaultyRow::Of(relation, row), values,
                         "the previous snapshot has this value, and it must not decrease");
      });
}

absl::Status CompleteChanges(Healing* healing, const RelationRef& snapshots,
                             const RelationRef& changes) {
  if (healing->faults().Has(Rule::kSnapshotWithoutChanges)) {
    VARVE_RETURN_IF_ERROR(
        healing->ForEach(snapshots, {"snapshot_id"}, [&](const RowReader& row) -> absl::Status {
          return healing->faults().Has(Rule::kSnapshotWithoutChanges, *snapshots, row.handle())
                     ? healing->Add(Rule::kSnapshotWithoutChanges, changes,
                                    {{"snapshot_id", row.value(0)}},
                                    "every snapshot needs this row; its changes are unknown")
                     : absl::OkStatus();
        }));
  }
  if (!healing->faults().Has(Rule::kChangesMalformed)) {
    return absl::OkStatus();
  }
  return healing->ForEach(changes, {}, [&](const RowReader& row) {
    return healing->faults().Has(Rule::kChangesMalformed, *changes, row.handle())
               ? healing->Change(Rule::kChangesMalformed, FaultyRow::Of(changes, row),
                                 {{"changes_made", Datum()}},
                                 "clients that cannot read it refuse to commit; the text is kept "
                                 "in the audit log")
               : absl::OkStatus();
  });
}

// Where each schema version began: of several snapshots the first.
absl::StatusOr<std::map<int64_t, SnapshotId>> VersionBegins(const Healing& healing) {
  std::map<int64_t, SnapshotId> begins;
  VARVE_RETURN_IF_ERROR(
      healing.ForEach(healing.Find(kSnapshot), {"schema_version"},
                      [&](const RowReader& row) { begins.emplace(row.Int(0, -1), row.begin()); }));
  return begins;
}

// The schema version of each snapshot.
absl::StatusOr<std::map<SnapshotId, int64_t>> VersionsOfSnapshots(const Healing& healing) {
  std::map<SnapshotId, int64_t> versions;
  VARVE_RETURN_IF_ERROR(
      healing.ForEach(healing.Find(kSnapshot), {"schema_version"},
                      [&](const RowReader& row) { versions[row.begin()] = row.Int(0, -1); }));
  return versions;
}

// Inlined tables are read with the columns that their table had when their schema version began.
absl::Status FindLostVersions(Healing* healing, const RelationRef& versions) {
  const RelationRef registry = healing->Find(kInlinedDataTables);
  if (registry == nullptr || !healing->faults().Has(Rule::kInlinedSchemaLost, *registry)) {
    return absl::OkStatus();
  }
  std::map<std::pair<int64_t, int64_t>, SnapshotId> known;  // by table and schema version
  VARVE_RETURN_IF_ERROR(
      healing->ForEach(versions, {"table_id", "schema_version"}, [&](const RowReader& row) {
        known.emplace(std::pair(row.Int(0, -1), row.Int(1, -1)), row.begin());
      }));
  VARVE_ASSIGN_OR_RETURN(const auto begins, VersionBegins(*healing));
  VARVE_ASSIGN_OR_RETURN(const auto stored, VersionsOfSnapshots(*healing));
  return healing->ForEach(
      registry, {"table_id", "schema_version"}, [&](const RowReader& row) -> absl::Status {
        const std::pair version(row.Int(0, -1), row.Int(1, -1));
        const auto reached = begins.lower_bound(version.second);
        if (!healing->faults().Has(Rule::kInlinedSchemaLost, *registry, row.handle()) ||
            known.contains(version) || reached == begins.end()) {
          return absl::OkStatus();
        }
        // The version's own snapshots may have expired. Any before the table's next change will do.
        SnapshotId begin = reached->second;
        const auto next = known.upper_bound(version);
        if (next != known.end() && next->first.first == version.first && next->second <= begin &&
            !stored.contains(next->second - 1)) {
          begin = next->second - 1;
        }
        return healing->Add(Rule::kInlinedSchemaLost, versions,
                            {{"table_id", row.value(0)},
                             {"schema_version", row.value(1)},
                             {"begin_snapshot", SnapshotDatum(begin)}},
                            "inlined rows of this schema version are read with the columns of its "
                            "first snapshot");
      });
}

// Clients find the schema version of a table by the last of its rows.
absl::Status AddMissingVersions(Healing* healing, const RelationRef& versions) {
  const RelationRef tables = healing->Find(kTable);
  if (!healing->faults().Has(Rule::kSchemaVersionMissing)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const auto version_of, VersionsOfSnapshots(*healing));
  VARVE_ASSIGN_OR_RETURN(const auto changes, LastColumnChanges(healing->base()));
  return healing->ForEach(tables, {"table_id"}, [&](const RowReader& row) -> absl::Status {
    const auto change = changes.find(row.Int(0, -1));
    if (!IsCurrent(row.end()) || change == changes.end() ||
        !healing->faults().Has(Rule::kSchemaVersionMissing, *tables, row.handle())) {
      return absl::OkStatus();
    }
    // Where that snapshot has expired, the next one has its schema version or a later one.
    const auto snapshot = version_of.lower_bound(change->second);
    return snapshot == version_of.end()
               ? absl::OkStatus()
               : healing->Add(Rule::kSchemaVersionMissing, versions,
                              {{"table_id", row.value(0)},
                               {"schema_version", Datum::Int64(snapshot->second)},
                               {"begin_snapshot", SnapshotDatum(change->second)}},
                              "clients find the table's schema version by it");
  });
}

}  // namespace

absl::Status CompleteSnapshots(Healing* healing) {
  const RelationRef snapshots = healing->Find(kSnapshot);
  const bool is_faulty =
      std::any_of(std::begin(kSnapshotRules), std::end(kSnapshotRules),
                  [&](Rule rule) { return healing->faults().Has(rule, *snapshots); });
  if (is_faulty) {
    VARVE_RETURN_IF_ERROR(CompleteSnapshotRows(healing, snapshots));
  }
  return CompleteChanges(healing, snapshots, healing->Find(kSnapshotChanges));
}

absl::Status CorrectSchemaVersions(Healing* healing) {
  const RelationRef relation = healing->Find(kSchemaVersions);
  if (relation == nullptr) {
    return absl::OkStatus();
  }
  if (healing->faults().Has(Rule::kSchemaVersionsMismatch)) {
    VARVE_ASSIGN_OR_RETURN(const auto version_of, VersionsOfSnapshots(*healing));
    absl::flat_hash_set<std::pair<int64_t, SnapshotId>> right;  // tables and begins
    VARVE_RETURN_IF_ERROR(
        healing->ForEach(relation, {"table_id", "schema_version"}, [&](const RowReader& row) {
          const auto version = version_of.find(row.begin());
          if (version != version_of.end() && version->second == row.Int(1, -1)) {
            right.emplace(row.Int(0, -1), row.begin());
          }
        }));
    VARVE_RETURN_IF_ERROR(healing->ForEach(
        relation, {"table_id", "schema_version"}, [&](const RowReader& row) -> absl::Status {
          if (!healing->faults().Has(Rule::kSchemaVersionsMismatch, *relation, row.handle())) {
            return absl::OkStatus();
          }
          const int64_t version = version_of.at(row.begin());
          const std::string why = StrCat("snapshot ", row.begin(), " has schema_version ", version);
          return right.emplace(row.Int(0, -1), row.begin()).second
                     ? healing->Change(Rule::kSchemaVersionsMismatch, FaultyRow::Of(relation, row),
                                       {{"schema_version", Datum::Int64(version)}}, why)
                     : healing->Remove(Rule::kSchemaVersionsMismatch, FaultyRow::Of(relation, row),
                                       StrCat(why, ", which another row records"));
        }));
  }
  VARVE_RETURN_IF_ERROR(AddMissingVersions(healing, relation));
  return FindLostVersions(healing, relation);
}

absl::Status CompleteSettings(Healing* healing) {
  const RelationRef relation = healing->Find(kMetadata);
  if (healing->faults().Has(Rule::kMetadataScope)) {
    VARVE_RETURN_IF_ERROR(healing->ForEach(relation, {}, [&](const RowReader& row) {
      return healing->faults().Has(Rule::kMetadataScope, *relation, row.handle())
                 ? healing->Remove(Rule::kMetadataScope, FaultyRow::Of(relation, row),
                                   "its scope is invalid: no client reads it")
                 : absl::OkStatus();
    }));
  }
  if (!healing->faults().Has(Rule::kMetadataMissing)) {
    return absl::OkStatus();
  }
  bool has_version = false;
  bool has_data_path = false;
  VARVE_RETURN_IF_ERROR(healing->ForEach(relation, {"key", "scope"}, [&](const RowReader& row) {
    has_version = has_version || (row.IsNull(1) && row.Text(0) == "version");
    has_data_path = has_data_path || (row.IsNull(1) && row.Text(0) == "data_path");
  }));
  if (!has_version) {
    VARVE_RETURN_IF_ERROR(healing->Add(
        Rule::kMetadataMissing, relation,
        {{"key", Datum::Bytes("version")},
         {"value", Datum::Bytes(healing->directory().has_ducklake_1_1() ? "1.1" : "1.0")}},
        "the catalog's tables match this version"));
  }
  if (has_data_path) {
    return absl::OkStatus();
  }
  const std::optional<std::string> answer =
      healing->Ask({.name = "data-path",
                    .rule = Rule::kMetadataMissing,
                    .what = "the location of the data files is unknown",
                    .choices = {{"PATH", "the directory that schema paths are relative to"}}});
  return answer.has_value()
             ? healing->Add(
                   Rule::kMetadataMissing, relation,
                   {{"key", Datum::Bytes("data_path")},
                    {"value", Datum::Bytes(answer->ends_with('/') ? *answer : *answer + '/')}},
                   "it was chosen")
             : absl::OkStatus();
}

}  // namespace varve
