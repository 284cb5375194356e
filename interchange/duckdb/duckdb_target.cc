#include "interchange/duckdb/duckdb_target.h"

#include <filesystem>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "interchange/tables/declared_types.h"
#include "interchange/tables/storage_types.h"
#include "lake/codec/inlined_value.h"
#include "lake/codec/variant_encoding.h"
#include "store/durable_file.h"

namespace varve {
namespace {

constexpr std::string_view kFilledFile = "catalog.duckdb";
// Rows that wait to be written; memory is bounded by them.
constexpr uint64_t kRowsPerInsert = 100'000;

bool IsInteger(TypeKind kind) {
  switch (kind) {
    case TypeKind::kInt8:
    case TypeKind::kInt16:
    case TypeKind::kInt32:
    case TypeKind::kInt64:
    case TypeKind::kUInt8:
    case TypeKind::kUInt16:
    case TypeKind::kUInt32: return true;
    default: return false;
  }
}

// The portable form of an inlined value is not used for the variants that Varve has as text: those
// in the owner's own tables, and those that release 0.5 imported. Both are JSON, which tells
// numbers from strings. This prefix marks the others, whose encoding follows as the text of a blob.
constexpr std::string_view kEncodedVariantPrefix = "\x01";

// Returns the text in a column of varve_rows as a value of the type.
absl::StatusOr<std::string> ValueOf(const TargetColumn& column, const std::string& text,
                                    const std::string& sql_type) {
  if (sql_type == "VARIANT") {
    VARVE_ASSIGN_OR_RETURN(const std::string decoded,
                           DecodeInlinedSql({.type = "variant"}, text + "[2:]"));
    return StrCat("CASE WHEN starts_with(", text, ", '", kEncodedVariantPrefix, "') THEN ", decoded,
                  " WHEN json_valid(", text, ") THEN CAST(CAST(", text,
                  " AS JSON) AS VARIANT) ELSE CAST(", text, " AS VARIANT) END");
  }
  if (column.has_variants()) return DecodeInlinedSql(*column.lake_column, text);
  return StrCat("CAST(", text, " AS ", sql_type, ")");
}

// DuckLake makes its files in the newest form that its DuckDB knows.
std::string_view StorageVersionFor(std::string_view catalog_version, std::string_view duckdb) {
  if (catalog_version.starts_with("0.")) return "v1.0.0";
  return catalog_version == "1.0" && !duckdb.starts_with("1.") ? "v1.5.0" : "latest";
}

}  // namespace

absl::StatusOr<std::unique_ptr<CatalogTarget>> DuckDbTarget::Open(
    const std::string& path, std::string_view catalog_version) {
  std::error_code error;
  if (std::filesystem::exists(path, error)) {
    return absl::AlreadyExistsError(StrCat(path, " is there already; name a new file"));
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DuckDbConnection> connection, DuckDbConnection::Open());
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<WorkDirectory> work,
                         WorkDirectory::Create(path, kExportingSuffix, "an export"));
  std::unique_ptr<DuckDbTarget> target(new DuckDbTarget(std::move(work)));
  target->connection_ = std::move(connection);
  VARVE_RETURN_IF_ERROR(target->connection_->Execute(
      StrCat("ATTACH ", QuoteSqlString(StrCat(target->work_->path(), "/", kFilledFile)),
             " AS lake (TYPE duckdb, STORAGE_VERSION '",
             StorageVersionFor(catalog_version, target->connection_->version()), "')")));
  return std::unique_ptr<CatalogTarget>(std::move(target));
}

absl::StatusOr<std::string> DuckDbTarget::SqlTypeOf(const TargetColumn& column) {
  if (column.is_builtin) {
    return TypeName(column.type);
  }
  const auto is_known = [&](const std::string& type) {
    return connection_->Execute(StrCat("SELECT CAST(NULL AS ", type, ")")).ok();
  };
  // Clients read inlined rows as they are, so their types must be those of the lake. Others keep
  // the type they were declared with, if DuckDB has it.
  if (!column.lake_column.has_value()) {
    return is_known(column.SqlType()) ? column.SqlType() : "VARCHAR";
  }
  VARVE_ASSIGN_OR_RETURN(std::string type, DuckDbTypeOf(*column.lake_column));
  if (is_known(type)) return type;
  return absl::FailedPreconditionError(StrCat("column ", column.name, " of ", table_,
                                              " has the type ", type, ", which DuckDB ",
                                              connection_->version(),
                                              " does not know; set VARVE_DUCKDB_LIBRARY to a newer "
                                              "libduckdb.so, or export to another format"));
}

absl::Status DuckDbTarget::BeginTable(const TargetTable& table) {
  VARVE_RETURN_IF_ERROR(WriteRows());
  table_ = table.name;
  columns_ = table.columns;
  forms_.clear();
  std::vector<std::string> columns;
  std::vector<std::string> values;
  for (const TargetColumn& column : table.columns) {
    VARVE_ASSIGN_OR_RETURN(const std::string sql_type, SqlTypeOf(column));
    const bool is_key = table.primary_key.size() == 1 && table.primary_key[0] == column.name;
    columns.push_back(StrCat(QuoteSqlName(column.name), " ", sql_type,
                             is_key            ? " PRIMARY KEY"
                             : column.not_null ? " NOT NULL"
                                               : ""));
    VARVE_ASSIGN_OR_RETURN(std::string value,
                           ValueOf(column, StrCat("c", values.size()), sql_type));
    values.push_back(std::move(value));
    if (MustRememberType(column, sql_type)) {
      remembered_.push_back({table.name, column.name, column.SqlType()});
    }
    const bool is_blob = column.type.kind() == TypeKind::kBlob && sql_type != "VARCHAR" &&
                         sql_type != "JSON" && !column.holds_text() && !column.has_variants();
    forms_.push_back(IsInteger(column.type.kind()) ? DuckDbRows::Column::kInteger
                     : is_blob                     ? DuckDbRows::Column::kBytes
                                                   : DuckDbRows::Column::kText);
  }
  if (table.primary_key.size() > 1) {
    std::vector<std::string> key;
    for (const std::string& name : table.primary_key) {
      key.push_back(QuoteSqlName(name));
    }
    columns.push_back(StrCat("PRIMARY KEY (", StrJoin(key, ", "), ")"));
  }
  const std::string name = StrCat("lake.main.", QuoteSqlName(table.name));
  VARVE_RETURN_IF_ERROR(
      connection_->Execute(StrCat("CREATE TABLE ", name, " (", StrJoin(columns, ", "), ")")));
  insert_ = StrCat("INSERT INTO ", name, " SELECT ", StrJoin(values, ", "), " FROM varve_rows");
  rows_.reset();
  VARVE_ASSIGN_OR_RETURN(rows_, DuckDbRows::Create(connection_.get(), forms_));
  return absl::OkStatus();
}

absl::StatusOr<std::string> DuckDbTarget::InlinedTextOf(const TargetColumn& column,
                                                        const Datum& value) const {
  absl::StatusOr<std::string> portable = PortableValueOf(*column.lake_column, column.type, value);
  if (column.lake_column->type == "variant") {
    if (portable.ok()) return StrCat(kEncodedVariantPrefix, EscapedBlobText(*portable));
    // What begins as the text of a blob is an encoding that `varve heal` has yet to respell.
    const bool is_json = column.type.kind() != TypeKind::kBlob && !value.bytes().starts_with("\\x");
    if (is_json) return std::string(value.bytes());
  }
  if (portable.ok() && connection_->version().starts_with("1.")) {
    VARVE_RETURN_IF_ERROR(CheckReadableByDuckDb1(*column.lake_column, *portable));
  }
  return portable;
}

absl::Status DuckDbTarget::AddRow(std::span<const Datum> values) {
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i].is_null()) {
      continue;
    }
    if (forms_[i] == DuckDbRows::Column::kInteger) {
      rows_->SetInteger(i, values[i].int64_value());
      continue;
    }
    std::string_view bytes;
    if (columns_[i].lake_column.has_value() && forms_[i] == DuckDbRows::Column::kText) {
      VARVE_ASSIGN_OR_RETURN(text_, InlinedTextOf(columns_[i], values[i]));
      bytes = text_;
    } else if (columns_[i].type.physical() == PhysicalType::kBytes) {
      bytes = values[i].bytes();
    } else {
      text_.clear();
      AppendExactText(columns_[i].type, values[i], &text_);
      bytes = text_;
    }
    if (forms_[i] == DuckDbRows::Column::kText && !IsValidUtf8(bytes)) {
      return absl::InvalidArgumentError(StrCat(table_, ", column ", columns_[i].name, ": ",
                                               bytes.size(),
                                               " bytes are no UTF-8 text, and DuckDB takes no "
                                               "other"));
    }
    rows_->SetBytes(i, bytes);
  }
  VARVE_RETURN_IF_ERROR(rows_->EndRow());
  return rows_->size() < kRowsPerInsert ? absl::OkStatus() : WriteRows();
}

absl::Status DuckDbTarget::WriteRows() {
  if (rows_ == nullptr || rows_->size() == 0) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(rows_->Flush());
  if (const absl::Status status = connection_->Execute(insert_); !status.ok()) {
    return absl::Status(status.code(), StrCat("table ", table_, ": ", MessageOf(status)));
  }
  return rows_->Clear();
}

absl::Status DuckDbTarget::GuardFiles(const FileGuard& guard) {
  if (!guard.any()) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(StrCat(
      guard.is_clone ? "clients would delete files of the lake this is a clone of"
      : guard.has_shared_files
          ? "clients would delete files that several rows name, as after a restore"
          : "clients would delete former schemas that restored or moved tables still need",
      ", and a DuckDB file has no triggers to keep them from it; export to sqlite: or postgres:"));
}

absl::Status DuckDbTarget::Finish() {
  VARVE_RETURN_IF_ERROR(WriteRows());
  rows_.reset();
  if (!remembered_.empty()) {
    VARVE_RETURN_IF_ERROR(connection_->Execute(
        StrCat("CREATE TABLE lake.main.", kDeclaredTypesTable,
               " (table_name VARCHAR, column_name VARCHAR, declared_type VARCHAR)")));
    for (const std::vector<std::string>& row : remembered_) {
      VARVE_RETURN_IF_ERROR(connection_->Execute(
          StrCat("INSERT INTO lake.main.", kDeclaredTypesTable, " VALUES (", QuoteSqlString(row[0]),
                 ", ", QuoteSqlString(row[1]), ", ", QuoteSqlString(row[2]), ")")));
    }
  }
  // What was written goes from the log into the file, and the log goes.
  VARVE_RETURN_IF_ERROR(connection_->Execute("CHECKPOINT lake"));
  VARVE_RETURN_IF_ERROR(connection_->Execute("DETACH lake"));
  connection_.reset();
  VARVE_RETURN_IF_ERROR(SyncFile(StrCat(work_->path(), "/", kFilledFile)));
  return work_->PublishEntry(kFilledFile);
}

}  // namespace varve
