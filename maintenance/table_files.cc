#include "maintenance/table_files.h"

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/statistics/inlined_values.h"
#include "lake/table_statistics.h"
#include "refs/open_refs.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr auto kStored = CommitView::Side::kBefore;

std::optional<int64_t> IntOrNull(const VisitedRow& row, std::string_view column) {
  return row.Value(column).is_null() ? std::nullopt : std::optional(row.Int(column));
}

// Notes in `obstacle` what keeps the file from being read.
StoredFile StoredFileOf(const VisitedRow& row, const TableDirectories& directories,
                        std::string* obstacle) {
  const bool is_data = row.relation().id == kDataFile;
  StoredFile file{.handle = std::string(row.version().handle),
                  .id = row.Key(1),
                  .begin = row.begin(),
                  .end = row.end(),
                  .partial_max = IntOrNull(row, "partial_max"),
                  .path = directories
                              .Resolve(row.Key(0), row.Text("path"),
                                       row.Value("path_is_relative") != Datum::Bool(false))
                              .value_or(""),
                  .rows = std::max<int64_t>(row.Int(is_data ? "record_count" : "delete_count"), 0),
                  .bytes = std::max<int64_t>(row.Int("file_size_bytes"), 0),
                  .encryption_key = std::string(row.Text("encryption_key"))};
  const std::string_view format = row.Text(is_data ? "file_format" : "format");
  if (format != "parquet" && (is_data || format != "puffin")) {
    *obstacle = StrCat("files in the format ", format);
  } else if (!directories.ReadableRootOf(file.path).has_value()) {
    *obstacle = StrCat("files outside the data path, in a folder that the setting ",
                       kReadablePathsSetting, " does not list");
  }
  return file;
}

absl::Status NoteColumnsInPaths(const CommitView& lake, std::map<int64_t, TableFile>* files) {
  std::map<int64_t, bool> reads_paths;  // by mapping
  for (auto& [id, file] : *files) {
    if (!file.mapping.has_value()) continue;
    if (!reads_paths.contains(*file.mapping)) {
      VARVE_ASSIGN_OR_RETURN(reads_paths[*file.mapping],
                             lake.AnyRow(kStored, kNameMapping, {*file.mapping}, VersionSet::kLive,
                                         [](const VisitedRow& row) {
                                           return row.Value("is_partition") == Datum::Bool(true);
                                         }));
    }
    if (reads_paths[*file.mapping])
      file.obstacle_of_data = "added files with columns in their paths";
  }
  return absl::OkStatus();
}

}  // namespace

int64_t TableFile::deleted_rows() const {
  int64_t deleted = std::ssize(inlined_deletes);
  for (const StoredFile& file : delete_files) {
    if (IsCurrent(file.end)) deleted = SaturatingSum(deleted, file.rows);
  }
  return std::min(deleted, data.rows);
}

const std::string& TableFile::obstacle(bool only_deletes) const {
  return only_deletes || obstacle_of_data.empty() ? obstacle_of_deletes : obstacle_of_data;
}

absl::StatusOr<TableDirectories> LoadDirectories(const Catalog& catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories, TableDirectories::Load(view.state()));
  if (view.state()->ref == nullptr) return directories;
  VARVE_ASSIGN_OR_RETURN(const auto of_main, TableDirectories::Load(MainOf(catalog).LatestState()));
  directories.set_readable_roots(of_main.readable_roots());
  return directories;
}

absl::StatusOr<std::map<int64_t, TableFile>> ReadTableFiles(const ReadView& view,
                                                            const TableDirectories& directories,
                                                            int64_t table) {
  const CommitView lake(view.state());
  std::map<int64_t, TableFile> files;
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(kStored, kDataFile, {table}, VersionSet::kBoth, [&](const VisitedRow& row) {
        TableFile& file = files[row.Key(1)];
        file.data = StoredFileOf(row, directories, &file.obstacle_of_data);
        file.row_id_start = IntOrNull(row, "row_id_start");
        file.mapping = IntOrNull(row, "mapping_id");
        file.partition.id = IntOrNull(row, "partition_id");
        return absl::OkStatus();
      }));
  if (files.empty()) return files;
  VARVE_RETURN_IF_ERROR(NoteColumnsInPaths(lake, &files));
  const auto add_parts = [&](RelationId relation, CommitView::KeyPrefix key, std::string_view id,
                             absl::FunctionRef<void(const VisitedRow&, TableFile*)> add) {
    return lake.ForEachRow(kStored, relation, key, VersionSet::kBoth, [&](const VisitedRow& row) {
      if (const auto file = files.find(row.Int(id)); file != files.end()) add(row, &file->second);
      return absl::OkStatus();
    });
  };
  VARVE_RETURN_IF_ERROR(add_parts(
      kFilePartitionValue, {table}, "data_file_id", [](const VisitedRow& row, TableFile* file) {
        std::optional<std::string>& value = file->partition.values[row.Key(1)];
        if (!row.Value("partition_value").is_null()) value = row.Text("partition_value");
      }));
  VARVE_RETURN_IF_ERROR(
      add_parts(kDeleteFile, {table}, "data_file_id", [&](const VisitedRow& row, TableFile* file) {
        file->delete_files.push_back(StoredFileOf(row, directories, &file->obstacle_of_deletes));
      }));
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return files;
  VARVE_RETURN_IF_ERROR(
      add_parts(inlined->id, {}, "file_id", [](const VisitedRow& row, TableFile* file) {
        file->inlined_deletes.push_back({.handle = std::string(row.version().handle),
                                         .position = row.Int("row_id"),
                                         .begin = row.begin()});
      }));
  return files;
}

absl::StatusOr<std::vector<InlinedRows>> ReadInlinedRows(const ReadView& view, int64_t table) {
  const CommitView lake(view.state());
  std::vector<InlinedRows> tables;
  const auto read = [&](const VisitedRow& listing) -> absl::Status {
    InlinedRows inlined{.relation = view.relations().FindByName(listing.Text("table_name"))};
    if (inlined.relation == nullptr || !IsInlinedRowsRelation(*inlined.relation)) {
      return absl::OkStatus();
    }
    VARVE_RETURN_IF_ERROR(lake.ForEachRow(kStored, inlined.relation->id, {}, VersionSet::kBoth,
                                          [&](const VisitedRow& row) {
                                            ++inlined.rows;
                                            inlined.first = std::min(inlined.first, row.begin());
                                            return absl::OkStatus();
                                          }));
    if (inlined.rows == 0) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(InlinedShape shape, FindInlinedShape(lake, table, listing.Key(1)));
    inlined.schema_begin = shape.made_at;
    inlined.columns = std::move(shape.made_for);
    tables.push_back(std::move(inlined));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(kStored, kInlinedDataTables, {table}, VersionSet::kLive, read));
  return tables;
}

}  // namespace varve
