#include "interchange/duckdb/duckdb_target.h"

#include <filesystem>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "interchange/tables/declared_types.h"
#include "interchange/tables/exported_text.h"
#include "interchange/tables/storage_types.h"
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

// The text in a column of varve_rows as a value of the type.
std::string ValueOf(const std::string& text, const std::string& sql_type) {
  if (sql_type == "VARIANT") {
    // Variants that came from DuckDB are JSON here, which tells numbers from texts.
    return StrCat("CASE WHEN json_valid(", text, ") THEN CAST(CAST(", text,
                  " AS JSON) AS VARIANT) ELSE CAST(", text, " AS VARIANT) END");
  }
  return StrCat("CAST(", text, " AS ", sql_type, ")");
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
  // DuckLake makes its files in the newest form. Clients from before 1.0 may not know that one.
  const bool is_old = catalog_version.starts_with("0.");
  VARVE_RETURN_IF_ERROR(target->connection_->Execute(
      StrCat("ATTACH ", QuoteSqlString(StrCat(target->work_->path(), "/", kFilledFile)),
             " AS lake (TYPE duckdb", is_old ? "" : ", STORAGE_VERSION 'latest'", ")")));
  return std::unique_ptr<CatalogTarget>(std::move(target));
}

std::string DuckDbTarget::SqlTypeOf(const TargetColumn& column) {
  if (column.is_builtin) {
    return TypeName(column.type);
  }
  // Clients read inlined rows as they are, so their types must be those of the lake. Others keep
  // the type they were declared with, if DuckDB has it.
  for (const std::string& type : {column.lake_type, column.SqlType()}) {
    if (!type.empty() && connection_->Execute(StrCat("SELECT CAST(NULL AS ", type, ")")).ok()) {
      return type;
    }
  }
  return "VARCHAR";
}

absl::Status DuckDbTarget::BeginTable(const TargetTable& table) {
  VARVE_RETURN_IF_ERROR(WriteRows());
  table_ = table.name;
  types_.clear();
  forms_.clear();
  names_.clear();
  std::vector<std::string> columns;
  std::vector<std::string> values;
  for (const TargetColumn& column : table.columns) {
    const std::string sql_type = SqlTypeOf(column);
    const bool is_key = table.primary_key.size() == 1 && table.primary_key[0] == column.name;
    columns.push_back(StrCat(QuoteSqlName(column.name), " ", sql_type,
                             is_key            ? " PRIMARY KEY"
                             : column.not_null ? " NOT NULL"
                                               : ""));
    values.push_back(ValueOf(StrCat("c", values.size()), sql_type));
    if (MustRememberType(column, sql_type)) {
      remembered_.push_back({table.name, column.name, column.SqlType()});
    }
    const bool is_blob = column.type.kind() == TypeKind::kBlob && sql_type != "VARCHAR" &&
                         sql_type != "JSON" && !column.holds_text;
    types_.push_back(column.type);
    names_.push_back(column.name);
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
    if (types_[i].physical() == PhysicalType::kBytes) {
      bytes = values[i].bytes();
    } else {
      text_.clear();
      AppendExportedText(types_[i], values[i], &text_);
      bytes = text_;
    }
    if (forms_[i] == DuckDbRows::Column::kText && !IsValidUtf8(bytes)) {
      return absl::InvalidArgumentError(StrCat(table_, ", column ", names_[i], ": ", bytes.size(),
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
