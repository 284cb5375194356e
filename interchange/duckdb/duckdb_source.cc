#include "interchange/duckdb/duckdb_source.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>

#include "absl/strings/cord.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/type.h"
#include "interchange/duckdb/duckdb_library.h"
#include "interchange/tables/declared_types.h"
#include "interchange/tables/script_objects.h"
#include "lake/codec/inlined_value.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

constexpr char kOtherVersionPayload[] = "varve/duckdb-version";

// What DuckDB says when it cannot attach a file, as an error of ours.
absl::Status AttachError(const absl::Status& status, const std::string& path,
                         std::string_view version) {
  const std::string_view what = MessageOf(status);
  const auto says = [&](std::string_view words) {
    return what.find(words) != std::string_view::npos;
  };
  if (says("not a valid DuckDB database file")) {
    return absl::InvalidArgumentError(
        StrCat(path, " is not a DuckDB file; expected a DuckLake catalog kept in one"));
  }
  if (says("version number") || says("storage version") || says("newer version")) {
    return absl::FailedPreconditionError(
        StrCat(path, " is of another DuckDB than ", version, ", the one Varve has (", what,
               "); set VARVE_DUCKDB_LIBRARY to the libduckdb.so of the DuckDB that wrote it, or "
               "open it there, use EXPORT DATABASE 'DIR' "
               "(FORMAT csv), then csv:DIR"));
  }
  if (says("lock")) {
    return absl::UnavailableError(
        StrCat(path, " is in use: ", what, "; try again when its writer is done"));
  }
  return absl::UnknownError(StrCat("cannot open ", path, ": ", what, "; if a DuckDB newer than ",
                                   version,
                                   " wrote it, set VARVE_DUCKDB_LIBRARY to its libduckdb.so"));
}

// How the values of a column are read, as BIGINT, BLOB or text. `stored`: the type it has in the
// file, which may be another one than the catalog knows.
std::string Projection(const SourceColumn& column, const std::string& stored) {
  const std::string name = QuoteSqlName(column.name);
  if (stored == "VARIANT") {
    // This is one of the owner's tables. Its text alone would not tell a number from a text.
    return StrCat("CAST(CAST(", name, " AS JSON) AS VARCHAR)");
  }
  if (stored == "TIMESTAMP WITH TIME ZONE") {
    // Its own cast goes through ICU, which is off by a millisecond in far years.
    return StrCat("CASE WHEN isfinite(", name, ") THEN CAST(make_timestamp(epoch_us(", name,
                  ")) AS VARCHAR) || '+00' ELSE CAST(", name, " AS VARCHAR) END");
  }
  switch (TypeFromDeclaration(column.declared_type).kind()) {
    case TypeKind::kInt8:
    case TypeKind::kInt16:
    case TypeKind::kInt32:
    case TypeKind::kInt64:
    case TypeKind::kUInt8:
    case TypeKind::kUInt16:
    case TypeKind::kUInt32: return StrCat("CAST(", name, " AS BIGINT)");
    case TypeKind::kBlob:
      // Where text stands in for bytes, it is those bytes.
      return stored == "BLOB" ? name : StrCat("encode(CAST(", name, " AS VARCHAR))");
    default: return StrCat("CAST(", name, " AS VARCHAR)");
  }
}

}  // namespace

DuckDbSource::DuckDbSource(std::unique_ptr<DuckDbConnection> connection, const std::string& path)
    : connection_(std::move(connection)), name_(StrCat("duckdb:", path)) {}

absl::StatusOr<std::unique_ptr<SourceDatabase>> DuckDbSource::Open(const std::string& path,
                                                                   const std::string& schema) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) {
    return absl::NotFoundError(
        StrCat(path, ": no such file; expected a DuckLake catalog kept in DuckDB"));
  }
  if (std::filesystem::is_directory(path, error)) {
    return absl::InvalidArgumentError(
        StrCat(path, " is a directory; expected a DuckLake catalog kept in a DuckDB file"));
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<DuckDbConnection> connection, DuckDbConnection::Open());
  const absl::Status attached = connection->Execute(
      StrCat("ATTACH ", QuoteSqlString(path), " AS lake (TYPE duckdb, READ_ONLY)"));
  if (!attached.ok()) {
    absl::Status refusal = AttachError(attached, path, connection->version());
    if (absl::IsFailedPrecondition(refusal) || absl::IsUnknown(refusal)) {
      refusal.SetPayload(kOtherVersionPayload, absl::Cord());
    }
    return refusal;
  }
  std::unique_ptr<DuckDbSource> source(new DuckDbSource(std::move(connection), path));
  VARVE_RETURN_IF_ERROR(source->ChooseSchema(path, schema));
  VARVE_RETURN_IF_ERROR(source->ListTables());
  if (source->tables().empty()) {
    return absl::InvalidArgumentError(
        StrCat(path,
               " is a DuckDB file but no DuckLake catalog: no table of it is named "
               "ducklake_…"));
  }
  if (const absl::Status listed = source->ListObjects(); !listed.ok()) {
    source->LeaveBehind("objects other than tables", MessageOf(listed));
  }
  return std::unique_ptr<SourceDatabase>(std::move(source));
}

std::string DuckDbSource::NewerLibraryFor(const absl::Status& refusal) {
  if (!refusal.GetPayload(kOtherVersionPayload).has_value()) {
    return "";
  }
  const std::filesystem::path loaded = (*DuckDbLibrary::Get())->path;
  const std::filesystem::path newer = loaded.parent_path() / kNewerDuckDb;
  std::error_code error;
  return loaded.has_parent_path() && std::filesystem::exists(newer, error) ? newer.string() : "";
}

absl::Status DuckDbSource::ChooseSchema(const std::string& path, const std::string& named) {
  std::vector<std::string> lakes;
  VARVE_RETURN_IF_ERROR(
      connection_->Query("SELECT schema_name FROM duckdb_tables() WHERE database_name = 'lake' "
                         "AND lower(table_name) = 'ducklake_metadata' ORDER BY schema_name",
                         [&](std::span<const SourceValue> row) {
                           lakes.emplace_back(row[0].text);
                           return absl::OkStatus();
                         }));
  const auto found = std::ranges::find_if(lakes, [&](const std::string& lake) {
    return EqualsIgnoreCase(lake, named.empty() ? schema_ : named);
  });
  if (found != lakes.end() || (named.empty() && lakes.size() == 1)) {
    schema_ = found != lakes.end() ? *found : lakes.front();
    return absl::OkStatus();
  }
  if (lakes.empty() && named.empty()) {
    return absl::OkStatus();  // the tables of main say what is missing
  }
  return absl::InvalidArgumentError(
      StrCat(path, named.empty() ? " has several lakes" : StrCat(" has no lake in schema ", named),
             lakes.empty()
                 ? ", nor in any other"
                 : StrCat("; name one with duckdb:FILE?schema=NAME, of: ", StrJoin(lakes, ", "))));
}

std::string DuckDbSource::InSchema() const {
  return StrCat("database_name = 'lake' AND schema_name = ", QuoteSqlString(schema_));
}

absl::Status DuckDbSource::ListTables() {
  const std::string in_schema = InSchema();
  std::vector<SourceTable> tables;
  DeclaredTypes declared_types;
  bool has_declared_types = false;
  std::map<std::string, std::vector<std::string>> keys;
  VARVE_RETURN_IF_ERROR(connection_->Query(
      StrCat("SELECT table_name, unnest(constraint_column_names) FROM duckdb_constraints() WHERE ",
             in_schema, " AND constraint_type = 'PRIMARY KEY'"),
      [&](std::span<const SourceValue> row) {
        keys[std::string(row[0].text)].emplace_back(row[1].text);
        return absl::OkStatus();
      }));
  VARVE_RETURN_IF_ERROR(connection_->Query(
      StrCat("SELECT table_name, column_name, data_type, CAST(is_nullable AS BIGINT), "
             "CAST(table_oid IN (SELECT view_oid FROM duckdb_views()) AS BIGINT) "
             "FROM duckdb_columns() WHERE ",
             in_schema, " ORDER BY table_name, column_index"),
      [&](std::span<const SourceValue> row) {
        const std::string name(row[0].text);
        has_declared_types = has_declared_types || name == kDeclaredTypesTable;
        if (const bool is_view = row[4].integer != 0; is_view && !IsCatalogTableName(name)) {
          return absl::OkStatus();
        }
        if (tables.empty() || tables.back().name != name) {
          tables.push_back({.name = name, .origin = name, .primary_key = keys[name]});
        }
        tables.back().columns.push_back({.name = std::string(row[1].text),
                                         .declared_type = std::string(row[2].text),
                                         .declared = true,
                                         .not_null = row[3].integer == 0});
        return absl::OkStatus();
      }));
  if (has_declared_types) {
    VARVE_RETURN_IF_ERROR(
        connection_->Query(StrCat("SELECT table_name, column_name, declared_type FROM lake.",
                                  QuoteSqlName(schema_), ".", kDeclaredTypesTable),
                           [&](std::span<const SourceValue> row) {
                             declared_types.Add(row[0].text, row[1].text, row[2].text);
                             return absl::OkStatus();
                           }));
  }
  for (SourceTable& table : tables) {
    for (SourceColumn& column : table.columns) {
      const std::string stored = column.declared_type;
      if (const std::string_view type = declared_types.Find(table.name, column.name);
          !type.empty()) {
        column.declared_type = std::string(type);
      }
      const std::optional<ColumnTree> type =
          ParseInlinedName(table.name).has_value() ? ParseDuckDbType(stored) : std::nullopt;
      if (!type.has_value() || !type->Contains("variant")) {
        projections_[table.name].push_back(Projection(column, stored));
        continue;
      }
      VARVE_RETURN_IF_ERROR(CheckVariantsCanBeServed(table.name, column.name));
      // An export has noted how Varve had declared the column, which is kept if it fits.
      const TypeKind kind = IsBinaryType(type->type) ? TypeKind::kBlob : TypeKind::kVarchar;
      if (TypeFromDeclaration(column.declared_type).kind() != kind) {
        column.declared_type = TypeName(kind);
      }
      projections_[table.name].push_back(EncodeInlinedSql(*type, QuoteSqlName(column.name)));
    }
    AddTable(std::move(table));
  }
  return absl::OkStatus();
}

absl::Status DuckDbSource::CheckVariantsCanBeServed(const std::string& table,
                                                    const std::string& column) {
  const std::string schema = StrCat("lake.", QuoteSqlName(schema_), ".");
  return connection_->Query(
      StrCat("SELECT value::VARCHAR FROM ", schema, "ducklake_metadata WHERE key = 'version' AND ",
             "(value = '1.0' OR value LIKE '0.%') AND EXISTS (FROM ", schema, QuoteSqlName(table),
             " WHERE ", QuoteSqlName(column), " IS NOT NULL)"),
      [&](std::span<const SourceValue> row) {
        return absl::FailedPreconditionError(StrCat(
            "DuckLake ", row[0].text, " has inlined variants only in a DuckDB file, and column ",
            QuotedIfNeeded(column), " of ", table,
            " has one; run ducklake_flush_inlined_data on the source first. If the table was "
            "dropped, expire its snapshots"));
      });
}

absl::Status DuckDbSource::ListObjects() {
  // Each row is a name and a statement, which is abridged if Varve cannot run it anyway.
  constexpr std::string_view kDefinitions = R"(
    SELECT name, sql FROM (
      SELECT database_name, schema_name, '' AS name, sql FROM duckdb_tables()
      UNION ALL SELECT database_name, schema_name, view_name, sql FROM duckdb_views()
        WHERE NOT internal
      UNION ALL SELECT database_name, schema_name, '', sql FROM duckdb_indexes()
      UNION ALL SELECT database_name, schema_name, '', sql FROM duckdb_sequences()
      UNION ALL SELECT database_name, schema_name, '',
          printf('CREATE TYPE "%s"', replace(type_name, '"', '""'))
        FROM duckdb_types() WHERE NOT internal
      UNION ALL SELECT DISTINCT database_name, schema_name, '',
          printf('CREATE MACRO "%s"', replace(function_name, '"', '""'))
        FROM duckdb_functions() WHERE NOT internal
      UNION ALL SELECT database_name, schema_name, '', printf($$COMMENT ON TABLE "%s" IS '%s'$$,
          replace(table_name, '"', '""'), replace(comment, $$'$$, $$''$$))
        FROM duckdb_tables()
      UNION ALL SELECT database_name, schema_name, '', printf($$COMMENT ON COLUMN "%s"."%s" IS '%s'$$,
          replace(table_name, '"', '""'), replace(column_name, '"', '""'),
          replace(comment, $$'$$, $$''$$))
        FROM duckdb_columns())
    WHERE sql IS NOT NULL AND )";
  VARVE_RETURN_IF_ERROR(connection_->Query(
      StrCat(kDefinitions, InSchema(), " ORDER BY sql"), [&](std::span<const SourceValue> row) {
        if (!IsCatalogTableName(row[0].text)) {  // Such a view is read as a table.
          AddObjects(ObjectsInScript(row[1].text, SqlDialect::kDuckDb));
        }
        return absl::OkStatus();
      }));
  return connection_->Query(
      StrCat("SELECT DISTINCT schema_name FROM duckdb_columns() WHERE database_name = 'lake' "
             "AND NOT internal AND schema_name <> ",
             QuoteSqlString(schema_), " ORDER BY 1"),
      [&](std::span<const SourceValue> row) {
        LeaveBehind(StrCat("schema ", QuotedIfNeeded(row[0].text)), "an import reads one schema");
        return absl::OkStatus();
      });
}

absl::Status DuckDbSource::Read(const SourceTable& table, RowVisitor visitor) {
  uint64_t line = 0;
  return connection_->Query(
      StrCat("SELECT ", StrJoin(projections_.at(table.name), ", "), " FROM lake.",
             QuoteSqlName(schema_), ".", QuoteSqlName(table.name)),
      [&](std::span<const SourceValue> row) { return visitor(row, ++line); });
}

}  // namespace varve
