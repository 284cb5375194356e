#include "interchange/export_filter.h"

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/flushed_deletes.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

bool Holds(const absl::flat_hash_set<int64_t>& ids, const Datum& id) {
  return !id.is_null() && ids.contains(id.int64_value());
}

}  // namespace

absl::StatusOr<ExportFilter> ExportFilter::AtSnapshotOf(const ReadView& view) {
  ExportFilter filter(view);
  filter.snapshot_ = view.snapshot();
  filter.is_last_ = view.is_current();
  VARVE_RETURN_IF_ERROR(filter.ReadSnapshots());
  VARVE_ASSIGN_OR_RETURN(filter.versions_, SchemaVersionBegins::Read(view));
  VARVE_RETURN_IF_ERROR(filter.ReadObjects());
  if (!filter.is_last_) {
    VARVE_RETURN_IF_ERROR(filter.ReadColumns());
    VARVE_RETURN_IF_ERROR(filter.ReadFiles());
    VARVE_RETURN_IF_ERROR(filter.ReadInlinedRows());
  }
  return filter;
}

absl::Status ExportFilter::ReadSnapshots() {
  const ReadView last(view_.state(), view_.last_snapshot());
  return ForEachRow(last, kSnapshot,
                    {"snapshot_id", "schema_version", "next_catalog_id", "next_file_id"}, {},
                    [&](const RowReader& row) {
                      if (static_cast<SnapshotId>(row.Int(0)) == snapshot_ && !row.IsNull(1)) {
                        schema_version_ = row.Int(1);
                      }
                      next_catalog_id_ = std::max(next_catalog_id_, row.Int(2));
                      next_file_id_ = std::max(next_file_id_, row.Int(3));
                    });
}

absl::Status ExportFilter::ReadObjects() {
  const auto read = [&](RelationId relation, std::string_view id_column,
                        absl::flat_hash_set<int64_t>* ids) {
    return ForEachRow(view_, relation, {id_column}, {}, [&](const RowReader& row) {
      objects_.insert(row.Int(0));
      if (ids != nullptr) {
        ids->insert(row.Int(0));
      }
    });
  };
  VARVE_RETURN_IF_ERROR(read(kTable, "table_id", &tables_));
  VARVE_RETURN_IF_ERROR(read(kSchema, "schema_id", &schemas_));
  VARVE_RETURN_IF_ERROR(read(kMacro, "macro_id", &macros_));
  VARVE_RETURN_IF_ERROR(read(kView, "view_id", nullptr));
  // Schemas that the tables were in before.
  VARVE_RETURN_IF_ERROR(ForEachRow(view_, kTable, {"table_id", "schema_id", "begin_snapshot"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     if (tables_.contains(row.Int(0)) &&
                                         static_cast<SnapshotId>(row.Int(2)) <= snapshot_) {
                                       schemas_.insert(row.Int(1));
                                     }
                                   }));
  VARVE_RETURN_IF_ERROR(AddParentsOfSchemas());
  return ForEachRow(view_, kColumnMapping, {"mapping_id", "table_id"}, {},
                    [&](const RowReader& row) {
                      if (Holds(tables_, row.value(1))) {
                        mappings_.insert(row.Int(0));
                      }
                    });
}

absl::Status ExportFilter::ReadColumns() {
  return ForEachRow(view_, kColumn, {"table_id", "column_id"}, {.rows = ScanRows::kAllVersions},
                    [&](const RowReader& row) {
                      if (!Holds(tables_, row.value(0)) || row.IsNull(1)) {
                        return;
                      }
                      ColumnIds& ids = columns_[row.Int(0)];
                      if (row.begin() <= snapshot_) {
                        ids.last_kept = std::max(ids.last_kept, row.Int(1));
                      }
                      if (row.Int(1) > ids.last) {
                        ids.last = row.Int(1);
                        ids.begin_of_last = row.begin();
                      }
                    });
}

absl::Status ExportFilter::ReadFiles() {
  std::string merged;
  SnapshotId newest = snapshot_;
  const auto note_last = [&](const RowReader& row, SnapshotId last) {
    if (last > newest && Holds(tables_, row.value(0))) {
      newest = last;
      merged = row.Text(1);
    }
  };
  absl::flat_hash_set<int64_t> partial_files;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view_, kDataFile,
      {"table_id", "path", "partial_max", "data_file_id", "record_count", "file_size_bytes"}, {},
      [&](const RowReader& row) {
        note_last(row, static_cast<SnapshotId>(row.Int(2)));
        if (!row.IsNull(2)) partial_files.insert(row.Int(3));
        Size& size = sizes_[row.Int(0)];
        size.rows += row.Int(4);
        size.bytes += row.Int(5);
      }));
  const ReadView latest(view_.state(), view_.last_snapshot());
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view_, kDeleteFile,
      {"table_id", "path", "partial_max", "data_file_id", "delete_file_id", "delete_count"}, {},
      [&](const RowReader& row) -> absl::Status {
        auto last = static_cast<SnapshotId>(row.Int(2));
        if (row.IsNull(2) && Holds(partial_files, row.value(3))) {
          const FlushedDeletes flushed = {
              .id = row.Int(4), .table_id = row.Int(0), .begin = row.begin(), .count = row.Int(5)};
          VARVE_ASSIGN_OR_RETURN(last, LastFlushedDelete(latest, flushed, snapshot_));
        }
        note_last(row, last);
        return absl::OkStatus();
      }));
  return merged.empty()
             ? absl::OkStatus()
             : absl::FailedPreconditionError(StrCat(
                   "the state at snapshot ", snapshot_, " cannot be exported: file ", merged,
                   " was rewritten since and holds rows of snapshots up to ", newest,
                   ", which would come up in it; export the latest snapshot, or with --history"));
}

absl::Status ExportFilter::ReadInlinedRows() {
  for (const RelationRef& relation : view_.relations().relations()) {
    const std::optional<InlinedName> inlined =
        relation->dynamic ? ParseInlinedName(relation->name) : std::nullopt;
    if (inlined.has_value() && inlined->schema_version.has_value() && KeepsRelation(*relation)) {
      Size& size = sizes_[inlined->table_id];
      VARVE_RETURN_IF_ERROR(
          ForEachRow(view_, relation, {}, {}, [&](const RowReader&) { ++size.rows; }));
    }
  }
  return absl::OkStatus();
}

absl::Status ExportFilter::AddParentsOfSchemas() {
  absl::flat_hash_map<int64_t, int64_t> parents;
  VARVE_RETURN_IF_ERROR(ForEachRow(view_, kSchema, {"schema_id", "parent_schema_id"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     if (!row.IsNull(1)) {
                                       parents.emplace(row.Int(0), row.Int(1));
                                     }
                                   }));
  std::vector<int64_t> inner(schemas_.begin(), schemas_.end());
  while (!inner.empty()) {
    const auto parent = parents.find(inner.back());
    inner.pop_back();
    if (parent != parents.end() && schemas_.insert(parent->second).second) {
      inner.push_back(parent->second);
    }
  }
  return absl::OkStatus();
}

bool ExportFilter::KeepsRelation(const RelationSchema& relation) const {
  const std::optional<InlinedName> inlined =
      relation.dynamic ? ParseInlinedName(relation.name) : std::nullopt;
  return !inlined.has_value() || KeepsInlinedTable(*inlined);
}

bool ExportFilter::KeepsInlinedTable(const InlinedName& name) const {
  return tables_.contains(name.table_id) &&
         (name.has_deletes() ||
          !versions_.IsAfter(name.table_id, *name.schema_version, snapshot_, schema_version_));
}

bool ExportFilter::KeepsSetting(const Datum& scope, const Datum& scope_id) const {
  if (scope.is_null()) {
    return true;
  }
  return EqualsIgnoreCase(scope.bytes(), "table")    ? Holds(tables_, scope_id)
         : EqualsIgnoreCase(scope.bytes(), "schema") ? Holds(schemas_, scope_id)
                                                     : true;
}

ScanRows ExportFilter::RowsToScan(const RelationSchema& relation) {
  return relation.definition ? ScanRows::kAllVersions : ScanRows::kVisible;
}

absl::StatusOr<bool> ExportFilter::Adapt(const RelationSchema& relation,
                                         const SnapshotInterval& interval, std::span<Datum> row) {
  if (relation.id == kColumn && interval.begin > snapshot_) {
    return ReserveColumn(relation, interval.begin, row);
  }
  if (!KeepsRow(relation, interval, row)) {
    return false;
  }
  const auto at = [&](std::string_view column) -> Datum& {
    return row[*relation.columns.Find(column)];
  };
  const bool is_of_file =
      relation.id == kDeleteFile || (relation.dynamic && relation.columns.Find("file_id") &&
                                     ParseInlinedName(relation.name).has_value());
  if (is_of_file) {
    VARVE_ASSIGN_OR_RETURN(
        const bool is_there,
        DataFileIsVisible(at(relation.id == kDeleteFile ? "data_file_id" : "file_id")));
    if (!is_there) {
      return false;
    }
  }
  if (relation.end_column.has_value() && interval.end > snapshot_) {
    row[*relation.end_column] = Datum::Null();
  }
  if (relation.id == kSnapshot) {
    at("next_catalog_id") = Datum::Int64(next_catalog_id_);
    at("next_file_id") = Datum::Int64(next_file_id_);
  }
  if (relation.id == kTableStats && !is_last_) {
    SetTableStats(relation, row);
  }
  return true;
}

// A column that began later: kept if its id is one that the table must not give out again.
bool ExportFilter::ReserveColumn(const RelationSchema& relation, SnapshotId begin,
                                 std::span<Datum> row) const {
  const auto at = [&](std::string_view column) -> Datum& {
    return row[*relation.columns.Find(column)];
  };
  const auto ids =
      at("table_id").is_null() ? columns_.end() : columns_.find(at("table_id").int64_value());
  if (ids == columns_.end() || ids->second.last <= ids->second.last_kept ||
      at("column_id").int64_value() != ids->second.last || begin != ids->second.begin_of_last) {
    return false;
  }
  row[*relation.begin_column] = Datum::Int64(0);
  row[*relation.end_column] = Datum::Int64(1);
  at("parent_column") = Datum::Null();
  return true;
}

void ExportFilter::SetTableStats(const RelationSchema& relation, std::span<Datum> row) const {
  const auto size = sizes_.find(row[*relation.columns.Find("table_id")].int64_value());
  const Size found = size == sizes_.end() ? Size() : size->second;
  row[*relation.columns.Find("record_count")] = Datum::Int64(found.rows);
  row[*relation.columns.Find("file_size_bytes")] = Datum::Int64(found.bytes);
}

absl::StatusOr<bool> ExportFilter::DataFileIsVisible(const Datum& id) {
  if (id.is_null()) {
    return false;
  }
  if (last_file_.first != id.int64_value()) {
    VARVE_ASSIGN_OR_RETURN(
        const std::optional<VersionedRow> file,
        view_.GetByUnique(*view_.relations().FindById(kDataFile), id.int64_value()));
    last_file_ = {id.int64_value(), file.has_value()};
  }
  return last_file_.second;
}

bool ExportFilter::HasColumn(const Datum& table, const Datum& column) const {
  const auto ids = table.is_null() ? columns_.end() : columns_.find(table.int64_value());
  return is_last_ || ids == columns_.end() || column.is_null() ||
         column.int64_value() <= ids->second.last_kept;
}

bool ExportFilter::KeepsRow(const RelationSchema& relation, const SnapshotInterval& interval,
                            std::span<const Datum> values) const {
  const auto value = [&](std::string_view column) -> const Datum& {
    return values[*relation.columns.Find(column)];
  };
  switch (relation.id) {
    case kMetadata: return KeepsSetting(value("scope"), value("scope_id"));
    case kSnapshot:
    case kSnapshotChanges:
      return static_cast<SnapshotId>(value("snapshot_id").int64_value()) == snapshot_;
    case kInlinedDataTables:
      return !value("table_id").is_null() && !value("schema_version").is_null() &&
             KeepsInlinedTable({.table_id = value("table_id").int64_value(),
                                .schema_version = value("schema_version").int64_value()});
    case kNameMapping: return Holds(mappings_, value("mapping_id"));
    case kTag: return Holds(objects_, value("object_id"));
    case kView: return Holds(schemas_, value("schema_id"));
    case kDataFile:
    case kDeleteFile:
    case kFilePartitionValue: return Holds(tables_, value("table_id"));
    case kFileColumnStats:
    case kFileVariantStats:
    case kTableColumnStats:
      return Holds(tables_, value("table_id")) && HasColumn(value("table_id"), value("column_id"));
    case kSchema: return interval.begin <= snapshot_ && Holds(schemas_, value("schema_id"));
    case kMacro:
    case kMacroImpl:
    case kMacroParameters: return interval.begin <= snapshot_ && Holds(macros_, value("macro_id"));
    case kSchemaVersions:
      return interval.begin <= snapshot_ &&
             (value("table_id").is_null() || Holds(tables_, value("table_id")));
    default:
      return !relation.definition ||
             (interval.begin <= snapshot_ && Holds(tables_, value("table_id")));
  }
}

}  // namespace varve
