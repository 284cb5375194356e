#include "interchange/sqlite/sqlite_source.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/type.h"
#include "interchange/tables/script_objects.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// The type of a column's values. SQLite keeps integers and floats of any declared width in 64 bits,
// and a column declared without a type takes anything as it is.
std::string WidenedType(std::string_view declared) {
  if (declared.empty()) {
    return "BLOB";
  }
  switch (TypeFromDeclaration(declared).kind()) {
    case TypeKind::kInt8:
    case TypeKind::kInt16:
    case TypeKind::kInt32:
    case TypeKind::kUInt8:
    case TypeKind::kUInt16:
    case TypeKind::kUInt32: return "BIGINT";
    case TypeKind::kFloat32: return "DOUBLE";
    default: return std::string(declared);
  }
}

// SQLite has inlined booleans as integers and intervals as texts, and a client of the server could
// not insert into such columns. Returns their types by name; none if the catalog does not say.
absl::StatusOr<std::map<std::string, std::string>> LakeTypesOfInlined(SqliteDatabase* database,
                                                                      std::string_view table) {
  std::map<std::string, std::string> types;
  const std::optional<InlinedName> inlined = ParseInlinedName(table);
  if (!inlined.has_value() || inlined->has_deletes()) return types;
  absl::StatusOr<SqliteStatement> columns = database->Prepare(StrCat(
      "SELECT column_name, upper(column_type) FROM ducklake_column, (SELECT min(begin_snapshot) AS "
      "made FROM ducklake_schema_versions WHERE schema_version = ",
      *inlined->schema_version, ") WHERE table_id = ", inlined->table_id,
      " AND parent_column IS NULL AND column_type IN ('boolean', 'interval') AND begin_snapshot <= "
      "made AND (end_snapshot IS NULL OR end_snapshot > made)"));
  while (columns.ok()) {
    VARVE_ASSIGN_OR_RETURN(const bool more, columns->Step());
    if (!more) break;
    types.emplace(columns->Bytes(0), columns->Bytes(1));
  }
  return types;
}

SourceValue ValueOf(const SqliteStatement& row, int column, bool is_blob) {
  switch (sqlite3_column_type(row.get(), column)) {
    case SQLITE_NULL: return {};
    case SQLITE_INTEGER:
      return {.kind = SourceValue::Kind::kInteger,
              .integer = sqlite3_column_int64(row.get(), column)};
    case SQLITE_FLOAT:
      return {.kind = SourceValue::Kind::kReal, .real = sqlite3_column_double(row.get(), column)};
    case SQLITE_BLOB: return {.kind = SourceValue::Kind::kBytes, .text = row.Bytes(column)};
    default:
      // Text where bytes are due is those bytes: SQLite itself has no text form of a blob.
      return {.kind = is_blob ? SourceValue::Kind::kBytes : SourceValue::Kind::kText,
              .text = row.Bytes(column)};
  }
}

}  // namespace

SqliteSource::SqliteSource(std::unique_ptr<SqliteDatabase> database, const std::string& path)
    : database_(std::move(database)), name_(StrCat("sqlite:", path)) {}

absl::StatusOr<std::unique_ptr<SourceDatabase>> SqliteSource::Open(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) {
    return absl::NotFoundError(
        StrCat(path, ": no such file; expected a DuckLake catalog kept in SQLite"));
  }
  if (std::filesystem::is_directory(path, error)) {
    return absl::InvalidArgumentError(
        StrCat(path, " is a directory; expected a DuckLake catalog kept in a SQLite file"));
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<SqliteDatabase> database,
                         SqliteDatabase::Open(path, SQLITE_OPEN_READONLY));
  std::unique_ptr<SqliteSource> source(new SqliteSource(std::move(database), path));
  VARVE_RETURN_IF_ERROR(source->database_->Execute("BEGIN"));
  VARVE_RETURN_IF_ERROR(source->ListTables());
  if (source->tables().empty()) {
    return absl::InvalidArgumentError(
        StrCat(path,
               " is a SQLite database but no DuckLake catalog: no table of it is named "
               "ducklake_…"));
  }
  return std::unique_ptr<SourceDatabase>(std::move(source));
}

absl::Status SqliteSource::ListTables() {
  DeclaredTypes declared_types;
  std::vector<std::string> names;
  VARVE_ASSIGN_OR_RETURN(SqliteStatement list,
                         database_->Prepare("SELECT name, type, sql FROM sqlite_master "
                                            "WHERE substr(name, 1, 7) <> 'sqlite_' ORDER BY name"));
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool more, list.Step());
    if (!more) {
      break;
    }
    const std::string name(list.Bytes(0));
    const std::string_view type = list.Bytes(1);
    const std::string_view sql = list.Bytes(2);
    const bool stands_for_table = type == "view" && IsCatalogTableName(name);
    if (!stands_for_table) {
      AddObjects(ObjectsInScript(sql, SqlDialect::kSqlite));
    }
    if (stands_for_table || (type == "table" && !sql.starts_with("CREATE VIRTUAL"))) {
      names.push_back(name);
    }
    if (name == kDeclaredTypesTable) {
      VARVE_ASSIGN_OR_RETURN(
          SqliteStatement types,
          database_->Prepare(
              StrCat("SELECT table_name, column_name, declared_type FROM ", kDeclaredTypesTable)));
      for (;;) {
        VARVE_ASSIGN_OR_RETURN(const bool more_types, types.Step());
        if (!more_types) {
          break;
        }
        declared_types.Add(types.Bytes(0), types.Bytes(1), types.Bytes(2));
      }
    }
  }
  for (const std::string& name : names) {
    absl::StatusOr<SourceTable> table = Describe(name, declared_types);
    if (table.ok()) {
      AddTable(*std::move(table));
    } else if (IsCatalogTableName(name)) {
      return table.status();
    } else {
      LeaveBehind(StrCat("table ", QuotedIfNeeded(name)), MessageOf(table.status()));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<SourceTable> SqliteSource::Describe(const std::string& name,
                                                   const DeclaredTypes& types) {
  const bool is_users = !IsCatalogTableName(name);
  SourceTable table{.name = name, .origin = name};
  // Only table_xinfo lists generated columns.
  VARVE_ASSIGN_OR_RETURN(
      SqliteStatement columns,
      database_->Prepare(StrCat("SELECT name, type, \"notnull\", pk FROM ",
                                is_users ? "pragma_table_xinfo(" : "pragma_table_info(",
                                QuoteSqlString(name), ") ORDER BY cid")));
  VARVE_ASSIGN_OR_RETURN(const auto lake_types, LakeTypesOfInlined(database_.get(), name));
  std::map<int, std::string> key;  // by place in the key, from 1
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool more, columns.Step());
    if (!more) {
      break;
    }
    SourceColumn column{.name = std::string(columns.Bytes(0)),
                        .declared_type = WidenedType(columns.Bytes(1)),
                        .declared = true,
                        .not_null = sqlite3_column_int(columns.get(), 2) != 0};
    if (const std::string_view type = types.Find(name, column.name); !type.empty()) {
      column.declared_type = std::string(type);
    } else if (lake_types.contains(column.name)) {
      column.declared_type = lake_types.at(column.name);
    } else if (is_users && columns.Bytes(1).empty()) {
      VARVE_ASSIGN_OR_RETURN(column.declared_type, TypeOfValues(name, column.name));
    }
    if (const int place = sqlite3_column_int(columns.get(), 3); place > 0) {
      key[place] = column.name;
    }
    table.columns.push_back(std::move(column));
  }
  for (auto& [place, column] : key) {
    table.primary_key.push_back(std::move(column));
  }
  return table;
}

absl::StatusOr<std::string> SqliteSource::TypeOfValues(std::string_view table,
                                                       std::string_view column) {
  const std::string name = QuoteSqlName(column);
  VARVE_ASSIGN_OR_RETURN(
      SqliteStatement classes,
      database_->Prepare(StrCat("SELECT group_concat(DISTINCT typeof(", name, ")) FROM ",
                                QuoteSqlName(table), " WHERE ", name, " IS NOT NULL")));
  VARVE_RETURN_IF_ERROR(classes.Step().status());
  const std::string_view found = classes.Bytes(0);
  if (found == "integer") return "BIGINT";
  if (found == "real") return "DOUBLE";
  return found.find("blob") == std::string_view::npos ? "VARCHAR" : "BLOB";
}

absl::Status SqliteSource::Read(const SourceTable& table, RowVisitor visitor) {
  std::vector<std::string> names;
  std::vector<bool> is_blob;
  for (const SourceColumn& column : table.columns) {
    names.push_back(QuoteSqlName(column.name));
    is_blob.push_back(TypeFromDeclaration(column.declared_type).kind() == TypeKind::kBlob);
  }
  VARVE_ASSIGN_OR_RETURN(SqliteStatement rows,
                         database_->Prepare(StrCat("SELECT ", StrJoin(names, ", "), " FROM ",
                                                   QuoteSqlName(table.name))));
  std::vector<SourceValue> values(names.size());
  for (uint64_t row = 1;; ++row) {
    VARVE_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return absl::OkStatus();
    }
    for (size_t i = 0; i < values.size(); ++i) {
      values[i] = ValueOf(rows, static_cast<int>(i), is_blob[i]);
    }
    VARVE_RETURN_IF_ERROR(visitor(values, row));
  }
}

}  // namespace varve
