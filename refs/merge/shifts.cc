#include "refs/merge/shifts.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/snapshot_counters.h"
#include "lake/inspect/snapshot_search.h"
#include "refs/ref_start.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// A counter that is NULL gives out nothing.
Shift ShiftBetween(int64_t start, int64_t main) {
  return start < 0 || main < 0 ? Shift() : Shift{.first = start, .by = main - start};
}

// The same for a `column` of ducklake_snapshot, without the whole ranges that the branch skips.
absl::StatusOr<Shift> ShiftOfCounter(int64_t start, int64_t main, const MergeSides& sides,
                                     std::string_view column) {
  Shift shift = ShiftBetween(start, main);
  if (start < 0 || main < 0) return shift;
  int64_t previous = start;
  int64_t by = shift.by;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      sides.branch, kSnapshot, {column}, FromSnapshot(kSnapshot, sides.fork.last_snapshot() + 1),
      [&](const RowReader& row) {
        const int64_t counter = std::max(previous, row.IntOrNull(0).value_or(previous));
        const int64_t skipped = (counter - previous) / kRangeOfIds * kRangeOfIds;
        by -= skipped;
        if (skipped > 0) shift.by_after_jump[previous + skipped] = by;
        previous = counter;
      }));
  return shift;
}

void ShiftCell(const Shift& shift, std::optional<size_t> column, Row* row) {
  if (!shift.moves() || !column.has_value() || (*row)[*column].is_null()) return;
  row->Set(*column, Datum::Int64(shift((*row)[*column].int64_value())));
}

}  // namespace

int64_t Shift::operator()(int64_t value) const {
  if (value < first) return value;
  const auto later = by_after_jump.upper_bound(value);
  return value + (later == by_after_jump.begin() ? by : std::prev(later)->second);
}

std::optional<Counter> CounterOfColumn(std::string_view column) {
  static const auto& counters = *new absl::flat_hash_map<std::string_view, Counter>([] {
    absl::flat_hash_map<std::string_view, Counter> all;
    const auto add = [&](Counter counter, std::initializer_list<std::string_view> columns) {
      for (const std::string_view name : columns) all.emplace(name, counter);
    };
    add(Counter::kSnapshot, {"snapshot_id", "begin_snapshot", "end_snapshot", "partial_max"});
    add(Counter::kSchemaVersion, {"schema_version"});
    add(Counter::kCatalogId,
        {"next_catalog_id", "schema_id", "parent_schema_id", "table_id", "view_id", "macro_id",
         "object_id", "scope_id", "partition_id", "sort_id"});
    add(Counter::kFileId, {"next_file_id", "data_file_id", "delete_file_id", "mapping_id"});
    add(Counter::kRowId, {"row_id_start", "next_row_id"});
    // Column ids are Parquet's field ids. Only one side of a merge can have given out any.
    add(Counter::kNone, {"column_id", "parent_column", "target_field_id", "column_order"});
    add(Counter::kNone, {"impl_id", "partition_key_index", "sort_key_index", "file_order"});
    add(Counter::kNone, {"record_count", "delete_count", "value_count", "null_count",
                         "row_group_count", "file_size_bytes", "footer_size", "column_size_bytes"});
    return all;
  }());
  const auto found = counters.find(column);
  return found == counters.end() ? std::nullopt : std::optional(found->second);
}

absl::StatusOr<int64_t> ReadNextRowId(const ReadView& view, int64_t table) {
  VARVE_ASSIGN_OR_RETURN(const auto stats, LastVersion(view, kTableStats, table));
  if (!stats.has_value()) return -1;
  const Datum& next = stats->values[*BuiltinRelationById(kTableStats)->columns.Find("next_row_id")];
  return next.is_null() ? -1 : next.int64_value();
}

absl::StatusOr<Shifts> Shifts::Read(const MergeSides& sides, const BranchChanges& changes) {
  const SnapshotId fork = sides.fork.last_snapshot();
  const SnapshotId head = sides.main.last_snapshot();
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters start, ReadCounters(sides.branch.state(), fork));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters main, ReadCounters(sides.main.state(), head));
  Shifts shifts;
  shifts.twins_ = sides.twins;
  std::map<Counter, Shift>& counters = shifts.counters_;
  counters = {{Counter::kNone, Shift()},
              {Counter::kSnapshot,
               {.first = static_cast<int64_t>(fork + 1), .by = sides.snapshot_shift()}}};
  // Also the start's own version moves: clients crash if the version falls.
  VARVE_ASSIGN_OR_RETURN(
      counters[Counter::kSchemaVersion],
      ShiftOfCounter(start.schema_version, main.schema_version, sides, "schema_version"));
  VARVE_ASSIGN_OR_RETURN(
      counters[Counter::kCatalogId],
      ShiftOfCounter(start.next_catalog_id, main.next_catalog_id, sides, "next_catalog_id"));
  VARVE_ASSIGN_OR_RETURN(
      counters[Counter::kFileId],
      ShiftOfCounter(start.next_file_id, main.next_file_id, sides, "next_file_id"));
  const ChangedRelation& stats = changes.Of(kTableStats);
  for (const ChangedVersion& version : stats.versions) {
    const int64_t table = stats.OwnerOf(version.row()).value_or(-1);
    const std::optional<int64_t> twin = sides.IdOnMain(table);
    if (!twin.has_value()) continue;
    VARVE_ASSIGN_OR_RETURN(const int64_t at_fork, ReadNextRowId(sides.fork, table));
    VARVE_ASSIGN_OR_RETURN(const int64_t on_main, ReadNextRowId(sides.main, *twin));
    shifts.row_ids_[table] = ShiftBetween(std::max<int64_t>(at_fork, 0), on_main);
  }
  VARVE_RETURN_IF_ERROR(shifts.FindSharedVersions(sides, changes));
  return shifts;
}

// The fork's last schema version moves with the branch's snapshots, but its row in
// ducklake_schema_versions stays. An inlined table that gets its columns from that row must too.
absl::Status Shifts::FindSharedVersions(const MergeSides& sides, const BranchChanges& changes) {
  for (const ChangedRelation& relation : changes.relations) {
    if (!relation.is_created || !relation.inlined.has_value() || relation.inlined->has_deletes()) {
      continue;
    }
    const int64_t table = relation.inlined->table_id;
    const int64_t version = *relation.inlined->schema_version;
    VARVE_RETURN_IF_ERROR(
        ForEachRow(sides.fork, kSchemaVersions, {},
                   {.rows = ScanRows::kAllVersions,
                    .key_prefix = {Datum::Int64(table), Datum::Int64(version)}},
                   [&](const RowReader&) { shared_versions_.emplace(table, version); }));
  }
  return absl::OkStatus();
}

Shift Shifts::OfSchemaVersion(int64_t table, int64_t schema_version) const {
  return shared_versions_.contains({table, schema_version}) ? Shift() : Of(Counter::kSchemaVersion);
}

const Shift& Shifts::Of(Counter counter) const {
  return counters_.at(counter);
}

Shift Shifts::OfRowIds(int64_t table) const {
  const auto found = row_ids_.find(table);
  return found == row_ids_.end() ? Shift() : found->second;
}

std::optional<int64_t> Shifts::IdOf(int64_t id) const {
  const auto twin = twins_.find(id);
  return twin == twins_.end() ? Of(Counter::kCatalogId)(id) : twin->second;
}

std::string Shifts::NameOf(const InlinedName& name) const {
  const int64_t table = IdOf(name.table_id).value_or(-1);
  if (!name.schema_version.has_value()) return InlinedDeleteName(table);
  const int64_t version = *name.schema_version;
  return InlinedDataName(table, OfSchemaVersion(name.table_id, version)(version));
}

std::string Shifts::NameOf(const ChangedRelation& relation) const {
  return relation.is_created && relation.inlined.has_value() ? NameOf(*relation.inlined)
                                                             : relation.schema->name;
}

absl::StatusOr<Row> Shifts::Apply(const ChangedRelation& relation, Row row) const {
  if (!relation.inlined.has_value()) {
    VARVE_RETURN_IF_ERROR(ApplyToBuiltin(relation, &row));
    return row;
  }
  // The other columns are the user's. The row_id of an inlined delete is a position in its file.
  const RelationSchema& schema = *relation.schema;
  ShiftCell(
      relation.inlined->has_deletes() ? Of(Counter::kFileId) : OfRowIds(relation.inlined->table_id),
      schema.handle.front(), &row);
  ShiftCell(Of(Counter::kSnapshot), schema.begin_column, &row);
  ShiftCell(Of(Counter::kSnapshot), schema.end_column, &row);
  return row;
}

absl::Status Shifts::ApplyToBuiltin(const ChangedRelation& relation, Row* row) const {
  const RelationSchema& schema = *relation.schema;
  const int64_t owner = relation.OwnerOf(*row).value_or(-1);
  for (size_t i = 0; i < row->size(); ++i) {
    const ColumnSchema& column = schema.columns.column(i);
    if (column.type.kind() != TypeKind::kInt64 || column.field >= kFirstExtraField) continue;
    const std::optional<Counter> counter = CounterOfColumn(column.name);
    if (!counter.has_value()) {
      return absl::InternalError(StrCat("cannot merge ", schema.name, ".", column.name));
    }
    if (*counter == Counter::kSchemaVersion && schema.id == kInlinedDataTables) {
      ShiftCell(OfSchemaVersion(owner, relation.Int(*row, column.name).value_or(-1)), i, row);
    } else if (*counter == Counter::kCatalogId && column.name != "next_catalog_id" &&
               !(*row)[i].is_null()) {
      const std::optional<int64_t> id = IdOf((*row)[i].int64_value());
      if (!id.has_value())
        return absl::InternalError(
            StrCat("main lacks the ", column.name, " of a row of ", schema.name));
      row->Set(i, Datum::Int64(*id));
    } else {
      ShiftCell(*counter == Counter::kRowId ? OfRowIds(owner) : Of(*counter), i, row);
    }
  }
  if (schema.id == kInlinedDataTables) {
    if (const auto name = ParseInlinedName(relation.Text(*row, "table_name"))) {
      row->SetBytes(*schema.columns.Find("table_name"), NameOf(*name));
    }
  } else if (schema.id == kSnapshotChanges &&
             (Of(Counter::kCatalogId).moves() || !twins_.empty())) {
    VARVE_ASSIGN_OR_RETURN(const std::string text,
                           ApplyToChangesMade(relation.Text(*row, "changes_made")));
    if (!text.empty()) row->SetBytes(*schema.columns.Find("changes_made"), text);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> Shifts::ApplyToChangesMade(std::string_view text) const {
  VARVE_ASSIGN_OR_RETURN(std::vector<Action> actions, ParseChangesMade(text));
  for (Action& action : actions) action.id = IdOf(action.id).value_or(-1);
  return WriteChangesMade(actions);
}

}  // namespace varve
