// Snapshots and their counters, schema versions, and the settings that a lake must have.
#include <algorithm>
#include <optional>

#include "base/strings.h"
#include "lake/guard/invariant_parts.h"
#include "lake/verify/predicates.h"
#include "relations/id_columns.h"

namespace varve {
namespace {

bool CounterFalls(int64_t from, int64_t to) {
  return to >= 0 && to < from;
}

void ReportSameSchemaVersion(LakeSide* lake, SnapshotId snapshot) {
  lake->Report(Rule::kSchemaVersionCause,
               StrCat("snapshot ", snapshot, " changes the schema, but not schema_version"));
}

// A schema_version that rises without a cause only makes clients load the schema again.
void InspectStep(LakeSide* lake, SnapshotId previous, SnapshotId snapshot) {
  const std::optional<SnapshotCounters> to =
      snapshot == lake->last_snapshot() ? lake->counters() : lake->CountersAt(snapshot);
  if (!to.has_value()) return;
  ChangesMade made;
  const auto summarize = [&](const VisitedRow& row) {
    SummarizeChanges(row.Text("changes_made"), &made);
    return true;
  };
  if (!lake->Any(kSnapshotChanges, {static_cast<int64_t>(snapshot)}, summarize,
                 VersionSet::kLive) &&
      lake->HasTables()) {  // clients look there for conflicts on tables
    lake->Report(Rule::kSnapshotWithoutChanges,
                 StrCat("snapshot ", snapshot, " has no row in ducklake_snapshot_changes"));
  }
  const std::optional<SnapshotCounters> from = lake->CountersAt(previous);
  if (!from.has_value() || previous == snapshot) return;
  if (CounterFalls(from->next_catalog_id, to->next_catalog_id)) {
    lake->Report(Rule::kNextIdOrder, StrCat("next_catalog_id falls at snapshot ", snapshot));
  }
  if (CounterFalls(from->next_file_id, to->next_file_id)) {
    lake->Report(Rule::kNextIdOrder, StrCat("next_file_id falls at snapshot ", snapshot));
  }
  if (from->schema_version < 0 || to->schema_version < 0) return;
  const int64_t rise = to->schema_version - from->schema_version;
  if (rise < 0) {
    lake->Report(Rule::kSchemaVersionOrder, StrCat("schema_version falls at snapshot ", snapshot));
  } else if (rise == 0 && made.schema) {
    ReportSameSchemaVersion(lake, snapshot);
  }
}

// The snapshot to compare one with. Ids may have gaps.
SnapshotId PredecessorOf(InvariantCheck* check, SnapshotId snapshot) {
  const SnapshotId last = check->before().last_snapshot();
  if (snapshot > last + 1 && !check->after().CountersAt(snapshot - 1).has_value()) return last;
  return snapshot == 0 ? 0 : snapshot - 1;
}

void RequireStep(InvariantCheck* check, SnapshotId snapshot) {
  if (!check->IsFirstVisit(kSnapshot, static_cast<int64_t>(snapshot))) return;
  const SnapshotId previous = PredecessorOf(check, snapshot);
  check->Require([&](LakeSide* lake) { InspectStep(lake, previous, snapshot); });
}

void InspectHighestIds(LakeSide* lake) {
  const SnapshotCounters& next = lake->counters();
  for (const IdColumn& ids : kCatalogIds) {
    lake->ForEachFrom(ids.relation, next.next_catalog_id, [&](const VisitedRow& row) {
      lake->Report(Rule::kCatalogIdBeyondNext,
                   StrCat("the id of ", RowLabel(row), " is not below next_catalog_id"));
    });
  }
  if (lake->KeepsFileFrom(kDataFile, next.next_file_id) ||
      lake->KeepsFileFrom(kDeleteFile, next.next_file_id)) {
    lake->Report(Rule::kFileIdBeyondNext, "the id of a file is not below next_file_id");
  }
}

void InspectSchemaVersionRow(LakeSide* lake, const VisitedRow& row) {
  const auto version_at = [&](SnapshotId snapshot) {
    return lake->CountersAt(snapshot).value_or(SnapshotCounters()).schema_version;
  };
  // Versions only rise, so the snapshot before it often spares reading all.
  const auto is_in_use = [&](int64_t lower) {
    const int64_t previous = row.begin() == 0 ? -1 : version_at(row.begin() - 1);
    return (previous < 0 || lower <= previous) && lake->SchemaVersionsInUse().contains(lower);
  };
  const int64_t expected = version_at(row.begin());
  if (expected >= 0 && !MayBeginAt(row.Key(1), expected, is_in_use)) {
    lake->Report(Rule::kSchemaVersionsMismatch,
                 StrCat(RowLabel(row), " names a snapshot with another schema_version"));
  }
}

}  // namespace

void OnSnapshot(InvariantCheck* check, const ChangedRow& change) {
  const bool is_snapshot = change.row().relation().id == kSnapshot;
  if (is_snapshot && change.after == nullptr) return;
  const SnapshotId snapshot = change.row().begin();
  RequireStep(check, snapshot);
  if (!is_snapshot || change.before == nullptr) return;
  if (snapshot < check->after().last_snapshot()) {
    RequireStep(check, snapshot + 1);
  } else {
    check->Require(InspectHighestIds);
  }
  if (change.before->Int("schema_version") != change.after->Int("schema_version")) {
    check->after().ForEach(kSchemaVersions, {}, [&](const VisitedRow& row) {
      if (row.begin() == snapshot) check->Require(row, InspectSchemaVersionRow);
    });
  }
}

void RequireNewSchemaVersion(InvariantCheck* check, const ChangedRow& change) {
  if (change.after == nullptr) return;
  const SnapshotId snapshot = change.after->is_live() ? change.after->begin() : change.after->end();
  if (!check->after().IsNew(snapshot) ||
      !check->IsFirstVisit(kSchemaVersions, static_cast<int64_t>(snapshot))) {
    return;
  }
  const SnapshotId previous = PredecessorOf(check, snapshot);
  check->Require([&](LakeSide* lake) {
    const std::optional<SnapshotCounters> from = lake->CountersAt(previous);
    const std::optional<SnapshotCounters> to = lake->CountersAt(snapshot);
    if (from.has_value() && to.has_value() && from->schema_version == to->schema_version) {
      ReportSameSchemaVersion(lake, snapshot);
    }
  });
}

void OnSetting(InvariantCheck* check, const ChangedRow& change) {
  if (change.after != nullptr) return;
  const std::string_view key = change.before->Text("key");
  if (key != "version" && key != "data_path") return;
  check->Require([&](LakeSide* lake) {
    const auto is_global = [&](const VisitedRow& row) {
      return row.Text("key") == key && row.Value("scope").is_null();
    };
    if (!lake->Any(kMetadata, {}, is_global)) {
      lake->Report(Rule::kMetadataMissing, StrCat("the setting ", key, " is missing"));
    }
  });
}

void OnSchemaVersion(InvariantCheck* check, const ChangedRow& change) {
  if (change.after != nullptr) {
    check->Require(*change.after, InspectSchemaVersionRow);
  } else {
    RequireSoundColumns(check, change.before->Key(0));
  }
}

void InspectSchemaVersionOf(LakeSide* lake, int64_t table) {
  if (lake->relations().FindById(kSchemaVersions)->absent ||
      !lake->Has(kTable, {table}, VersionSet::kLive)) {
    return;
  }
  SnapshotId changed = 0;
  lake->ForEach(kColumn, {table}, [&](const VisitedRow& column) {
    changed = std::max(changed, column.is_live() ? column.begin() : column.end());
  });
  // Catalogs from before 1.0 do not say whose a row is.
  const auto is_recent = [&](const VisitedRow& row) {
    return row.begin() >= changed && (row.Key(0) == table || row.Key(0) == -1);
  };
  if (changed > 0 && !lake->Any(kSchemaVersions, {table}, is_recent) &&
      !lake->Any(kSchemaVersions, {}, is_recent)) {
    lake->Report(Rule::kSchemaVersionMissing,
                 StrCat("ducklake_schema_versions has no row for the last change of the columns "
                        "of table ",
                        table));
  }
}

}  // namespace varve
