#include "interchange/csv/csv_target.h"

#include <filesystem>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/codec/inlined_value.h"
#include "lake/codec/variant_encoding.h"

namespace varve {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kFilledDirectory = "tables";

// DuckLake's own columns in PostgreSQL's spelling, others as they were declared.
absl::StatusOr<std::string> SqlTypeIn(const TargetColumn& column, bool has_lake_types) {
  if (has_lake_types && column.lake_column.has_value()) return DuckDbTypeOf(*column.lake_column);
  return column.is_builtin ? PostgresTypeOf(column.type, column.declared_type) : column.SqlType();
}

}  // namespace

absl::StatusOr<std::unique_ptr<CatalogTarget>> CsvTarget::Open(const std::string& directory,
                                                               const CsvDialect& dialect) {
  std::error_code error;
  fs::path path = fs::path(directory).lexically_normal();
  if (!path.has_filename()) {
    path = path.parent_path();  // "out/" is out
  }
  if (fs::exists(path, error) && (!fs::is_directory(path, error) || !fs::is_empty(path, error))) {
    return absl::AlreadyExistsError(
        StrCat(directory, " is there and not an empty directory; name a new one"));
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<WorkDirectory> work,
                         WorkDirectory::Create(path.string(), kExportingSuffix, "an export"));
  std::unique_ptr<CsvTarget> target(new CsvTarget(std::move(work), dialect));
  fs::create_directory(target->directory_, error);
  if (error) {
    return absl::ErrnoToStatus(error.value(), StrCat("cannot make ", target->directory_));
  }
  return std::unique_ptr<CatalogTarget>(std::move(target));
}

CsvTarget::CsvTarget(std::unique_ptr<WorkDirectory> work, const CsvDialect& dialect)
    : work_(std::move(work)),
      directory_(StrCat(work_->path(), "/", kFilledDirectory)),
      dialect_(dialect) {
  schema_sql_ =
      "-- The tables of a DuckLake catalog. The rows are in the CSV files beside this file; load "
      "each with\n-- COPY <table> FROM '<table>.csv' (FORMAT csv, HEADER, NULL '\\N').\n";
}

absl::Status CsvTarget::BeginTable(const TargetTable& table) {
  VARVE_RETURN_IF_ERROR(FinishTable());
  if (table.name.find('/') != std::string::npos) {
    return absl::FailedPreconditionError(StrCat("the name of table ", QuoteSqlName(table.name),
                                                " cannot be that of a CSV file; rename the table"));
  }
  VARVE_ASSIGN_OR_RETURN(file_, FileWriter::Create(StrCat(directory_, "/", table.name, ".csv")));
  types_.clear();
  holds_text_.clear();
  variant_columns_.clear();
  StrAppend(&schema_sql_, "\nCREATE TABLE ", QuoteSqlName(table.name), " (");
  std::string_view separator = "\n";
  for (const TargetColumn& column : table.columns) {
    VARVE_ASSIGN_OR_RETURN(const std::string type, SqlTypeIn(column, dialect_.has_lake_types));
    StrAppend(&schema_sql_, separator, "    ", QuoteSqlName(column.name), " ", type,
              column.not_null ? " NOT NULL" : "");
    separator = ",\n";
    if (!types_.empty()) {
      file_->buffer().push_back(',');
    }
    AppendCsvField(column.name, &file_->buffer());
    if (dialect_.has_lake_types && column.has_variants()) {
      variant_columns_.emplace_back(types_.size(),
                                    StrCat(QuoteSqlName(column.name), " of ", table.name));
    }
    types_.push_back(column.type);
    holds_text_.push_back(
        dialect_.has_lake_types && column.is_inlined &&
        column.type.physical() == PhysicalType::kBytes &&
        !(column.lake_column.has_value() && IsBinaryType(column.lake_column->type)));
  }
  file_->buffer().push_back('\n');
  if (!table.primary_key.empty()) {
    std::vector<std::string> names;
    for (const std::string& name : table.primary_key) {
      names.push_back(QuoteSqlName(name));
    }
    StrAppend(&schema_sql_, separator, "    PRIMARY KEY (", StrJoin(names, ", "), ")");
  }
  schema_sql_.append("\n);\n");
  if (dialect_.blob_text == BlobText::kEscaped) {
    StrAppend(&load_sql_, "COPY ", QuoteSqlName(table.name), " FROM ",
              QuoteSqlString(StrCat(table.name, ".csv")),
              " (FORMAT csv, HEADER true, DELIMITER ',', QUOTE '\"', ESCAPE '\"', NULLSTR '\\N', "
              "ALLOW_QUOTED_NULLS false);\n");
  }
  return absl::OkStatus();
}

absl::Status CsvTarget::AddRow(std::span<const Datum> values) {
  for (const auto& [position, name] : variant_columns_) {
    if (values[position].is_null()) continue;
    return absl::FailedPreconditionError(StrCat("column ", name,
                                                " has an inlined variant, which DuckDB cannot load "
                                                "from a CSV file; export to duckdb:FILE instead"));
  }
  std::string& out = file_->buffer();
  for (size_t i = 0; i < values.size(); ++i) {
    if (i > 0) {
      out.push_back(',');
    }
    if (values[i].is_null()) {
      out.append(kCsvNull);
      continue;
    }
    if (holds_text_[i]) {
      AppendCsvField(values[i].bytes(), &out);
      continue;
    }
    switch (types_[i].kind()) {
      case TypeKind::kBoolean: out.push_back(values[i].bool_value() ? 't' : 'f'); break;
      case TypeKind::kInt64: AppendText(types_[i], values[i], &out); break;
      case TypeKind::kVarchar: AppendCsvField(values[i].bytes(), &out); break;
      default:
        text_.clear();
        if (types_[i].kind() == TypeKind::kBlob && dialect_.blob_text == BlobText::kEscaped) {
          text_ = EscapedBlobText(values[i].bytes());
        } else {
          AppendExactText(types_[i], values[i], &text_);
        }
        AppendCsvField(text_, &out);
        break;
    }
  }
  out.push_back('\n');
  return file_->FlushIfLarge();
}

absl::Status CsvTarget::FinishTable() {
  if (file_ != nullptr) {
    VARVE_RETURN_IF_ERROR(file_->Close());
    file_.reset();
  }
  return absl::OkStatus();
}

absl::Status CsvTarget::WriteScript(std::string_view name, std::string text) const {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<FileWriter> script,
                         FileWriter::Create(StrCat(directory_, "/", name)));
  script->buffer() = std::move(text);
  return script->Close();
}

absl::Status CsvTarget::GuardFiles(const FileGuard& guard) {
  return WriteScript(
      kFileGuardScript,
      StrCat("-- Some files are named by several rows, or belong to another lake, too, or some "
             "schemas "
             "are\n-- still needed. In PostgreSQL run this when all tables are loaded: it keeps a "
             "DuckLake\n-- client that expires snapshots from deleting them.\n",
             StrJoin(PostgresFileGuard(guard), ";\n"), ";\n"));
}

absl::Status CsvTarget::Finish() {
  VARVE_RETURN_IF_ERROR(FinishTable());
  VARVE_RETURN_IF_ERROR(WriteScript("schema.sql", std::move(schema_sql_)));
  if (!load_sql_.empty()) {
    VARVE_RETURN_IF_ERROR(WriteScript("load.sql", std::move(load_sql_)));
  }
  return work_->PublishEntry(kFilledDirectory);
}

}  // namespace varve
