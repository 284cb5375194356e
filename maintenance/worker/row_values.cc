#include "maintenance/worker/row_values.h"

#include <algorithm>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/inlined_staging.h"

namespace varve {
namespace {

absl::StatusOr<std::string> TextOfValue(const proto::FoldColumn& column, const ParquetField* stored,
                                        const std::string& value);

// Fields are found by id, as DuckLake finds them. An empty `parent` stands for the row.
absl::StatusOr<std::string> TextOfFields(const FoldColumns& columns,
                                         const std::vector<ParquetField>& fields,
                                         const std::string& parent) {
  std::vector<std::string> texts;
  for (const proto::FoldColumn& column : columns) {
    const auto field = std::ranges::find(fields, column.id(), &ParquetField::id);
    const ParquetField* const stored = field == fields.end() ? nullptr : &*field;
    const std::string name = stored == nullptr ? "" : stored->name;
    const std::string value =
        parent.empty() ? QuoteSqlName(name)
                       : StrCat("struct_extract(", parent, ", ", QuoteSqlString(name), ")");
    VARVE_ASSIGN_OR_RETURN(texts.emplace_back(), TextOfValue(column, stored, value));
  }
  return StrCat("[", StrJoin(texts, ", "), "]::VARCHAR");
}

// As text, because '1 month' equals '30 days', and -0.0 equals 0.0.
absl::StatusOr<std::string> TextOfValue(const proto::FoldColumn& column, const ParquetField* stored,
                                        const std::string& value) {
  if (stored == nullptr && !column.has_initial_default()) return "NULL::VARCHAR";
  if (stored == nullptr || column.fields().empty()) {
    VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(column));
    const std::string given = stored == nullptr ? QuoteSqlString(column.initial_default()) : value;
    return StrCat("coalesce(TRY_CAST(", given, " AS ", type, ")::VARCHAR, ", given, "::VARCHAR)");
  }
  if (column.type() == "struct") {
    VARVE_ASSIGN_OR_RETURN(const std::string fields,
                           TextOfFields(column.fields(), stored->fields, value));
    return StrCat("CASE WHEN ", value, " IS NOT NULL THEN ", fields, " END");
  }
  if (std::ssize(stored->fields) != column.fields_size()) return value + "::VARCHAR";
  const bool is_map = column.type() == "map";
  const std::string item = StrCat("_varve_item", column.id());
  std::vector<std::string> parts;
  for (int i = 0; i < column.fields_size(); ++i) {
    const std::string part =
        is_map ? StrCat("struct_extract(", item, i == 0 ? ", 'key')" : ", 'value')") : item;
    VARVE_ASSIGN_OR_RETURN(parts.emplace_back(),
                           TextOfValue(column.fields(i), &stored->fields[i], part));
  }
  return StrCat("list_transform(", is_map ? "map_entries(" : "(", value, "), lambda ", item, ": [",
                StrJoin(parts, ", "), "]::VARCHAR)::VARCHAR");
}

}  // namespace

absl::Status RowValues::Digest(const std::string& rows, const FoldColumns& columns) const {
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      StrCat("CREATE OR REPLACE TABLE wanted AS ", rows,
             "; CREATE OR REPLACE TABLE digests (input BIGINT, pos BIGINT, digest UHUGEINT)")));
  VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> inputs,
                         QueryNumbers(duckdb_, "SELECT DISTINCT input FROM wanted"));
  for (const int64_t input : inputs) {
    const auto layout = layouts_.find(static_cast<int32_t>(input));
    if (layout == layouts_.end()) continue;
    VARVE_ASSIGN_OR_RETURN(const std::string text,
                           TextOfFields(columns, layout->second.columns, ""));
    VARVE_RETURN_IF_ERROR(duckdb_->Execute(
        StrCat("INSERT INTO digests SELECT ", input, ", file_row_number, md5_number(", text,
               ") FROM ", ReadParquet({job_.inputs(layout->first).rows().file()}),
               " WHERE file_row_number IN (SELECT pos FROM wanted WHERE input = ", input, ")")));
  }
  return absl::OkStatus();
}

absl::Status RowValues::AddEqualPairs(const std::string& pairs, const FoldColumns& columns,
                                      std::string_view into) const {
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(StrCat(
      "CREATE OR REPLACE TABLE pairs AS SELECT p.*, a.path = b.path AND a_pos = pos AS is_same "
      "FROM (",
      pairs, ") p JOIN sources a ON a.input = p.a_input JOIN sources b ON b.input = p.input")));
  VARVE_RETURN_IF_ERROR(
      Digest("SELECT input, pos FROM pairs WHERE NOT is_same "
             "UNION SELECT a_input, a_pos FROM pairs WHERE NOT is_same",
             columns));
  return duckdb_->Execute(StrCat("INSERT INTO ", into,
                                 " SELECT row_id, a_input, a_pos, p.input, p.pos FROM pairs p "
                                 "LEFT JOIN digests a ON a.input = a_input AND a.pos = a_pos "
                                 "LEFT JOIN digests b ON b.input = p.input AND b.pos = p.pos "
                                 "WHERE is_same OR a.digest = b.digest"));
}

}  // namespace varve
