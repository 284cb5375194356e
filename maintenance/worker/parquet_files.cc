#include "maintenance/worker/parquet_files.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <optional>
#include <span>
#include <system_error>
#include <utility>

#include "absl/hash/hash.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "maintenance/worker/parquet_cipher.h"
#include "maintenance/worker/parquet_footer.h"
#include "maintenance/worker/parquet_patch.h"

namespace varve {
namespace {

// A row of parquet_schema(), which lists a tree in preorder.
struct SchemaNode {
  ParquetField field;
  int64_t children = 0;
  bool is_repeated = false;
  std::string annotation;  // the converted type

  bool is_list_or_map() const { return annotation == "LIST" || annotation == "MAP"; }
};

// Unlike those of a struct, its fields have no ids, and differ from file to file.
bool IsVariant(const ParquetField& field) {
  return field.id >= 0 && field.fields.size() >= 2 && field.fields[0].id < 0 &&
         field.fields[0].name == "metadata" && field.fields[1].name == "value";
}

// Takes the children of `parent` from the front of `nodes`, and nests them as DuckDB's reader does:
// a repeated node is a collection, and a group that only wraps a collection or its element is left
// out. So the older lists of one and two levels get the shape of those with three.
std::vector<ParquetField> TakeFields(const SchemaNode& parent, std::span<SchemaNode>* nodes) {
  std::vector<ParquetField> fields;
  while (std::ssize(fields) < parent.children && !nodes->empty()) {
    const SchemaNode& node = nodes->front();
    *nodes = nodes->subspan(1);
    const int64_t id = node.field.id;
    const std::string& name = node.field.name;
    ParquetField& field = fields.emplace_back(node.field);
    field.fields = TakeFields(node, nodes);
    const bool is_wrapper = field.fields.size() == 1 && (node.is_repeated || node.is_list_or_map());
    if (is_wrapper) field = ParquetField(std::move(field.fields.front()));
    if (IsVariant(field)) field = {.id = id, .name = name, .type = std::string(kVariantType)};
    if (node.is_repeated && parent.annotation != "MAP") field = {.fields = {std::move(field)}};
    field.is_collection |= node.is_repeated;
    field.id = id;
    field.name = name;
  }
  return fields;
}

FieldValues ValuesOfColumn(const ParquetField& column, const std::string& file) {
  const std::string name = QuoteSqlName(column.name);
  return {.subquery = StrCat("(SELECT ", name, " AS v FROM ", ReadParquet({file}), ")"),
          .of_row = name};
}

// Of the i-th field of `parent`, which has `values`.
FieldValues ValuesOfChild(const ParquetField& parent, const FieldValues& values, size_t i) {
  const auto member = [i](std::string_view of) {
    return StrCat("struct_extract_at(", of, ", ", i + 1, ")");
  };
  const std::string part = !parent.is_collection       ? member("v")
                           : parent.fields.size() == 1 ? "unnest(v)"
                           : i == 0                    ? "unnest(map_keys(v))"
                                                       : "unnest(map_values(v))";
  FieldValues child{.subquery = StrCat("(SELECT ", part, " AS v FROM ", values.subquery, ")")};
  if (!parent.is_collection && values.of_row.has_value()) child.of_row = member(*values.of_row);
  return child;
}

// `Field` is ParquetField, const or not.
template <typename Field, typename Visit>
absl::Status VisitField(Field& field, const FieldValues& values, const Visit& visit) {
  VARVE_RETURN_IF_ERROR(visit(field, values));
  for (size_t i = 0; i < field.fields.size(); ++i)
    VARVE_RETURN_IF_ERROR(VisitField(field.fields[i], ValuesOfChild(field, values, i), visit));
  return absl::OkStatus();
}

// parquet_schema() takes a geometry for a blob. Only a scan tells its whole type.
absl::Status AddCoordinateSystems(DuckDbConnection* duckdb, const std::string& file,
                                  ParquetField* column) {
  const auto complete = [&](ParquetField& field, const FieldValues& values) -> absl::Status {
    if (field.type != "GEOMETRY") return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(field.type, QueryText(duckdb, StrCat("SELECT typeof((FROM ",
                                                                values.subquery, " LIMIT 0))")));
    return absl::OkStatus();
  };
  return VisitField(*column, ValuesOfColumn(*column, file), complete);
}

// DuckDB 1.5 probes those of blobs, floats and intervals with other bits than it has stored.
bool HasUnprovenBloomFilter(const parquet::Leaf& leaf) {
  return leaf.type != "INTEGER" && leaf.type != "BIGINT" && leaf.type != "VARCHAR";
}

// A delete file with these is small, and has the dictionaries of its snapshots in plain bytes.
constexpr std::string_view kRedatableOptions =
    ", PARQUET_VERSION V2, COMPRESSION uncompressed, WRITE_BLOOM_FILTER false";
constexpr size_t kSnapshotLeafOfDeletes = 2;
constexpr std::string_view kDeleteFieldIds = "file_path: 2147483646, pos: 2147483645";

// `query` has a column of snapshots, which `field_ids` lacks. `options` begin with a comma.
absl::Status WriteParquet(DuckDbConnection* duckdb, const std::string& query,
                          const std::string& name, std::string_view field_ids,
                          std::string_view options, std::optional<int64_t> only_snapshot,
                          proto::FoldFile* file) {
  const bool has_snapshots = !only_snapshot.has_value();
  VARVE_ASSIGN_OR_RETURN(
      const DuckDbCopy copy,
      duckdb->Copy(has_snapshots
                       ? query
                       : StrCat("SELECT * EXCLUDE (", kSnapshotColumn, ") FROM (", query, ")"),
                   name,
                   StrCat("FORMAT parquet, FIELD_IDS {", field_ids,
                          has_snapshots ? StrCat(", ", kSnapshotColumn, ": ", kSnapshotField) : "",
                          "}", options)));
  file->Clear();
  file->set_file(name);
  if (copy.rows == 0) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const int64_t shrunk,
                         parquet::File::RemoveBloomFilters(name, HasUnprovenBloomFilter));
  file->set_rows(static_cast<int64_t>(copy.rows));
  file->set_bytes(static_cast<int64_t>(copy.bytes) - shrunk);
  file->set_footer_bytes(static_cast<int64_t>(copy.footer_bytes) - shrunk);
  file->set_has_snapshots(has_snapshots);
  const std::string range = has_snapshots
                                ? StrCat("min(", kSnapshotColumn, "), max(", kSnapshotColumn,
                                         ") FROM ", ReadParquet({name}))
                                : StrCat(*only_snapshot, "::BIGINT, ", *only_snapshot, "::BIGINT");
  return duckdb->Query(
      StrCat("SELECT *, (SELECT num_row_groups::BIGINT FROM parquet_file_metadata(",
             QuoteSqlString(name), ")) FROM (SELECT ", range, ")"),
      [&](std::span<const SourceValue> row) {
        file->set_first_snapshot(row[0].integer);
        file->set_last_snapshot(row[1].integer);
        file->set_row_groups(row[2].integer);
        return absl::OkStatus();
      });
}

// Redates a copy of the delete file `from` without decoding its rows. False: it has no such form.
absl::StatusOr<bool> PatchSnapshots(DuckDbConnection* duckdb, const std::string& from,
                                    int64_t first, int64_t by, proto::FoldOutput* output) {
  const std::string& name = output->delete_name();
  std::error_code error;
  if (!std::filesystem::copy_file(from, name, error)) {
    return absl::UnavailableError("the worker cannot write a file");
  }
  const auto move = [&](int64_t snapshot) { return snapshot < first ? snapshot : snapshot + by; };
  VARVE_ASSIGN_OR_RETURN(const bool is_patched,
                         parquet::MapIntegersInPlace(name, kSnapshotLeafOfDeletes, move));
  if (!is_patched) return false;
  VARVE_ASSIGN_OR_RETURN(parquet::File patched, parquet::File::Open(name));
  VARVE_ASSIGN_OR_RETURN(const std::string footer, patched.ReadFooter());
  proto::FoldFile& file = *output->mutable_deletes();
  file.set_file(name);
  file.clear_encryption_key();
  file.set_bytes(patched.size());
  file.set_footer_bytes(std::ssize(footer));
  file.set_first_snapshot(move(file.first_snapshot()));
  file.set_last_snapshot(move(file.last_snapshot()));
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<int64_t> found,
      QueryNumbers(duckdb, "SELECT min(#3), max(#3) FROM " + ReadParquet({name})));
  if (found == std::vector{file.first_snapshot(), file.last_snapshot()}) return true;
  return absl::InternalError("a delete file has not got its new snapshots");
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

const ParquetField* FindField(const std::vector<ParquetField>& fields, int64_t id) {
  const auto found = std::ranges::find(fields, id, &ParquetField::id);
  return found == fields.end() ? nullptr : &*found;
}

bool ParquetField::HasShapeOf(const ParquetField& other) const {
  return id == other.id && type == other.type && is_collection == other.is_collection &&
         std::ranges::equal(fields, other.fields, [](const auto& one, const auto& another) {
           return one.name == another.name && one.HasShapeOf(another);
         });
}

bool ParquetField::HasType(std::string_view of_leaf) const {
  return type == of_leaf || std::ranges::any_of(fields, [&](const ParquetField& field) {
           return field.HasType(of_leaf);
         });
}

absl::StatusOr<ParquetLayout> ReadParquetLayout(DuckDbConnection* duckdb, const std::string& file) {
  ParquetLayout layout;
  std::vector<SchemaNode> nodes;
  int64_t leaves = 0;
  VARVE_RETURN_IF_ERROR(duckdb->Query(
      StrCat("SELECT coalesce(field_id, -1)::BIGINT, name, CASE WHEN type IS NULL THEN '' "
             "WHEN starts_with(logical_type, 'Geometry') THEN 'GEOMETRY' "
             "ELSE rtrim(duckdb_type, '[]') END, "  // DuckDB 2.0 calls a repeated leaf a list
             "coalesce(num_children, 0)::BIGINT, (repetition_type = 'REPEATED')::BIGINT, "
             "coalesce(converted_type, '') FROM parquet_schema(",
             QuoteSqlString(file), ")"),
      [&](std::span<const SourceValue> row) {
        nodes.push_back({.field = {.id = row[0].integer,
                                   .name = std::string(row[1].text),
                                   .type = std::string(row[2].text),
                                   .leaf = row[3].integer == 0 ? leaves++ : -1},
                         .children = row[3].integer,
                         .is_repeated = row[4].integer != 0,
                         .annotation = std::string(row[5].text)});
        layout.schema_hash = absl::HashOf(layout.schema_hash, row[1].text, row[2].text);
        return absl::OkStatus();
      }));
  if (nodes.empty()) return absl::FailedPreconditionError("it has no schema");
  std::span<SchemaNode> below_root = std::span(nodes).subspan(1);
  layout.columns = TakeFields(nodes.front(), &below_root);
  for (ParquetField& column : layout.columns) {
    VARVE_RETURN_IF_ERROR(AddCoordinateSystems(duckdb, file, &column));
  }
  const auto take = [&](int64_t id, std::string_view name, int64_t* leaf) {
    const auto column = std::ranges::find(layout.columns, id, &ParquetField::id);
    if (column == layout.columns.end() || column->name != name) return false;
    *leaf = column->leaf;
    layout.columns.erase(column);
    return true;
  };
  layout.has_row_ids = take(kRowIdField, kRowIdColumn, &layout.row_id_leaf);
  layout.has_snapshots = take(kSnapshotField, kSnapshotColumn, &layout.snapshot_leaf);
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

std::string TypedTextOfVariant(std::string_view value) {
  return StrCat("if(", value, " IS NULL, NULL, variant_to_parquet_variant(variant_normalize(",
                value, "))::VARCHAR)");
}

// Of the plain types, DuckDB reads only milliseconds as another one.
std::string TypedColumn(const ParquetField& column) {
  const std::string name = QuoteSqlName(column.name);
  return column.fields.empty() && column.type != "TIMESTAMP_MS"
             ? name
             : StrCat(name, "::", TypeOfField(column));
}

absl::Status ForEachField(
    const ParquetField& column, const std::string& file,
    absl::FunctionRef<absl::Status(const ParquetField& field, const FieldValues& values)> visit) {
  return VisitField(column, ValuesOfColumn(column, file), visit);
}

void DisableDictionaries(CopyOptions* options) {
  (*options)["dictionary_size_limit"] = "0";
}

absl::Status WriteDataFile(DuckDbConnection* duckdb, const std::string& query,
                           const std::vector<ParquetField>& columns, const CopyOptions& options,
                           proto::FoldOutput* output, std::optional<int64_t> only_snapshot) {
  assert(!columns.empty() && output->has_data_name());
  std::string clauses = ", GEOPARQUET_VERSION 'NONE'";
  for (const auto& [name, value] : options) {
    StrAppend(&clauses, ", ", name, " ", QuoteSqlString(value));
  }
  return WriteParquet(duckdb, query, output->data_name(),
                      StrCat(FieldIds(columns), ", ", kRowIdColumn, ": ", kRowIdField), clauses,
                      only_snapshot, output->mutable_data());
}

absl::Status WriteDeleteFile(DuckDbConnection* duckdb, const std::string& query,
                             const std::string& data_path, proto::FoldOutput* output,
                             std::optional<int64_t> only_snapshot, bool may_be_redated) {
  assert(output->has_delete_name());
  const std::string rows = StrCat("SELECT ", QuoteSqlString(data_path), " AS file_path, * FROM (",
                                  query, ") AS deletes(pos, ", kSnapshotColumn, ") ORDER BY pos");
  VARVE_RETURN_IF_ERROR(
      WriteParquet(duckdb, rows, output->delete_name(), kDeleteFieldIds,
                   may_be_redated && !only_snapshot.has_value() ? kRedatableOptions : "",
                   only_snapshot, output->mutable_deletes()));
  if (output->deletes().rows() == 0) output->clear_deletes();
  return absl::OkStatus();
}

absl::Status RedateDeleteFile(DuckDbConnection* duckdb, int64_t first, int64_t by,
                              proto::FoldOutput* output) {
  assert(output->has_deletes() && output->deletes().has_snapshots());
  const bool is_encrypted = output->deletes().has_encryption_key();
  const std::string old_name = output->delete_name();
  output->set_delete_name(NewFileName("-delete"));
  VARVE_ASSIGN_OR_RETURN(const bool is_patched,
                         PatchSnapshots(duckdb, old_name, first, by, output));
  if (!is_patched) {
    const std::string rows = StrCat("SELECT file_path, pos, if(#3 < ", first, ", #3, #3 + ", by,
                                    ") AS ", kSnapshotColumn, " FROM ", ReadParquet({old_name}));
    VARVE_RETURN_IF_ERROR(WriteParquet(duckdb, rows, output->delete_name(), kDeleteFieldIds,
                                       kRedatableOptions, std::nullopt, output->mutable_deletes()));
  }
  return is_encrypted ? EncryptFile(duckdb, output->mutable_deletes()) : absl::OkStatus();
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
