#include "iceberg/data_files.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "iceberg/refusal.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

void AddStoredColumns(const ParquetColumns& columns, FileColumns* found) {
  for (const proto::FoldColumn& column : columns) {
    found->stored[column.id()] = ToIcebergType(TypeFromDeclaration(column.type()));
    AddStoredColumns(column.fields(), found);
  }
}

absl::Status CheckDataFile(const StoredFile& file, SnapshotId at) {
  if (!file.encryption_key.empty()) {
    return Refusal(StrCat("the file ", file.path, " is encrypted"), kCopyTable);
  }
  if (!file.path.starts_with('/') && file.path.find("://") == std::string::npos) {
    return Refusal(StrCat("the path '", file.path, "' is relative to each client"), kCopyTable);
  }
  if (file.partial_max.value_or(0) <= at) return absl::OkStatus();
  return Refusal(StrCat("the merged file ", file.path, " also holds rows of later snapshots"),
                 "create the tag again on a server with --maintain");
}

}  // namespace

absl::StatusOr<DataFiles> DataFiles::Read(TableLoad* load) {
  uint64_t count = 0;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      load->view, kDataFile, {"file_format"},
      {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(load->table)}},
      [&](const RowReader& row) {
        if (row.Text(0) != "parquet") {
          return Refusal(StrCat("it has a file in the format '", row.Text(0), "'"), kCopyTable);
        }
        return ++count <= kMaxFiles ? absl::OkStatus()
                                    : Refusal(StrCat("it has over ", kMaxFiles, " data files"),
                                              "compact it and expire its snapshots");
      }));
  DataFiles files(load);
  VARVE_ASSIGN_OR_RETURN(files.files_, ReadTableFiles(load->view, load->directories, load->table));
  for (const auto& [id, file] : files.files_) {
    if (file.mapping.has_value()) {
      VARVE_RETURN_IF_ERROR(files.names_.AddHiveValues(file, &files.hive_values_));
    }
  }
  return files;
}

absl::Status DataFiles::AddTo(const TableSchema& schema, TableContents* contents) {
  Evidence evidence = Evidence::kNone;
  for (const auto& [id, field] : schema.fields) {
    if (field.has_unpromotable_past) evidence = Evidence::kFooter;
    if (!field.served_default.has_value()) continue;
    const bool is_plain = field.parent == kNoParent && field.type.has_value();
    evidence = std::max(evidence, is_plain ? Evidence::kStatistics : Evidence::kFooter);
  }
  for (const auto& [id, file] : files_) {
    const StoredFile& data = file.data;
    if (!contents->NoteVersion(data.begin, data.end)) continue;
    VARVE_RETURN_IF_ERROR(CheckDataFile(data, contents->at));
    contents->NoteChange(data.partial_max.value_or(0));
    VARVE_ASSIGN_OR_RETURN(Constants constants, ConstantsOf(file, schema, evidence));
    VARVE_RETURN_IF_ERROR(AddDeletes(file, constants, contents));
    contents->entries.push_back({.location = LocationOf(data.path),
                                 .rows = data.rows,
                                 .bytes = data.bytes,
                                 .sequence = data.begin,
                                 .data_file_id = id,
                                 .constants = std::move(constants)});
  }
  return absl::OkStatus();
}

// --- Columns. A file's begin does not tell them: merges and restores register old files anew. ---

absl::StatusOr<Constants> DataFiles::ConstantsOf(const TableFile& file, const TableSchema& schema,
                                                 Evidence evidence) {
  if (file.mapping.has_value()) evidence = Evidence::kFooter;
  if (evidence == Evidence::kNone) return Constants();
  std::optional<FileColumns> columns;
  if (evidence == Evidence::kStatistics) {
    VARVE_ASSIGN_OR_RETURN(columns, ColumnsByStatistics(file.data, schema));
  }
  if (!columns.has_value()) {
    VARVE_ASSIGN_OR_RETURN(columns, ColumnsByFooter(file, schema));
  }
  return FindConstants(schema, *columns, file.data.path);
}

absl::StatusOr<FileColumns> DataFiles::ColumnsByFooter(const TableFile& file,
                                                       const TableSchema& schema) {
  std::shared_ptr<const ParquetColumns>& footer = load_.footers[{file.data.path, file.data.bytes}];
  if (footer == nullptr) {
    VARVE_ASSIGN_OR_RETURN(ParquetColumns columns, load_.worker.ReadColumns(file.data));
    std::string text;
    for (const proto::FoldColumn& column : columns) column.AppendToString(&text);
    footer = distinct_footers_.emplace(text, std::make_shared<ParquetColumns>(std::move(columns)))
                 .first->second;
  }
  if (file.mapping.has_value()) return names_.Add(file, *footer, schema);
  FileColumns columns;
  AddStoredColumns(*footer, &columns);
  return columns;
}

// A writer gives statistics for all columns of a file or for none.
absl::StatusOr<std::optional<FileColumns>> DataFiles::ColumnsByStatistics(
    const StoredFile& file, const TableSchema& schema) {
  FileColumns columns;
  for (const auto& [id, field] : schema.fields) {
    if (!field.served_default.has_value() && !columns.stored.empty()) continue;
    VARVE_ASSIGN_OR_RETURN(const bool is_stored, HasStatistics(file.id, id));
    if (is_stored) columns.stored[id] = field.type;
  }
  if (columns.stored.empty()) return std::nullopt;
  return columns;
}

absl::StatusOr<bool> DataFiles::HasStatistics(int64_t file, int64_t column) {
  const bool is_read = with_statistics_.contains(column);
  absl::flat_hash_set<int64_t>& files = with_statistics_[column];
  if (!is_read) {
    VARVE_RETURN_IF_ERROR(
        ForEachRow(load_.view, kFileColumnStats, {"data_file_id"},
                   {.rows = ScanRows::kAllVersions,
                    .key_prefix = {Datum::Int64(load_.table), Datum::Int64(column)}},
                   [&](const RowReader& row) { files.insert(row.Int(0)); }));
  }
  return files.contains(file);
}

// --- Deletes ---

absl::Status DataFiles::AddDeletes(const TableFile& file, const Constants& constants,
                                   TableContents* contents) {
  TableFile visible;
  for (const StoredFile& deletes : file.delete_files) {
    if (contents->NoteVersion(deletes.begin, deletes.end)) {
      visible.delete_files.emplace_back(deletes).end = kNoEnd;
    }
  }
  for (const InlinedDelete& row : file.inlined_deletes) {
    if (contents->NoteVersion(row.begin, kNoEnd)) visible.inlined_deletes.push_back(row);
  }
  if (visible.delete_files.empty() && visible.inlined_deletes.empty()) return absl::OkStatus();
  if (visible.delete_files.size() > 1) {
    return Refusal(StrCat("the file ", file.data.path, " has several delete files at once"),
                   "run 'varve heal'");
  }
  visible.data.path = file.data.path;
  // Only the file tells for certain whether it has later deletes (lake/flushed_deletes.h).
  VARVE_ASSIGN_OR_RETURN(DerivedFile derived, EnsureDeletes(visible, kNoEnd));
  if (derived.snapshot > contents->at) {
    VARVE_ASSIGN_OR_RETURN(derived, EnsureDeletes(visible, contents->at));
  }
  if (derived.rows == 0) return absl::OkStatus();
  contents->NoteChange(derived.snapshot);
  contents->entries.push_back({.location = LocationOf(derived.path),
                               .rows = derived.rows,
                               .bytes = derived.bytes,
                               .sequence = std::max(derived.snapshot, file.data.begin),
                               .data_file_id = file.data.id,
                               .constants = constants,
                               .deletes_from = LocationOf(file.data.path)});
  return absl::OkStatus();
}

absl::StatusOr<DerivedFile> DataFiles::EnsureDeletes(const TableFile& file, SnapshotId cut) {
  FileKey key(".deletes");
  key.Add(file.data.path).Add(cut).Add(file.delete_files.size());
  for (const StoredFile& deletes : file.delete_files) key.Add(deletes.path).Add(deletes.begin);
  for (const InlinedDelete& row : file.inlined_deletes) key.Add(row.position).Add(row.begin);
  return load_.Ensure(key, [&] { return load_.worker.WriteDeletes(file, cut); });
}

}  // namespace varve::iceberg
