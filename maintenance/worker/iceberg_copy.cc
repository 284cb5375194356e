#include "maintenance/worker/iceberg_copy.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/inlined_staging.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/parquet_footer.h"
#include "maintenance/worker/row_digests.h"

namespace varve {
namespace {

proto::FoldColumn WithServedTypes(proto::FoldColumn column) {
  if (column.has_served_type()) column.set_type(column.served_type());
  for (proto::FoldColumn& field : *column.mutable_fields()) field = WithServedTypes(field);
  return column;
}

absl::Status RefuseColumn(const proto::FoldColumn& column, std::string_view cause) {
  return absl::FailedPreconditionError(StrCat("column ", column.name(), " ", cause));
}

absl::StatusOr<std::string> ConvertLeaf(const proto::FoldColumn& column, std::string_view stored,
                                        const std::string& value) {
  const bool has_zone =
      absl::StrContains(ToAbsl(stored), "ZONE") || absl::StrContains(ToAbsl(stored), "TZ");
  if (!stored.empty() && column.type().starts_with("timestamp") &&
      has_zone != (column.type() == "timestamptz")) {
    return RefuseColumn(column, "has values that depend on the reader's time zone");
  }
  VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(column));
  VARVE_ASSIGN_OR_RETURN(const std::string served_type, DuckDbTypeOf(WithServedTypes(column)));
  const std::string read = StrCat("CAST(", value, " AS ", type, ")");
  std::string served = StrCat("CAST(", read, " AS ", served_type, ")");
  const auto refuse = [&](const std::string& condition, std::string_view cause) {
    served = StrCat("CASE WHEN ", condition, " THEN error(",
                    QuoteSqlString(StrCat("column ", column.name(), " has a value ", cause)),
                    ") ELSE ", served, " END");
  };
  constexpr std::string_view kOutOfRange = "that is out of Iceberg's range";
  if (column.type() == "timestamp_ns") {
    refuse(StrCat("epoch_ns(", read, ") % 1000 <> 0"), "with nanoseconds, which Iceberg lacks");
  }
  // DuckDB 1.5 and 2.0 round these in different ways.
  if (column.type().starts_with("timestamp") && stored.starts_with("TIMESTAMP")) {
    refuse(StrCat("CAST(", read, " AS ", stored, ") <> ", value), "with more digits than its type");
  }
  if (column.type() == "date" || column.type().starts_with("timestamp")) {
    refuse(StrCat(read, " IN ('infinity', '-infinity')"), kOutOfRange);
  } else if (column.type() == "time") {
    refuse(StrCat(read, " = '24:00:00'"), kOutOfRange);
  } else if (column.type().ends_with("int128")) {
    refuse(StrCat(read, " IS NOT NULL AND TRY_", served, " IS NULL"), kOutOfRange);
  }
  return served;
}

using PathColumns = google::protobuf::RepeatedPtrField<proto::FoldColumn>;

// `stored` describes `value`. Null: the file lacks the column. A column or a field that is
// `in_path` has the value of the file's folder in every row.
absl::StatusOr<std::string> Convert(const proto::FoldColumn& column, const ParquetField* stored,
                                    const std::string& value, const PathColumns& in_path) {
  const auto constant = std::ranges::find(in_path, column.id(), &proto::FoldColumn::id);
  if (stored == nullptr || constant != in_path.end()) {
    const proto::FoldColumn& given = constant != in_path.end() ? *constant : column;
    VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(column));
    const ParquetField whole = FieldOf(column);
    return Convert(
        column, &whole,
        StrCat(given.has_initial_default() ? QuoteSqlString(given.initial_default()) : "NULL",
               "::", type),
        PathColumns());
  }
  const bool is_struct = column.type() == "struct";
  if (column.fields().empty() != stored->fields.empty() ||
      (!is_struct && column.fields_size() != std::ssize(stored->fields))) {
    return RefuseColumn(column, "is nested in another way than in the table");
  }
  if (column.fields().empty()) return ConvertLeaf(column, stored->type, value);
  const std::string item = StrCat("_varve_item", column.id());
  std::vector<std::string> parts;
  for (int i = 0; i < column.fields_size(); ++i) {
    const proto::FoldColumn& field = column.fields(i);
    const ParquetField* const inner =
        is_struct ? FindField(stored->fields, field.id()) : &stored->fields[i];
    const std::string part = inner == nullptr || column.type() == "list"
                                 ? item
                                 : StrCat("struct_extract_at(", is_struct ? value : item, ", ",
                                          inner - stored->fields.data() + 1, ")");
    VARVE_ASSIGN_OR_RETURN(const std::string converted, Convert(field, inner, part, in_path));
    if (column.type() == "list") {
      return StrCat("list_transform(", value, ", lambda ", item, ": ", converted, ")");
    }
    parts.push_back(StrCat(QuoteSqlName(field.name()), " := ", converted));
  }
  const std::string packed = StrCat("struct_pack(", StrJoin(parts, ", "), ")");
  if (is_struct) return StrCat("CASE WHEN ", value, " IS NOT NULL THEN ", packed, " END");
  return StrCat("map_from_entries(list_transform(map_entries(", value, "), lambda ", item, ": ",
                packed, "))");
}

absl::StatusOr<std::string> QueryOfCopy(const proto::IcebergCopy& job,
                                        const ParquetLayout& layout) {
  const auto& in_path = job.input().path_columns();
  std::vector<std::string> items;
  for (const proto::FoldColumn& column : job.columns()) {
    const ParquetField* const stored = FindField(layout.columns, column.id());
    const std::string value = stored == nullptr ? "" : "_varve_file." + QuoteSqlName(stored->name);
    VARVE_ASSIGN_OR_RETURN(const std::string item, Convert(column, stored, value, in_path));
    items.push_back(StrCat(item, " AS ", QuoteSqlName(column.name())));
  }
  return StrCat("SELECT ", StrJoin(items, ", "), " FROM ", ReadParquet({job.input().file()}),
                " AS _varve_file WHERE true",
                job.has_after() ? StrCat(" AND ", kSnapshotColumn, " > ", job.after()) : "",
                job.has_until() ? StrCat(" AND ", kSnapshotColumn, " <= ", job.until()) : "");
}

void AssignTypesOfLeaves(std::span<const parquet::Leaf> leaves, std::vector<ParquetField>* fields) {
  for (ParquetField& field : *fields) {
    AssignTypesOfLeaves(leaves, &field.fields);
    const bool is_leaf = field.leaf >= 0 && field.leaf < std::ssize(leaves);
    if (is_leaf) field.type = leaves[field.leaf].type;
  }
}

// Those that `others` has with the same type.
std::vector<ParquetField> CommonLeaves(const std::vector<ParquetField>& fields,
                                       const std::vector<ParquetField>& others) {
  std::vector<ParquetField> common;
  for (ParquetField field : fields) {
    const ParquetField* const other = FindField(others, field.id);
    if (other == nullptr) continue;
    const bool is_same_leaf =
        field.fields.empty() && !field.type.empty() && field.type == other->type;
    field.fields = CommonLeaves(field.fields, other->fields);
    if (is_same_leaf || !field.fields.empty()) common.push_back(std::move(field));
  }
  return common;
}

// It depends on the order of the rows, to which position deletes refer.
absl::StatusOr<uint64_t> DigestInOrder(const proto::IcebergCopy& job, const std::string& file,
                                       const ParquetLayout& layout) {
  constexpr uint64_t kPrime = 0x100'0000'01b3;
  uint64_t digest = 0;
  const auto add = [&](const DigestedRows& rows) {
    for (size_t i = 0; i < rows.digests.size(); ++i) {
      const bool is_left_out =
          layout.has_snapshots && ((job.has_after() && rows.snapshots[i] <= job.after()) ||
                                   (job.has_until() && rows.snapshots[i] > job.until()));
      if (!is_left_out) digest = digest * kPrime + rows.digests[i] + 1;
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(DigestRows(file, layout, add).status());
  return digest;
}

absl::StatusOr<bool> HasSameBits(DuckDbConnection* duckdb, const proto::IcebergCopy& job,
                                 ParquetLayout source, const std::string& file) {
  VARVE_ASSIGN_OR_RETURN(ParquetLayout copy, ReadParquetLayout(duckdb, file));
  VARVE_RETURN_IF_ERROR(AssignStoredTypes(job.input().file(), &source.columns));
  VARVE_RETURN_IF_ERROR(AssignStoredTypes(file, &copy.columns));
  source.columns = CommonLeaves(source.columns, copy.columns);
  copy.columns = CommonLeaves(copy.columns, source.columns);
  VARVE_ASSIGN_OR_RETURN(const uint64_t expected, DigestInOrder(job, job.input().file(), source));
  VARVE_ASSIGN_OR_RETURN(const uint64_t found, DigestInOrder(job, file, copy));
  return found == expected;
}

}  // namespace

absl::Status AssignStoredTypes(const std::string& file, std::vector<ParquetField>* columns) {
  VARVE_ASSIGN_OR_RETURN(const parquet::File opened, parquet::File::Open(file));
  AssignTypesOfLeaves(opened.leaves(), columns);
  return absl::OkStatus();
}

absl::StatusOr<DuckDbCopy> WriteIcebergCopy(DuckDbConnection* duckdb, const proto::IcebergCopy& job,
                                            const std::string& file) {
  assert(!job.columns().empty());
  const proto::FoldInput& input = job.input();
  if (!input.columns().empty()) VARVE_RETURN_IF_ERROR(StageInlinedRows(duckdb, input));
  VARVE_ASSIGN_OR_RETURN(const ParquetLayout layout, ReadMappedLayout(duckdb, input));
  const auto lacks_id = [](const ParquetField& column) { return column.id < 0; };
  if (input.mapping().empty() && input.path_columns().empty() &&
      std::ranges::any_of(layout.columns, lacks_id)) {
    return absl::FailedPreconditionError("its columns have no field ids");
  }
  VARVE_ASSIGN_OR_RETURN(const std::string query, QueryOfCopy(job, layout));
  std::vector<ParquetField> fields;
  for (const proto::FoldColumn& column : job.columns()) fields.push_back(FieldOf(column));
  // A dictionary takes one NaN for another.
  for (const std::string_view encoding : {"", ", DICTIONARY_SIZE_LIMIT 0"}) {
    VARVE_ASSIGN_OR_RETURN(const DuckDbCopy copy,
                           duckdb->Copy(query, file,
                                        StrCat("FORMAT parquet, WRITE_BLOOM_FILTER false, "
                                               "ROW_GROUP_SIZE_BYTES '32MB', FIELD_IDS {",
                                               FieldIds(fields), "}", encoding)));
    VARVE_ASSIGN_OR_RETURN(const bool is_exact, HasSameBits(duckdb, job, layout, file));
    if (is_exact) return copy;
  }
  return absl::FailedPreconditionError("a copy would change the bits of a value");
}

}  // namespace varve
