#include "interchange/csv/csv_source.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "interchange/csv/csv_style.h"
#include "interchange/csv/csv_writer.h"
#include "interchange/csv/header_line.h"
#include "interchange/csv/type_guess.h"
#include "interchange/tables/script_objects.h"
#include "relations/ducklake_version.h"
#include "relations/inlined_names.h"
#include "relations/relation_directory.h"

namespace varve {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kExtension = ".csv";

bool Contains(const std::vector<std::string>& names, std::string_view name) {
  return std::any_of(names.begin(), names.end(),
                     [&](const std::string& other) { return EqualsIgnoreCase(other, name); });
}

// The whole file, or nullopt when it is not there.
absl::StatusOr<std::optional<std::string>> ReadScript(const fs::path& path) {
  std::error_code error;
  if (!fs::exists(path, error)) {
    return std::nullopt;
  }
  std::ifstream in(path, std::ios::binary);
  std::ostringstream text;
  text << in.rdbuf();
  if (!in || !text) {
    return absl::UnavailableError(StrCat("cannot read ", path.string()));
  }
  return text.str();
}

// Null if DuckLake does not define the table.
RelationRef FindBuiltin(std::string_view table) {
  for (const RelationRef& relation : BuiltinRelations()) {
    if (EqualsIgnoreCase(relation->name, table)) return relation;
  }
  return nullptr;
}

bool IsBuiltin(std::string_view table) {
  return FindBuiltin(table) != nullptr;
}

// Whether a column of inlined rows or deletes is one DuckLake itself adds, always a bigint.
bool IsInlinedKeyColumn(std::string_view table, std::string_view column) {
  constexpr std::string_view kPrefix = "_ducklake_";  // since DuckLake 1.1
  if (StartsWithIgnoreCase(column, kPrefix)) {
    column.remove_prefix(kPrefix.size());
  }
  return StartsWithIgnoreCase(table, "ducklake_inlined_") &&
         (EqualsIgnoreCase(column, "row_id") || EqualsIgnoreCase(column, "file_id") ||
          EqualsIgnoreCase(column, "begin_snapshot") || EqualsIgnoreCase(column, "end_snapshot"));
}

// The columns that a header is expected to name, in their right spelling.
std::vector<std::string> KnownColumns(std::string_view table, const DeclaredTable* declared) {
  std::vector<std::string> names;
  if (declared != nullptr) {
    for (const DeclaredColumn& column : declared->columns) {
      names.push_back(column.name);
    }
  }
  for (const RelationRef& relation : BuiltinRelations()) {
    if (EqualsIgnoreCase(relation->name, table)) {
      for (const ColumnSchema& column : relation->columns.columns()) {
        if (!Contains(names, column.name)) names.push_back(column.name);
      }
    }
  }
  if (declared == nullptr && ParseInlinedName(table).has_value()) {
    names.assign(kInlinedColumnNamesBefore11.begin(), kInlinedColumnNamesBefore11.end());
    names.insert(names.end(), kInlinedColumnNames.begin(), kInlinedColumnNames.end());
    names.emplace_back("file_id");
  }
  return names;
}

// DuckLake's own tables are checked against its version, for every kind of source.
absl::Status CheckAgainstSchema(const LoadedFile& file, const DeclaredTable* declared,
                                const std::vector<std::string>& names) {
  if (declared == nullptr) {
    const size_t odd = file.table.find_first_of(" (-.");
    const std::string_view stem = std::string_view(file.table).substr(0, odd);
    if (odd != std::string::npos && (IsBuiltin(stem) || ParseInlinedName(stem).has_value())) {
      return absl::InvalidArgumentError(
          StrCat(file.file, " looks like a copy of ", stem, kExtension, "; rename or remove it"));
    }
    return absl::OkStatus();
  }
  for (const DeclaredColumn& column : declared->columns) {
    if (ParseInlinedName(file.table).has_value() && !Contains(names, column.name)) {
      return absl::InvalidArgumentError(
          StrCat(file.file, ": column ", column.name, " is missing; schema.sql declares it"));
    }
  }
  return absl::OkStatus();
}

bool HasFile(const DeclaredTable& table, const std::vector<LoadedFile>& files) {
  return std::ranges::any_of(
      files, [&](const LoadedFile& file) { return EqualsIgnoreCase(file.table, table.name); });
}

// No other table tells of inlined deletes, so without their file the rows would just come back.
absl::Status CheckInlinedTablesHaveFiles(const SqlSchema& schema,
                                         const std::vector<LoadedFile>& files) {
  for (const DeclaredTable& table : schema.tables()) {
    if (ParseInlinedName(table.name).has_value() && !HasFile(table, files)) {
      return absl::InvalidArgumentError(
          StrCat(table.name, kExtension, " is missing; schema.sql declares that table"));
    }
  }
  return absl::OkStatus();
}

bool IsDuckLakeTable(std::string_view table) {
  return IsBuiltin(table) || ParseInlinedName(table).has_value();
}

size_t IndexOfColumn(const SourceTable& table, std::string_view name) {
  const auto has_name = [&](const SourceColumn& c) { return EqualsIgnoreCase(c.name, name); };
  return std::ranges::find_if(table.columns, has_name) - table.columns.begin();
}

// Whether the text for NULL could be a value of the type as well.
bool CanSpellValue(std::string_view null_text, const Type& type, BlobText blob_text) {
  std::string scratch;
  Datum value;
  return ParseDatum(type, null_text, blob_text, &scratch, &value).ok();
}

}  // namespace

CsvSource::CsvSource(std::string directory)
    : directory_(std::move(directory)), name_(StrCat("csv:", directory_)) {}

absl::StatusOr<std::unique_ptr<SourceDatabase>> CsvSource::Open(const std::string& directory) {
  std::error_code error;
  const fs::file_status status = fs::status(directory, error);
  if (!fs::exists(status)) {
    return absl::NotFoundError(
        StrCat(directory, ": no such directory; expected one with ducklake_<table>.csv files"));
  }
  if (!fs::is_directory(status)) {
    return absl::InvalidArgumentError(
        StrCat(directory, " is not a directory; expected one with ducklake_<table>.csv files"));
  }
  std::unique_ptr<CsvSource> source(new CsvSource(directory));
  VARVE_RETURN_IF_ERROR(source->FindFiles());
  return std::unique_ptr<SourceDatabase>(std::move(source));
}

absl::Status CsvSource::FindFiles() {
  const fs::path directory(directory_);
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> schema,
                         ReadScript(directory / "schema.sql"));
  if (schema.has_value()) {
    VARVE_ASSIGN_OR_RETURN(schema_, SqlSchema::Parse(*schema, "schema.sql"));
    if (schema_.tables().empty()) {
      return absl::InvalidArgumentError(
          "schema.sql declares no table; expected CREATE TABLE statements (without the file, types "
          "are "
          "taken from the values)");
    }
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<LoadedFile> files, ListFiles());
  for (const LoadedFile& file : files) {
    const absl::Status added = AddFile(file);
    if (!added.ok() && IsCatalogTableName(file.table)) {
      return added;
    }
    if (!added.ok()) {
      LeaveBehind(StrCat("table ", QuotedIfNeeded(file.table)), MessageOf(added));
    }
  }
  for (const DeclaredTable& table : schema_.tables()) {
    if (!IsDuckLakeTable(table.name) && !HasFile(table, files) && !IsMadeByExport(table.name)) {
      LeaveBehind(StrCat("table ", QuotedIfNeeded(table.name)), "it has no CSV file");
    }
  }
  const auto quoting = std::ranges::count_if(files_, [](const auto& entry) {
    const File& file = entry.second;
    return file.quotes_null && file.null_text == kCsvNull && IsBuiltin(file.table);
  });
  if (quoting > 0) {
    Warn(StrCat("every field is quoted in ", quoting,
                " of DuckLake's tables, so \"\\N\" is read as NULL there, also in "
                "comments, defaults and statistics"));
  }
  if (schema.has_value()) {
    // Only DuckDB writes a load.sql beside definitions other than tables.
    const bool is_of_duckdb = blob_text_ == BlobText::kEscaped;
    AddObjects(
        ObjectsInScript(*schema, is_of_duckdb ? SqlDialect::kDuckDb : SqlDialect::kPostgres));
  }
  return CheckInlinedTablesHaveFiles(schema_, files);
}

absl::StatusOr<std::vector<LoadedFile>> CsvSource::ListFiles() {
  const fs::path directory(directory_);
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> load, ReadScript(directory / "load.sql"));
  if (load.has_value()) {
    blob_text_ = BlobText::kEscaped;
    return ParseLoadScript(*load, "load.sql");
  }
  std::vector<LoadedFile> files;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory, error)) {
    const std::string file = entry.path().filename().string();
    if (AsciiStrToLower(file).ends_with(kExtension)) {
      files.push_back({.table = file.substr(0, file.size() - kExtension.size()),
                       .file = file,
                       .null_text = std::string(kCsvNull)});
    }
  }
  if (error) {
    return absl::UnavailableError(StrCat("cannot list ", directory_, ": ", error.message()));
  }
  std::ranges::sort(files, {}, &LoadedFile::table);
  return files;
}

absl::StatusOr<std::unique_ptr<CsvReader>> CsvSource::OpenFile(const File& file) const {
  return CsvReader::Open((fs::path(directory_) / file.file).string(), file.file, file.options);
}

absl::StatusOr<std::vector<std::string>> CsvSource::ReadHeader(File* file) const {
  const DeclaredTable* const declared = schema_.Find(file->table);
  const std::vector<std::string> known = KnownColumns(file->table, declared);
  const std::string path = (fs::path(directory_) / file->file).string();
  VARVE_ASSIGN_OR_RETURN(file->options, FindHeaderLine(path, file->file, known, file->options));
  VARVE_ASSIGN_OR_RETURN(
      const CsvStyle style,
      DetectCsvStyle(path, file->file, file->options,
                     {.null_text = file->null_text, .rows_suffice = IsDuckLakeTable(file->table)}));
  file->options.skips_spaces = style.has_spaces;
  file->quotes_null = style.quotes_null;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CsvReader> reader, OpenFile(*file));
  VARVE_ASSIGN_OR_RETURN(const bool has_header, reader->Next());
  if (!has_header) {
    return absl::InvalidArgumentError(
        StrCat(file->file, " is empty; expected a header line with the names of the columns"));
  }
  // Behind DuckLake's own columns, a table of inlined rows has the user's, spelled as they like.
  const bool has_user_columns = declared == nullptr && !IsBuiltin(file->table);
  std::vector<std::string> names;
  for (const CsvField& field : reader->fields()) {
    const auto same = std::ranges::find_if(known, [&](const std::string& name) {
      return EqualsIgnoreCase(name, Trimmed(field.text));
    });
    const bool is_exact = std::ranges::count(known, field.text) > 0 ||
                          (has_user_columns && names.size() >= kInlinedColumnNames.size());
    // A second one stays as it was typed, for the error that names it.
    const bool is_known = same != known.end() && std::ranges::count(names, *same) == 0;
    names.emplace_back(is_known && !is_exact ? *same : field.text);
  }
  for (; names.size() > 1 && names.back().empty(); names.pop_back()) {
    ++file->padding;
  }
  return names;
}

absl::Status CsvSource::AddFile(const LoadedFile& loaded) {
  File file{loaded, {.delimiter = loaded.delimiter, .quote = loaded.quote}};
  for (const auto& [name, other] : files_) {
    if (EqualsIgnoreCase(name, file.table)) {
      return absl::InvalidArgumentError(StrCat(directory_, ": both ", other.file, " and ",
                                               file.file, " hold table ", file.table,
                                               "; remove one"));
    }
  }
  const DeclaredTable* declared = schema_.Find(file.table);
  if (declared == nullptr && !IsCatalogTableName(file.table) && !IsMadeByExport(file.table)) {
    return absl::InvalidArgumentError(StrCat("no schema.sql declares the columns of ", file.file));
  }
  SourceTable table;
  table.name = file.table;
  table.origin = file.file;
  if (declared != nullptr) {
    table.primary_key = declared->primary_key;
  }
  std::vector<std::string> names;
  if (file.header) {
    VARVE_ASSIGN_OR_RETURN(names, ReadHeader(&file));
  } else if (declared != nullptr) {
    for (const DeclaredColumn& column : declared->columns) {
      names.push_back(column.name);
    }
  } else {
    return absl::InvalidArgumentError(
        StrCat(file.file, " has no header line and schema.sql does not declare table ", file.table,
               "; export again with a header"));
  }
  VARVE_RETURN_IF_ERROR(CheckAgainstSchema(file, declared, names));
  bool all_declared = true;
  for (std::string& name : names) {
    for (const SourceColumn& other : table.columns) {
      if (EqualsIgnoreCase(other.name, name)) {
        return absl::InvalidArgumentError(StrCat(file.file, " line ",
                                                 file.options.skipped_lines + 1, ": column ", name,
                                                 " is there twice; remove one"));
      }
    }
    SourceColumn column{.name = std::move(name)};
    const DeclaredColumn* declaration = declared == nullptr ? nullptr : declared->Find(column.name);
    if (declaration != nullptr) {
      column.declared = true;
      column.declared_type = declaration->type;
      column.not_null = declaration->not_null;
      column.place = declaration - declared->columns.data();
    }
    all_declared = all_declared && column.declared;
    table.columns.push_back(std::move(column));
  }
  if (!all_declared && !IsBuiltin(table.name)) {
    VARVE_RETURN_IF_ERROR(GuessTypes(file, &table));
  }
  if (declared != nullptr && !IsCatalogTableName(table.name)) {
    for (const DeclaredColumn& column : declared->columns) {
      if (IndexOfColumn(table, column.name) == table.columns.size()) {
        LeaveBehind(StrCat("column ", QuotedIfNeeded(table.name), ".", QuotedIfNeeded(column.name)),
                    StrCat(file.file, " lacks it"));
      }
    }
  }
  std::error_code error;
  total_bytes_ += fs::file_size(fs::path(directory_) / file.file, error);
  files_.emplace(table.name, std::move(file));
  AddTable(std::move(table));
  return absl::OkStatus();
}

absl::StatusOr<std::set<std::string>> CsvSource::StringColumnsOf(int64_t table_id) {
  std::set<std::string> names;
  for (const SourceTable& table : tables()) {
    const size_t id = IndexOfColumn(table, "table_id");
    const size_t name = IndexOfColumn(table, "column_name");
    const size_t type = IndexOfColumn(table, "column_type");
    if (!EqualsIgnoreCase(table.name, BuiltinRelationById(kColumn)->name) ||
        std::max({id, name, type}) == table.columns.size()) {
      continue;
    }
    VARVE_RETURN_IF_ERROR(Read(table, [&](std::span<const SourceValue> row, uint64_t /*line*/) {
      if (ParseNumber<int64_t>(row[id].text) == table_id &&
          EqualsIgnoreCase(row[type].text, "varchar")) {
        names.insert(AsciiStrToLower(row[name].text));
      }
      return absl::OkStatus();
    }));
  }
  return names;
}

absl::StatusOr<std::vector<bool>> CsvSource::AmbiguousColumns(const File& file,
                                                              const SourceTable& table) {
  std::vector<bool> is_ambiguous(table.columns.size());
  if (!file.quotes_null) {
    return is_ambiguous;
  }
  const RelationRef builtin = FindBuiltin(table.name);
  const std::optional<InlinedName> inlined = ParseInlinedName(table.name);
  std::set<std::string> strings;
  if (inlined.has_value()) {
    VARVE_ASSIGN_OR_RETURN(strings, StringColumnsOf(inlined->table_id));
  }
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const SourceColumn& column = table.columns[i];
    const std::optional<size_t> own =
        builtin == nullptr ? std::nullopt : builtin->columns.Find(column.name);
    const Type type = own.has_value() ? builtin->columns.column(*own).type
                                      : TypeFromDeclaration(column.declared_type);
    if (own.has_value() && file.null_text == kCsvNull) {
      continue;  // Most of DuckLake's optional texts are NULL, and \N is no name, path or type.
    }
    if (inlined.has_value() && !file.null_text.empty() &&
        !strings.contains(AsciiStrToLower(column.name))) {
      continue;  // Dates, lists and the like are inlined as text, but never as this one.
    }
    is_ambiguous[i] = CanSpellValue(file.null_text, type, blob_text_);
  }
  return is_ambiguous;
}

absl::Status CsvSource::ReadRows(const File& file, const SourceTable& table, RowVisitor visitor,
                                 uint64_t* bytes_consumed) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CsvReader> reader, OpenFile(file));
  std::vector<SourceValue> values;
  bool is_header = file.header;
  // A row of DuckLake has a key. In other tables, a row of empty values is a row.
  const bool has_key = IsDuckLakeTable(table.name);
  VARVE_ASSIGN_OR_RETURN(const std::vector<bool> is_ambiguous, AmbiguousColumns(file, table));
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool more, reader->Next());
    *bytes_consumed = reader->bytes_consumed();
    if (!more) {
      return absl::OkStatus();
    }
    if (std::exchange(is_header, false)) {
      continue;
    }
    std::span<const CsvField> fields = reader->fields();
    const size_t width = table.columns.size();
    if (file.padding > 0 && fields.size() > width && AreBlank(fields.subspan(width))) {
      fields = fields.first(width);
    }
    if ((has_key || fields.size() != width) && AreBlank(fields)) {
      continue;
    }
    if (fields.size() != table.columns.size()) {
      return absl::InvalidArgumentError(StrCat(
          file.file, " line ", reader->line(), ": expected ", table.columns.size(),
          " fields as in the header, found ", fields.size(),
          fields.size() < table.columns.size()
              ? StrCat("; the value of column ", table.columns[fields.size()].name, " is missing")
              : StrCat("; too many, the first one is '", fields[table.columns.size()].text, "'")));
    }
    values.clear();
    for (size_t i = 0; i < width; ++i) {
      const SourceColumn& column = table.columns[i];
      const CsvField& field = fields[i];
      const bool is_null = field.text == file.null_text &&
                           (!field.quoted || (file.quotes_null && !column.not_null)) &&
                           !Contains(file.never_null, column.name);
      if (is_null && is_ambiguous[i]) {
        return absl::InvalidArgumentError(StrCat(
            file.file, " line ", reader->line(), ", column ", column.name, ": \"", field.text,
            "\" may be NULL or text, because the file quotes every field; write NULL without "
            "quotes, or quote only the fields that need it"));
      }
      values.push_back({.kind = is_null ? SourceValue::Kind::kNull : SourceValue::Kind::kText,
                        .text = field.text});
    }
    VARVE_RETURN_IF_ERROR(visitor(values, reader->line()));
  }
}

absl::Status CsvSource::GuessTypes(const File& file, SourceTable* table) {
  std::vector<TypeGuess> guesses(table->columns.size());
  uint64_t bytes = 0;
  VARVE_RETURN_IF_ERROR(ReadRows(
      file, *table,
      [&](std::span<const SourceValue> values, uint64_t) {
        for (size_t i = 0; i < values.size(); ++i) {
          if (values[i].kind != SourceValue::Kind::kNull) {
            guesses[i].Add(values[i].text);
          }
        }
        return absl::OkStatus();
      },
      &bytes));
  for (size_t i = 0; i < guesses.size(); ++i) {
    SourceColumn& column = table->columns[i];
    if (!column.declared) {
      column.declared_type = IsInlinedKeyColumn(table->name, column.name)
                                 ? std::string_view("bigint")
                                 : guesses[i].SqlType();
    }
  }
  return absl::OkStatus();
}

absl::Status CsvSource::Read(const SourceTable& table, RowVisitor visitor) {
  File& file = files_.at(table.name);
  return ReadRows(file, table, visitor, &file.bytes_read);
}

uint64_t CsvSource::bytes_read() const {
  uint64_t bytes = 0;
  for (const auto& [table, file] : files_) {
    bytes += file.bytes_read;
  }
  return bytes;
}

}  // namespace varve
