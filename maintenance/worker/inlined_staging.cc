#include "maintenance/worker/inlined_staging.h"

#include <algorithm>
#include <cassert>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/codec/inlined_value.h"
#include "maintenance/column_trees.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {
namespace {

constexpr size_t kFirstValue = 2;  // after the row id and the snapshot
// A file holds this value exactly, as a double, but DuckDB 1.5 cannot convert that back.
constexpr std::string_view kLeastHugeint = "-170141183460469231731687303715884105728";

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

// Returns the query for the loaded rows, with an expression for each column.
std::string RowsWith(const std::vector<std::string>& values) {
  return StrCat("SELECT ", StrJoin(values, ", "), ", c0 AS ", kRowIdColumn, ", c1 AS ",
                kSnapshotColumn, " FROM varve_rows");
}

absl::Status WriteStagedFile(DuckDbConnection* duckdb, const proto::FoldInput& input,
                             const std::string& query) {
  std::vector<ParquetField> fields;
  for (const proto::FoldColumn& column : input.columns()) fields.push_back(FieldOf(column));
  proto::FoldOutput staged;
  staged.set_data_name(input.file());
  CopyOptions options;
  DisableDictionaries(&options);
  return WriteDataFile(duckdb, query, fields, options, &staged);
}

absl::Status StageValues(DuckDbConnection* duckdb, const proto::FoldInput& input,
                         std::set<int64_t>* inexact) {
  std::vector<std::string> values;
  std::string first_changed = "CASE";
  for (const proto::FoldColumn& column : input.columns()) {
    const ColumnTree tree = TreeOf(column);
    if (duckdb->version().starts_with("1.")) {
      for (const proto::FoldInlinedRow& row : input.inlined_rows()) {
        VARVE_RETURN_IF_ERROR(
            CheckReadableByDuckDb1(tree, row.values(static_cast<int>(values.size())).text()));
      }
    }
    VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(tree));
    const std::string bytes = StrCat("c", kFirstValue + values.size());
    const std::string name = QuoteSqlName(column.name());
    VARVE_ASSIGN_OR_RETURN(
        const std::string value,
        DecodeInlinedSql(tree, IsBinaryType(tree.type) ? bytes : StrCat("decode(", bytes, ")")));
    values.push_back(StrCat(value, " AS ", name));
    // As text, because '1 month' equals '30 days', and -0.0 equals 0.0.
    const auto text_of = [&](const std::string& typed) {
      return StrCat("(", ReplaceVariantsSql(tree, typed, TypedTextOfVariant), ")::VARCHAR");
    };
    StrAppend(&first_changed, " WHEN ", text_of("given." + name), " IS DISTINCT FROM ",
              text_of(StrCat("TRY_CAST(written.", name, " AS ", type, ")")), " THEN ",
              QuoteSqlString(column.name()));
    if (type.find("HUGEINT") != std::string::npos) {
      StrAppend(&first_changed, " WHEN contains(", text_of("given." + name), ", '", kLeastHugeint,
                "') THEN ", QuoteSqlString(column.name()));
    }
  }
  const std::string given = RowsWith(values);
  VARVE_RETURN_IF_ERROR(WriteStagedFile(duckdb, input, given));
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

// Writes the rows with NULL for every value, and marks them all as inexact.
absl::Status StageWithoutValues(DuckDbConnection* duckdb, const proto::FoldInput& input,
                                std::set<int64_t>* inexact) {
  std::vector<std::string> values;
  for (const proto::FoldColumn& column : input.columns()) {
    VARVE_ASSIGN_OR_RETURN(const std::string type,
                           DuckDbTypeOf(WithVariantsAsBlobs(TreeOf(column))));
    values.push_back(StrCat("NULL::", type, " AS ", QuoteSqlName(column.name())));
  }
  for (int position = 0; position < input.inlined_rows_size(); ++position) {
    inexact->insert(position);
  }
  return WriteStagedFile(duckdb, input, RowsWith(values));
}

}  // namespace

ParquetField FieldOf(const proto::FoldColumn& column) {
  ParquetField field{.id = column.id(), .name = column.name()};
  for (const proto::FoldColumn& inner : column.fields()) field.fields.push_back(FieldOf(inner));
  return field;
}

absl::StatusOr<std::string> DuckDbTypeOf(const proto::FoldColumn& column) {
  return DuckDbTypeOf(TreeOf(column));
}

absl::Status StageInlinedRows(DuckDbConnection* duckdb, const proto::FoldInput& input,
                              std::set<int64_t>* inexact) {
  assert(!input.columns().empty());
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DuckDbRows> texts, LoadTexts(duckdb, input));
  absl::Status status = StageValues(duckdb, input, inexact);
  // Parquet cannot take some values at all, such as a negative interval or a nested variant.
  return status.ok() || inexact == nullptr ? status : StageWithoutValues(duckdb, input, inexact);
}

}  // namespace varve
