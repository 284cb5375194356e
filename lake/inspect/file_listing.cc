// Of listing.h, what is about files.

#include <map>

#include "absl/container/flat_hash_map.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/inspect/listing.h"
#include "relations/inlined_names.h"
#include "relations/relative_path.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct PartitionKey {
  int64_t column_id = 0;
  std::string transform;
};

// What file listings need of one table beside the files themselves.
struct FileContext {
  absl::flat_hash_map<int64_t, int64_t> deletes;             // by data file
  std::map<std::pair<int64_t, int64_t>, PartitionKey> keys;  // by partition and key index
  absl::flat_hash_map<int64_t, std::string> column_names;
  std::map<int64_t, std::map<int64_t, std::string>> values;  // by data file and key index
};

absl::StatusOr<FileContext> ReadFileContext(const ReadView& view, int64_t table_id) {
  FileContext context;
  const ScanOptions of_table{.key_prefix = {Datum::Int64(table_id)}};
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDeleteFile, {"data_file_id", "delete_count"}, of_table,
                 [&](const RowReader& row) { context.deletes[row.Int(0)] += row.Int(1); }));
  if (const RelationRef relation = view.relations().FindByName(InlinedDeleteName(table_id));
      relation != nullptr) {
    VARVE_RETURN_IF_ERROR(ForEachRow(view, relation, {"file_id"}, {},
                                     [&](const RowReader& row) { ++context.deletes[row.Int(0)]; }));
  }
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kFilePartitionValue, {"data_file_id", "partition_key_index", "partition_value"},
      of_table, [&](const RowReader& row) {
        context.values[row.Int(0)][row.Int(1)] = row.IsNull(2) ? "NULL" : std::string(row.Text(2));
      }));
  if (context.values.empty()) {
    return context;
  }
  // A file keeps the partitioning it was written with, which may have been replaced since.
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kPartitionColumn,
                 {"partition_id", "partition_key_index", "column_id", "transform", "table_id"},
                 {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                   if (row.Int(4) == table_id) {
                     context.keys[{row.Int(0), row.Int(1)}] = {
                         .column_id = row.Int(2), .transform = std::string(row.Text(3))};
                   }
                 }));
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kColumn, {"column_id", "column_name"}, of_table,
                 [&](const RowReader& row) { context.column_names[row.Int(0)] = row.Text(1); }));
  return context;
}

// "region=eu, year(ts)=2023"
std::string PartitionText(const FileContext& context, int64_t data_file_id, int64_t partition_id) {
  const auto values = context.values.find(data_file_id);
  if (values == context.values.end()) {
    return "";
  }
  std::vector<std::string> parts;
  for (const auto& [index, value] : values->second) {
    std::string key = StrCat("key ", index);
    const auto it = context.keys.find({partition_id, index});
    if (it != context.keys.end()) {
      const auto name = context.column_names.find(it->second.column_id);
      key = name == context.column_names.end() ? StrCat("column ", it->second.column_id)
                                               : QuotedIfNeeded(name->second);
      if (const std::string& transform = it->second.transform; transform != "identity") {
        // bucket(4) of column v reads bucket(4, v).
        key = transform.ends_with(')')
                  ? StrCat(std::string_view(transform).substr(0, transform.size() - 1), ", ", key,
                           ")")
                  : StrCat(transform, "(", key, ")");
      }
    }
    parts.push_back(StrCat(key, "=", value));
  }
  return StrJoin(parts, ", ");
}

// Whose path continues `base`, if it is relative: the schema or table with this id.
absl::StatusOr<std::string> DirectoryIn(std::string base, const ReadView& view, RelationId relation,
                                        int64_t id) {
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, relation, {"path", "path_is_relative"}, {.key_prefix = {Datum::Int64(id)}},
      [&](const RowReader& row) { base = ResolvePath(base, row.Text(0), row.Bool(1, true)); }));
  return base;
}

}  // namespace

absl::StatusOr<std::string> DataPath(const ReadView& view) {
  std::string data_path;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kMetadata, {"value", "scope"}, {.key_prefix = {Datum::Bytes("data_path")}},
      [&](const RowReader& row) { data_path = row.IsNull(1) ? row.Text(0) : data_path; }));
  return data_path;
}

absl::StatusOr<std::string> SchemaDirectory(const ReadView& view, int64_t schema_id) {
  VARVE_ASSIGN_OR_RETURN(std::string data_path, DataPath(view));
  return DirectoryIn(std::move(data_path), view, kSchema, schema_id);
}

absl::StatusOr<std::string> TableDirectory(const ReadView& view, const TableName& table) {
  VARVE_ASSIGN_OR_RETURN(std::string schema, SchemaDirectory(view, table.schema_id));
  return DirectoryIn(std::move(schema), view, kTable, table.id);
}

absl::Status ListFilesToRead(const ReadView& view, const TableName& table,
                             const std::function<absl::Status(const FileToRead&)>& visit) {
  VARVE_ASSIGN_OR_RETURN(const std::string directory, TableDirectory(view, table));
  const auto up_to = [&](const RowReader& row, size_t partial_max) {
    return row.Int(partial_max) > static_cast<int64_t>(view.snapshot())
               ? std::optional(view.snapshot())
               : std::nullopt;
  };
  absl::flat_hash_map<int64_t, FileToRead> deletes;  // what each data file has of them
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kDeleteFile, {"data_file_id", "path", "path_is_relative", "format", "partial_max"},
      {.key_prefix = {Datum::Int64(table.id)}}, [&](const RowReader& file) {
        deletes[file.Int(0)] = {
            .delete_file = ResolvePath(directory, file.Text(1), file.Bool(2, true)),
            .delete_format = std::string(file.Text(3)),
            .deletes_up_to = up_to(file, 4)};
      }));
  return ForEachRow(view, kDataFile,
                    {"data_file_id", "path", "path_is_relative", "record_count", "file_size_bytes",
                     "partial_max"},
                    {.key_prefix = {Datum::Int64(table.id)}}, [&](const RowReader& file) {
                      const auto found = deletes.find(file.Int(0));
                      FileToRead listing = found == deletes.end() ? FileToRead() : found->second;
                      listing.data_file_id = file.Int(0);
                      listing.path = ResolvePath(directory, file.Text(1), file.Bool(2, true));
                      listing.record_count = file.Int(3);
                      listing.file_size_bytes = file.Int(4);
                      listing.begin = file.begin();
                      listing.rows_up_to = up_to(file, 5);
                      return visit(listing);
                    });
}

absl::Status ListFiles(const ReadView& view, std::string_view name,
                       const std::function<absl::Status(const FileListing&)>& visit) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableName> tables, names->SelectTables(name));
  for (const TableName& table : tables) {
    VARVE_ASSIGN_OR_RETURN(const std::string directory, TableDirectory(view, table));
    VARVE_ASSIGN_OR_RETURN(const FileContext context, ReadFileContext(view, table.id));
    VARVE_RETURN_IF_ERROR(ForEachRow(
        view, kDataFile,
        {"data_file_id", "path", "path_is_relative", "record_count", "file_size_bytes",
         "partition_id"},
        {.key_prefix = {Datum::Int64(table.id)}}, [&](const RowReader& file) {
          const auto deletes = context.deletes.find(file.Int(0));
          return visit({.schema = table.schema,
                        .table = table.name,
                        .path = ResolvePath(directory, file.Text(1), file.Bool(2, true)),
                        .rows = file.Int(3),
                        .bytes = file.Int(4),
                        .deletes = deletes == context.deletes.end() ? 0 : deletes->second,
                        .begin = file.begin(),
                        .partition = PartitionText(context, file.Int(0), file.Int(5, -1))});
        }));
  }
  return absl::OkStatus();
}

}  // namespace varve
