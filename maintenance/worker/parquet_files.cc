#include "maintenance/worker/parquet_files.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <span>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "maintenance/worker/parquet_cipher.h"

namespace varve {
namespace {

// A row of parquet_schema(), which lists a tree in preorder.
struct SchemaNode {
  ParquetField field;
  int64_t children = 0;
  bool is_repeated = false;
};

// Unlike those of a struct, its fields have no ids, and differ from file to file.
bool IsVariant(const ParquetField& field) {
  return field.id >= 0 && field.fields.size() >= 2 && field.fields[0].id < 0 &&
         field.fields[0].name == "metadata" && field.fields[1].name == "value";
}

// Leaves out the repeated group between a list or map and its fields.
void TakeFields(int64_t count, std::span<SchemaNode>* nodes, std::vector<ParquetField>* fields) {
  for (; count > 0 && !nodes->empty(); --count) {
    SchemaNode& node = nodes->front();
    *nodes = nodes->subspan(1);
    if (node.is_repeated && node.children > 0 && node.field.id < 0) {
      TakeFields(node.children, nodes, fields);
    } else {
      node.field.is_collection =
          node.children == 1 && !nodes->empty() && nodes->front().is_repeated;
      TakeFields(node.children, nodes, &node.field.fields);
      if (IsVariant(node.field))
        node.field = {.id = node.field.id, .name = node.field.name, .type = "VARIANT"};
      fields->push_back(std::move(node.field));
    }
  }
}

std::string FieldIds(const std::vector<ParquetField>& fields) {
  std::vector<std::string> entries;
  entries.reserve(fields.size());
  for (const ParquetField& field : fields) {
    entries.push_back(StrCat(QuoteSqlString(field.name), ": ",
                             field.fields.empty() ? StrCat(field.id)
                                                  : StrCat("{__duckdb_field_id: ", field.id, ", ",
                                                           FieldIds(field.fields), "}")));
  }
  return StrJoin(entries, ", ");
}

std::string TypeOfField(const ParquetField& field) {
  if (field.fields.empty()) return field.type;
  std::vector<std::string> parts;
  parts.reserve(field.fields.size());
  for (const ParquetField& part : field.fields) {
    parts.push_back((field.is_collection ? "" : QuoteSqlName(part.name) + " ") + TypeOfField(part));
  }
  if (field.is_collection && parts.size() == 1) return parts.front() + "[]";
  return StrCat(field.is_collection ? "MAP(" : "STRUCT(", StrJoin(parts, ", "), ")");
}

void AddStatistics(const std::vector<ParquetField>& fields, const std::string& prefix,
                   const DuckDbCopy& copy, proto::FoldOutput* output) {
  for (const ParquetField& field : fields) {
    const std::string path = prefix + QuoteSqlName(field.name);
    AddStatistics(field.fields, path + ".", copy, output);
    const auto found = copy.statistics.find(path);
    if (!field.fields.empty() || found == copy.statistics.end()) continue;
    const std::map<std::string, std::string>& stated = found->second;
    const auto number = [&](const char* name) {
      return stated.contains(name) ? ParseNumber<int64_t>(stated.at(name)) : std::nullopt;
    };
    const auto is_storable = [&](const char* name) {
      return stated.contains(name) && stated.at(name).find('\0') == std::string::npos;
    };
    proto::FoldStatistics& statistics = *output->add_statistics();
    statistics.set_column_id(field.id);
    statistics.set_is_float32(field.type == "FLOAT");
    statistics.set_bytes(number("column_size_bytes").value_or(0));
    const std::optional<int64_t> nulls = number("null_count");
    const std::optional<int64_t> all = number("num_values");
    if (nulls.has_value() && all.has_value() && *nulls <= *all) {
      statistics.set_nulls(*nulls);
      statistics.set_values(*all - *nulls);
    }
    if (is_storable("min")) statistics.set_min(stated.at("min"));
    if (is_storable("max")) statistics.set_max(stated.at("max"));
    if (stated.contains("has_nan")) statistics.set_contains_nan(stated.at("has_nan") == "true");
  }
}

// `query` has a column of snapshots.
absl::StatusOr<DuckDbCopy> WriteParquet(DuckDbConnection* duckdb, const std::string& query,
                                        const std::string& name, const std::string& options,
                                        proto::FoldFile* file) {
  VARVE_ASSIGN_OR_RETURN(DuckDbCopy copy,
                         duckdb->Copy(query, name, StrCat("FORMAT parquet, ", options)));
  file->Clear();
  file->set_file(name);
  file->set_rows(static_cast<int64_t>(copy.rows));
  file->set_bytes(static_cast<int64_t>(copy.bytes));
  file->set_footer_bytes(static_cast<int64_t>(copy.footer_bytes));
  if (copy.rows == 0) return copy;
  VARVE_RETURN_IF_ERROR(
      duckdb->Query(StrCat("SELECT min(", kSnapshotColumn, "), max(", kSnapshotColumn,
                           "), (SELECT num_row_groups::BIGINT FROM parquet_file_metadata(",
                           QuoteSqlString(name), ")) FROM ", ReadParquet({name})),
                    [&](std::span<const SourceValue> row) {
                      file->set_first_snapshot(row[0].integer);
                      file->set_last_snapshot(row[1].integer);
                      file->set_row_groups(row[2].integer);
                      return absl::OkStatus();
                    }));
  return copy;
}

absl::Status EncryptFile(DuckDbConnection* duckdb, proto::FoldFile* file) {
  if (file->has_encryption_key()) return absl::OkStatus();
  const std::string name = "encrypted-" + file->file();
  VARVE_ASSIGN_OR_RETURN(const EncryptedParquet copy, EncryptParquet(file->file(), name));
  const auto checksum = [&](const std::string& rows) {
    return QueryText(duckdb,
                     "SELECT (count(*), sum(hash(*COLUMNS(*), file_row_number))) FROM " + rows);
  };
  VARVE_ASSIGN_OR_RETURN(const std::string expected, checksum(ReadParquet({file->file()})));
  VARVE_ASSIGN_OR_RETURN(const std::string found,
                         checksum(StrCat("read_parquet(", QuoteSqlString(name),
                                         ", encryption_config = {footer_key_value: from_base64(",
                                         QuoteSqlString(copy.key), ")})")));
  if (found != expected) return absl::InternalError("encryption has changed the rows of a file");
  file->set_file(name);
  file->set_encryption_key(copy.key);
  file->set_bytes(copy.bytes);
  file->set_footer_bytes(copy.footer_bytes);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ParquetLayout> ReadParquetLayout(DuckDbConnection* duckdb, const std::string& file) {
  ParquetLayout layout;
  std::vector<SchemaNode> nodes;
  VARVE_RETURN_IF_ERROR(duckdb->Query(
      StrCat("SELECT coalesce(field_id, -1)::BIGINT, name, if(type IS NULL, '', duckdb_type), "
             "coalesce(num_children, 0)::BIGINT, (repetition_type = 'REPEATED')::BIGINT "
             "FROM parquet_schema(",
             QuoteSqlString(file), ")"),
      [&](std::span<const SourceValue> row) {
        nodes.push_back({.field = {.id = row[0].integer,
                                   .name = std::string(row[1].text),
                                   .type = std::string(row[2].text)},
                         .children = row[3].integer,
                         .is_repeated = row[4].integer != 0});
        return absl::OkStatus();
      }));
  if (nodes.empty()) return absl::FailedPreconditionError("it has no schema");
  std::span<SchemaNode> below_root = std::span(nodes).subspan(1);
  TakeFields(nodes.front().children, &below_root, &layout.columns);
  const auto take = [&](int64_t id, std::string_view name) {
    return std::erase_if(layout.columns, [&](const ParquetField& column) {
             return column.id == id && column.name == name;
           }) > 0;
  };
  layout.has_row_ids = take(kRowIdField, kRowIdColumn);
  layout.has_snapshots = take(kSnapshotField, kSnapshotColumn);
  return layout;
}

std::string NewFileName(std::string_view suffix) {
  return StrCat("ducklake-", TimeOrderedUuid(), suffix, ".parquet");
}

std::string ReadParquet(const std::vector<std::string>& files) {
  assert(!files.empty());
  std::vector<std::string> quoted;
  quoted.reserve(files.size());
  for (const std::string& file : files) quoted.push_back(QuoteSqlString(file));
  return StrCat("read_parquet([", StrJoin(quoted, ", "), "], hive_partitioning = false)");
}

std::string ColumnList(const std::vector<ParquetField>& columns) {
  std::vector<std::string> names;
  names.reserve(columns.size());
  for (const ParquetField& column : columns) names.push_back(QuoteSqlName(column.name));
  return StrJoin(names, ", ");
}

std::string NarrowedColumnList(const std::vector<ParquetField>& columns) {
  std::vector<std::string> items;
  items.reserve(columns.size());
  for (const ParquetField& column : columns) {
    const std::string name = QuoteSqlName(column.name);
    items.push_back(column.fields.empty() ? name
                                          : StrCat(name, "::", TypeOfField(column), " AS ", name));
  }
  return StrJoin(items, ", ");
}

absl::Status WriteDataFile(DuckDbConnection* duckdb, const std::string& query,
                           const std::vector<ParquetField>& columns, const CopyOptions& options,
                           proto::FoldOutput* output) {
  assert(!columns.empty() && output->has_data_name());
  std::string clauses =
      StrCat("FIELD_IDS {", FieldIds(columns), ", ", kRowIdColumn, ": ", kRowIdField, ", ",
             kSnapshotColumn, ": ", kSnapshotField, "}, GEOPARQUET_VERSION 'NONE'");
  for (const auto& [name, value] : options) {
    StrAppend(&clauses, ", ", name, " ", QuoteSqlString(value));
  }
  VARVE_ASSIGN_OR_RETURN(const DuckDbCopy copy, WriteParquet(duckdb, query, output->data_name(),
                                                             clauses, output->mutable_data()));
  AddStatistics(columns, "", copy, output);
  return absl::OkStatus();
}

absl::Status WriteDeleteFile(DuckDbConnection* duckdb, const std::string& query,
                             const std::string& data_path, proto::FoldOutput* output) {
  assert(output->has_delete_name());
  const std::string rows = StrCat("SELECT ", QuoteSqlString(data_path), " AS file_path, * FROM (",
                                  query, ") AS deletes(pos, ", kSnapshotColumn, ") ORDER BY pos");
  const std::string ids = StrCat("FIELD_IDS {file_path: 2147483646, pos: 2147483645, ",
                                 kSnapshotColumn, ": ", kSnapshotField, "}");
  VARVE_RETURN_IF_ERROR(
      WriteParquet(duckdb, rows, output->delete_name(), ids, output->mutable_deletes()).status());
  if (output->deletes().rows() == 0) output->clear_deletes();
  return absl::OkStatus();
}

absl::Status EncryptOutput(DuckDbConnection* duckdb, proto::FoldOutput* output) {
  if (output->has_data()) VARVE_RETURN_IF_ERROR(EncryptFile(duckdb, output->mutable_data()));
  return output->has_deletes() ? EncryptFile(duckdb, output->mutable_deletes()) : absl::OkStatus();
}

absl::StatusOr<std::string> QueryText(DuckDbConnection* duckdb, const std::string& query) {
  std::string text;
  VARVE_RETURN_IF_ERROR(duckdb->Query(StrCat("SELECT #1::VARCHAR FROM (", query, ") LIMIT 1"),
                                      [&](std::span<const SourceValue> row) {
                                        text = row[0].text;
                                        return absl::OkStatus();
                                      }));
  return text;
}

absl::StatusOr<std::vector<int64_t>> QueryNumbers(DuckDbConnection* duckdb,
                                                  const std::string& query) {
  std::vector<int64_t> numbers;
  VARVE_RETURN_IF_ERROR(duckdb->Query(query, [&](std::span<const SourceValue> row) {
    for (const SourceValue& value : row) numbers.push_back(value.integer);
    return absl::OkStatus();
  }));
  return numbers;
}

}  // namespace varve
