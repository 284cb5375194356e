#include "maintenance/table_files.h"

#include <algorithm>
#include <array>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/file_search.h"
#include "lake/statistics/inlined_values.h"
#include "lake/table_statistics.h"
#include "maintenance/hive_path.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr auto kStored = CommitView::Side::kBefore;

std::optional<int64_t> IntOrNull(const VisitedRow& row, std::string_view column) {
  return row.Value(column).is_null() ? std::nullopt : std::optional(row.Int(column));
}

// Whether its text in a path is the same value under each type that it has had, or can get.
bool IsReadFromPaths(const ColumnHistory& column) {
  static constexpr auto kTypes = std::to_array<std::string_view>(
      {"varchar", "date", "time", "timestamp", "timestamptz", "boolean", "uuid", "float64"});
  const auto is_exact_number = [](const ColumnHistory::Version& version) {
    const std::string& type = version.type;
    return type.starts_with("decimal") || type.starts_with("uint") ||
           (type.starts_with("int") && type != "interval");
  };
  return !column.parent.has_value() &&
         (std::ranges::all_of(column.versions, is_exact_number) ||
          (!column.was_retyped() && std::ranges::count(kTypes, column.type()) > 0));
}

// nullopt: readers may not agree on its value.
std::optional<PathColumn> ReadPathColumn(const StoredFile& file, std::string_view key,
                                         const ColumnHistory& column) {
  if (!IsReadFromPaths(column)) return std::nullopt;
  const ColumnHistory::Version* version = column.At(file.begin);
  if (version == nullptr) version = &column.versions.back();
  auto value = HiveValueOf(file.path, key, TypeFromDeclaration(version->type));
  if (!value.ok()) return std::nullopt;
  // Each type would round a fraction in its own way.
  if (column.was_retyped() && !ParseNumber<int64_t>(value->value_or("0")).has_value())
    return std::nullopt;
  return PathColumn{.name = version->name, .type = version->type, .value = *std::move(value)};
}

absl::Status ReadColumnsInPaths(const CommitView& lake, int64_t table,
                                std::map<int64_t, TableFile>* files) {
  std::map<int64_t, std::map<int64_t, std::string>> names;  // by mapping and column
  ColumnHistories columns;
  for (auto& [id, file] : *files) {
    if (!file.mapping.has_value()) continue;
    const auto [of_mapping, is_new] = names.try_emplace(*file.mapping);
    std::map<int64_t, std::string>& in_path = of_mapping->second;
    if (is_new) {
      VARVE_RETURN_IF_ERROR(lake.ForEachRow(
          kStored, kNameMapping, {*file.mapping}, VersionSet::kLive, [&](const VisitedRow& row) {
            if (row.Value("is_partition") == Datum::Bool(true)) {
              in_path[row.Int("target_field_id")] = row.Text("source_name");
            }
            return absl::OkStatus();
          }));
    }
    if (!in_path.empty() && columns.empty()) {
      VARVE_ASSIGN_OR_RETURN(columns, ReadColumnHistories(lake, kStored, table));
    }
    for (const auto& [column, name] : in_path) {
      std::optional<PathColumn> read;
      if (columns.contains(column)) read = ReadPathColumn(file.data, name, columns.at(column));
      if (read.has_value()) {
        file.path_columns[column] = *std::move(read);
      } else {
        file.obstacle_of_data = StrCat("added files whose paths give no certain value of ", name);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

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

namespace {

using IdRanges = std::vector<std::pair<int64_t, int64_t>>;  // the first and the last id

// Visits the rows whose handles go on from `key` with one of the ids.
absl::Status ForEachRowWithId(const CommitView& lake, RelationId relation, std::vector<Datum> key,
                              const IdRanges& ids, CommitView::Visitor visit) {
  const RelationSchema& schema = *BuiltinRelationById(relation);
  key.emplace_back();
  for (const auto& [first, last] : ids) {
    std::string lower;
    std::string upper;
    key.back() = Datum::Int64(first);
    VARVE_RETURN_IF_ERROR(AppendHandlePrefix(schema, key, &lower));
    key.back() = Datum::Int64(last);
    VARVE_RETURN_IF_ERROR(AppendHandlePrefix(schema, key, &upper));
    VARVE_RETURN_IF_ERROR(lake.ForEachRowInRange(kStored, relation, lower, PrefixSuccessor(upper),
                                                 VersionSet::kBoth, visit));
  }
  return absl::OkStatus();
}

// They are stored key by key.
absl::Status ReadPartitionValues(const CommitView& lake, int64_t table, const IdRanges& ids,
                                 std::map<int64_t, TableFile>* files) {
  const auto add = [&](const VisitedRow& row) {
    const auto file = files->find(row.Key(2));
    if (file == files->end()) return absl::OkStatus();
    if (file->second.partition.values.contains(row.Key(1))) {
      file->second.obstacle_of_data = "added files with several values of one partition key";
    }
    std::optional<std::string>& value = file->second.partition.values[row.Key(1)];
    if (!row.Value("partition_value").is_null()) value = row.Text("partition_value");
    return absl::OkStatus();
  };
  for (int64_t key = INT64_MIN; key < INT64_MAX;) {
    absl::Status found = ForEachRowWithId(lake, kFilePartitionValue, {Datum::Int64(table)},
                                          {{key + 1, INT64_MAX}}, [&](const VisitedRow& row) {
                                            key = row.Key(1);
                                            return absl::CancelledError();
                                          });
    if (!absl::IsCancelled(found)) return found;
    VARVE_RETURN_IF_ERROR(ForEachRowWithId(lake, kFilePartitionValue,
                                           {Datum::Int64(table), Datum::Int64(key)}, ids, add));
  }
  return absl::OkStatus();
}

absl::Status ReadDeleteFiles(const CommitView& lake, const TableDirectories& directories,
                             int64_t table, std::map<int64_t, TableFile>* files) {
  Term of_files{.column = *BuiltinRelationById(kDeleteFile)->columns.Find("data_file_id"),
                .op = Comparison::kIn,
                .constants = Row(files->size())};
  for (size_t i = 0; const auto& [id, file] : *files) of_files.constants.Set(i++, Datum::Int64(id));
  VARVE_RETURN_IF_ERROR(
      ForEachMatchingFile(lake, kDeleteFile, table, of_files, [&](const VisitedRow& row) {
        TableFile& file = files->at(row.Int(of_files.column));
        file.delete_files.push_back(StoredFileOf(row, directories, &file.obstacle_of_deletes));
        return absl::OkStatus();
      }));
  for (auto& [id, file] : *files) std::ranges::sort(file.delete_files, {}, &StoredFile::id);
  return absl::OkStatus();
}

absl::StatusOr<std::map<int64_t, TableFile>> ReadFilesInRanges(const ReadView& view,
                                                               const TableDirectories& directories,
                                                               int64_t table, const IdRanges& ids) {
  const CommitView lake(view.state());
  std::map<int64_t, TableFile> files;
  VARVE_RETURN_IF_ERROR(
      ForEachRowWithId(lake, kDataFile, {Datum::Int64(table)}, ids, [&](const VisitedRow& row) {
        TableFile& file = files[row.Key(1)];
        file.data = StoredFileOf(row, directories, &file.obstacle_of_data);
        file.row_id_start = IntOrNull(row, "row_id_start");
        file.mapping = IntOrNull(row, "mapping_id");
        file.partition.id = IntOrNull(row, "partition_id");
        return absl::OkStatus();
      }));
  if (files.empty()) return files;
  VARVE_RETURN_IF_ERROR(ReadColumnsInPaths(lake, table, &files));
  VARVE_RETURN_IF_ERROR(ReadPartitionValues(lake, table, ids, &files));
  VARVE_RETURN_IF_ERROR(ReadDeleteFiles(lake, directories, table, &files));
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return files;
  VARVE_RETURN_IF_ERROR(
      lake.ForEachRow(kStored, inlined->id, {}, VersionSet::kBoth, [&](const VisitedRow& row) {
        const auto file = files.find(row.Int("file_id"));
        if (file == files.end()) return absl::OkStatus();
        file->second.inlined_deletes.push_back({.handle = std::string(row.version().handle),
                                                .position = row.Int("row_id"),
                                                .begin = row.begin()});
        return absl::OkStatus();
      }));
  return files;
}

}  // namespace

absl::StatusOr<std::map<int64_t, TableFile>> ReadTableFiles(const ReadView& view,
                                                            const TableDirectories& directories,
                                                            int64_t table, int64_t first_id) {
  return ReadFilesInRanges(view, directories, table,
                           {{first_id == 0 ? INT64_MIN : first_id, INT64_MAX}});
}

absl::StatusOr<std::map<int64_t, TableFile>> ReadChosenFiles(const ReadView& view,
                                                             const TableDirectories& directories,
                                                             int64_t table,
                                                             std::vector<int64_t> ids) {
  std::ranges::sort(ids);
  IdRanges ranges;
  for (const int64_t id : ids) {
    if (ranges.empty() || id > SaturatingSum(ranges.back().second, 1)) ranges.emplace_back(id, id);
    ranges.back().second = id;
  }
  return ReadFilesInRanges(view, directories, table, ranges);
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
