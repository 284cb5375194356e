#include "maintenance/worker/inlined_staging.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {
namespace {

constexpr size_t kFirstValue = 2;  // after the row id and the snapshot

absl::StatusOr<std::unique_ptr<DuckDbRows>> LoadTexts(DuckDbConnection* duckdb,
                                                      const proto::FoldInput& input) {
  std::vector<DuckDbRows::Column> columns(kFirstValue, DuckDbRows::Column::kInteger);
  columns.resize(kFirstValue + input.columns().size(), DuckDbRows::Column::kBytes);
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DuckDbRows> rows, DuckDbRows::Create(duckdb, columns));
  for (const proto::FoldInlinedRow& row : input.inlined_rows()) {
    assert(row.values_size() == input.columns_size());
    rows->SetInteger(0, row.row_id());
    rows->SetInteger(1, row.begin());
    size_t column = kFirstValue;
    for (const proto::FoldValue& value : row.values()) {
      if (value.has_text()) rows->SetBytes(column, value.text());
      ++column;
    }
    VARVE_RETURN_IF_ERROR(rows->EndRow());
  }
  VARVE_RETURN_IF_ERROR(rows->Flush());
  return rows;
}

}  // namespace

ParquetField FieldOf(const proto::FoldColumn& column) {
  ParquetField field{.id = column.id(), .name = column.name()};
  for (const proto::FoldColumn& inner : column.fields()) field.fields.push_back(FieldOf(inner));
  return field;
}

absl::StatusOr<std::string> DuckDbTypeOf(const proto::FoldColumn& column) {
  static const auto& renamed = *new std::map<std::string_view, std::string_view>{
      {"int8", "TINYINT"},     {"int16", "SMALLINT"},  {"int32", "INTEGER"},
      {"int64", "BIGINT"},     {"int128", "HUGEINT"},  {"uint8", "UTINYINT"},
      {"uint16", "USMALLINT"}, {"uint32", "UINTEGER"}, {"uint64", "UBIGINT"},
      {"uint128", "UHUGEINT"}, {"float32", "FLOAT"},   {"float64", "DOUBLE"},
      {"null", "\"NULL\""}};
  const std::string& type = column.type();
  std::vector<std::string> fields;
  for (const proto::FoldColumn& field : column.fields()) {
    VARVE_ASSIGN_OR_RETURN(const std::string of_field, DuckDbTypeOf(field));
    fields.push_back(type == "struct" ? StrCat(QuoteSqlName(field.name()), " ", of_field)
                                      : of_field);
  }
  if (type == "list" && fields.size() == 1) return fields.front() + "[]";
  if (type == "struct" || type == "map") return StrCat(type, "(", StrJoin(fields, ", "), ")");
  if (renamed.contains(type)) return std::string(renamed.at(type));
  if (type.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_(), ") == std::string::npos) {
    return type;
  }
  return absl::FailedPreconditionError(StrCat("column ", column.name(), " has an unknown type"));
}

absl::Status StageInlinedRows(DuckDbConnection* duckdb, const proto::FoldInput& input,
                              std::set<int64_t>* inexact) {
  assert(!input.columns().empty());
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DuckDbRows> texts, LoadTexts(duckdb, input));
  std::vector<ParquetField> fields;
  std::vector<std::string> values;
  std::string first_changed = "CASE";
  for (const proto::FoldColumn& column : input.columns()) {
    VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(column));
    const std::string bytes = StrCat("c", kFirstValue + fields.size());
    const std::string name = QuoteSqlName(column.name());
    values.push_back(StrCat(column.type() == "blob" ? bytes : StrCat("decode(", bytes, ")::", type),
                            " AS ", name));
    // As text, because '1 month' equals '30 days', and -0.0 equals 0.0.
    StrAppend(&first_changed, " WHEN given.", name, "::VARCHAR IS DISTINCT FROM TRY_CAST(written.",
              name, " AS ", type, ")::VARCHAR THEN ", QuoteSqlString(column.name()));
    fields.push_back(FieldOf(column));
  }
  const std::string given = StrCat("SELECT ", StrJoin(values, ", "), ", c0 AS ", kRowIdColumn,
                                   ", c1 AS ", kSnapshotColumn, " FROM varve_rows");
  proto::FoldOutput staged;
  staged.set_data_name(input.file());
  CopyOptions options;
  DisableDictionaries(&options);
  VARVE_RETURN_IF_ERROR(WriteDataFile(duckdb, given, fields, options, &staged));
  return duckdb->Query(
      StrCat("FROM (SELECT row_number() OVER () - 1, ", first_changed, " END AS changed FROM (",
             given, ") AS given POSITIONAL JOIN ", ReadParquet({input.file()}),
             " AS written) WHERE changed IS NOT NULL"),
      [&](std::span<const SourceValue> row) {
        if (inexact == nullptr) {
          return absl::FailedPreconditionError(
              StrCat("Parquet would change a value of column ", row[1].text));
        }
        inexact->insert(row[0].integer);
        return absl::OkStatus();
      });
}

}  // namespace varve
