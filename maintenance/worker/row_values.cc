#include "maintenance/worker/row_values.h"

#include <xxhash.h>

#include <algorithm>
#include <memory>
#include <span>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/inlined_staging.h"
#include "maintenance/worker/row_digests.h"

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
  if (stored != nullptr && stored->type == kVariantType) return TypedTextOfVariant(value);
  if (stored == nullptr || column.fields().empty()) {
    VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(column));
    const std::string given = stored == nullptr ? QuoteSqlString(column.initial_default()) : value;
    // Each reader converts such a value in its own zone, so it equals none that is stored
    // otherwise.
    const bool has_zone = column.type() == "timetz" || column.type().starts_with("timestamptz");
    if (stored != nullptr && stored->has_zone() != has_zone) {
      return StrCat("('converted ' || ", given, "::VARCHAR)");
    }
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

bool HasFieldsOf(const proto::FoldColumn& column, const ParquetField& stored) {
  return stored.id == column.id() && stored.type != kVariantType &&
         std::ranges::equal(column.fields(), stored.fields, HasFieldsOf);
}

}  // namespace

std::map<int32_t, ParquetLayout> RowValues::StoredAlike(const std::vector<int32_t>& inputs,
                                                        const FoldColumns& columns) const {
  std::map<int32_t, ParquetLayout> alike;
  std::map<int32_t, std::vector<ParquetField>> exact;
  for (const int32_t input : inputs) {
    alike[input];
    exact[input] = layouts_.at(input).columns;
    if (!AssignExactTypes(job_.inputs(input).rows().file(), &exact[input]).ok())
      exact[input].clear();
  }
  for (const proto::FoldColumn& column : columns) {
    std::map<int32_t, const ParquetField*> stored;
    for (const auto& [input, fields] : exact) {
      const auto field = std::ranges::find(fields, column.id(), &ParquetField::id);
      if (field != fields.end() && HasFieldsOf(column, *field) &&
          (stored.empty() || field->HasShapeOf(*stored.begin()->second))) {
        stored[input] = &*field;
      }
    }
    if (stored.size() < exact.size()) continue;
    for (const auto& [input, field] : stored) alike[input].columns.push_back(*field);
  }
  return alike;
}

uint64_t RowValues::DigestOfInexact(int32_t input, int64_t position) const {
  const proto::FoldInput& rows = job_.inputs(input).rows();
  const proto::FoldInlinedRow& row = rows.inlined_rows(static_cast<int>(position));
  uint64_t digest = 0;
  for (int i = 0; i < row.values_size(); ++i) {
    if (!row.values(i).has_text()) continue;
    const std::string& text = row.values(i).text();
    digest += XXH3_64bits_withSeed(text.data(), text.size(), rows.columns(i).id());
  }
  return digest;
}

absl::Status RowValues::DigestInput(int32_t input, const ParquetLayout& alike,
                                    FoldColumns columns) const {
  const std::string& file = job_.inputs(input).rows().file();
  std::vector<bool> is_wanted;  // by position
  VARVE_RETURN_IF_ERROR(duckdb_->Query(StrCat("SELECT pos FROM wanted WHERE input = ", input),
                                       [&](std::span<const SourceValue> row) {
                                         const auto position = static_cast<size_t>(row[0].integer);
                                         is_wanted.resize(std::max(is_wanted.size(), position + 1));
                                         is_wanted[position] = true;
                                         return absl::OkStatus();
                                       }));
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DuckDbRows> bits,
                         DuckDbRows::Create(duckdb_, std::vector(2, DuckDbRows::Column::kInteger)));
  const std::set<int64_t>& inexact = inexact_rows_.at(input);
  const auto add_wanted = [&](const DigestedRows& rows) -> absl::Status {
    const int64_t end = std::min(rows.first + std::ssize(rows.digests), std::ssize(is_wanted));
    for (int64_t position = rows.first; position < end; ++position) {
      if (!is_wanted[position]) continue;
      bits->SetInteger(0, position);
      const uint64_t digest = inexact.contains(position) ? DigestOfInexact(input, position)
                                                         : rows.digests[position - rows.first];
      bits->SetInteger(1, static_cast<int64_t>(digest));
      VARVE_RETURN_IF_ERROR(bits->EndRow());
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(DigestRows(file, alike, add_wanted).status());
  VARVE_RETURN_IF_ERROR(bits->Flush());
  const auto is_alike = [&](const proto::FoldColumn& column) {
    return std::ranges::count(alike.columns, column.id(), &ParquetField::id) > 0;
  };
  columns.erase(std::remove_if(columns.begin(), columns.end(), is_alike), columns.end());
  // The file lacks these, so all its rows have the default.
  for (const proto::FoldColumn& in_path : job_.inputs(input).rows().path_columns()) {
    const auto column = std::ranges::find(columns, in_path.id(), &proto::FoldColumn::id);
    if (column == columns.end()) continue;
    column->clear_initial_default();
    if (in_path.has_initial_default()) column->set_initial_default(in_path.initial_default());
  }
  if (columns.empty()) {
    return duckdb_->Execute(StrCat("INSERT INTO digests SELECT ", input, ", * FROM varve_rows"));
  }
  VARVE_ASSIGN_OR_RETURN(const std::string text,
                         TextOfFields(columns, layouts_.at(input).columns, ""));
  return duckdb_->Execute(StrCat("INSERT INTO digests SELECT ", input,
                                 ", _varve_pos, md5_number(_varve_bits || ", text, ") >> 1 FROM ",
                                 ReadParquet({file}),
                                 " JOIN varve_rows AS bits(_varve_pos, _varve_bits) "
                                 "ON file_row_number = _varve_pos"));
}

absl::Status RowValues::Digest(const std::string& rows, const FoldColumns& columns) const {
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      StrCat("CREATE OR REPLACE VIEW wanted AS ", rows,
             "; CREATE OR REPLACE TABLE digests (input BIGINT, pos BIGINT, digest HUGEINT)")));
  VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> wanted,
                         QueryNumbers(duckdb_, "SELECT DISTINCT input FROM wanted"));
  std::vector<int32_t> inputs(wanted.begin(), wanted.end());
  std::erase_if(inputs, [&](int32_t input) { return !layouts_.contains(input); });
  for (const auto& [input, alike] : StoredAlike(inputs, columns)) {
    VARVE_RETURN_IF_ERROR(DigestInput(input, alike, columns));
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
             "UNION ALL SELECT a_input, a_pos FROM pairs WHERE NOT is_same",
             columns));
  const std::string insert =
      StrCat("INSERT INTO ", into, " SELECT row_id, a_input, a_pos, p.input, p.pos FROM pairs p ");
  return duckdb_->Execute(
      StrCat(insert, "WHERE is_same; ", insert,
             "JOIN digests a ON a.input = a_input AND a.pos = a_pos "
             "JOIN digests b ON b.input = p.input AND b.pos = p.pos "
             "WHERE NOT is_same AND a.digest = b.digest; DROP TABLE pairs; DROP TABLE digests"));
}

}  // namespace varve
