#include "interchange/location.h"

#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "interchange/csv/csv_source.h"
#include "interchange/csv/csv_target.h"
#ifdef VARVE_HAS_DUCKDB
#include "interchange/duckdb/duckdb_source.h"
#include "interchange/duckdb/duckdb_target.h"
#endif
#include "interchange/postgres/postgres_source.h"
#include "interchange/postgres/postgres_target.h"
#include "interchange/sqlite/sqlite_source.h"
#include "interchange/sqlite/sqlite_target.h"

namespace varve {
namespace {

// A specification taken apart.
struct Location {
  enum class Kind : uint8_t { kCsv, kSqlite, kDuckDb, kPostgres };
  Kind kind = Kind::kCsv;
  std::string place;   // directory, file or libpq conninfo
  std::string schema;  // kPostgres and kDuckDb: may be empty
};

void SplitOffSchema(Location* location) {
  for (const std::string_view marker : {"?schema=", "&schema="}) {
    const size_t at = location->place.rfind(marker);
    if (at != std::string::npos) {
      location->schema = location->place.substr(at + marker.size());
      location->place.resize(at);
      return;
    }
  }
}

absl::StatusOr<Location> ParseLocation(std::string_view spec) {
  const size_t colon = spec.find(':');
  const std::string_view scheme = spec.substr(0, colon);
  Location parsed;
  parsed.place = colon == std::string_view::npos ? "" : std::string(spec.substr(colon + 1));
  if (EqualsIgnoreCase(scheme, "csv")) {
    parsed.kind = Location::Kind::kCsv;
  } else if (EqualsIgnoreCase(scheme, "sqlite")) {
    parsed.kind = Location::Kind::kSqlite;
  } else if (EqualsIgnoreCase(scheme, "duckdb")) {
    parsed.kind = Location::Kind::kDuckDb;
    SplitOffSchema(&parsed);
  } else if (EqualsIgnoreCase(scheme, "postgres") || EqualsIgnoreCase(scheme, "postgresql")) {
    parsed.kind = Location::Kind::kPostgres;
    SplitOffSchema(&parsed);
    if (parsed.place.starts_with("//")) {
      parsed.place = StrCat("postgresql:", parsed.place);  // libpq takes URIs too
    }
  } else {
    return absl::InvalidArgumentError(
        StrCat("'", spec,
               "': expected csv:DIR, sqlite:FILE, duckdb:FILE or postgres:CONNINFO[?schema=NAME]"));
  }
  if (parsed.place.empty() && parsed.kind != Location::Kind::kPostgres) {
    return absl::InvalidArgumentError(
        StrCat("'", spec, "': expected a path behind the colon, found nothing"));
  }
  return parsed;
}

#ifndef VARVE_HAS_DUCKDB
absl::Status WithoutDuckDb() {
  return absl::UnimplementedError(
      "this program was built without DuckDB (VARVE_SQL=OFF); in DuckDB use EXPORT DATABASE 'DIR' "
      "(FORMAT csv), then csv:DIR");
}
#endif

}  // namespace

absl::StatusOr<std::unique_ptr<CatalogSource>> OpenSource(std::string_view spec) {
  return OpenSourceDatabase(spec);
}

absl::StatusOr<std::unique_ptr<SourceDatabase>> OpenSourceDatabase(std::string_view spec) {
  VARVE_ASSIGN_OR_RETURN(const Location parsed, ParseLocation(spec));
  switch (parsed.kind) {
    case Location::Kind::kCsv: return CsvSource::Open(parsed.place);
    case Location::Kind::kSqlite: return SqliteSource::Open(parsed.place);
#ifdef VARVE_HAS_DUCKDB
    case Location::Kind::kDuckDb: return DuckDbSource::Open(parsed.place, parsed.schema);
#else
    case Location::Kind::kDuckDb: return WithoutDuckDb();
#endif
    case Location::Kind::kPostgres: return PostgresSource::Open(parsed.place, parsed.schema);
  }
  return absl::InternalError("no such kind of source");
}

std::optional<std::string> WithDefaultSchema(std::string_view spec, std::string_view schema) {
  const absl::StatusOr<Location> parsed = ParseLocation(spec);
  if (!parsed.ok() || parsed->kind != Location::Kind::kPostgres) return std::nullopt;
  return parsed->schema.empty() ? StrCat(spec, "?schema=", schema) : std::string(spec);
}

std::string NewerDuckDbLibraryFor([[maybe_unused]] const absl::Status& refusal) {
#ifdef VARVE_HAS_DUCKDB
  return DuckDbSource::NewerLibraryFor(refusal);
#else
  return "";
#endif
}

absl::Status PreferNewerDuckDbFor([[maybe_unused]] std::string_view spec) {
#ifdef VARVE_HAS_DUCKDB
  VARVE_ASSIGN_OR_RETURN(const Location parsed, ParseLocation(spec));
  if (parsed.kind == Location::Kind::kDuckDb) return DuckDbConnection::PreferNewerRelease();
#endif
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<CatalogTarget>> OpenTarget(std::string_view spec,
                                                          std::string_view catalog_version,
                                                          const CsvDialect& dialect) {
  VARVE_ASSIGN_OR_RETURN(const Location parsed, ParseLocation(spec));
  if (parsed.kind == Location::Kind::kDuckDb && !parsed.schema.empty()) {
    return absl::InvalidArgumentError(
        StrCat("'", spec, "': an export to a DuckDB file goes to schema main; leave out ?schema="));
  }
  switch (parsed.kind) {
    case Location::Kind::kCsv: return CsvTarget::Open(parsed.place, dialect);
    case Location::Kind::kSqlite: return SqliteTarget::Open(parsed.place);
#ifdef VARVE_HAS_DUCKDB
    case Location::Kind::kDuckDb: return DuckDbTarget::Open(parsed.place, catalog_version);
#else
    case Location::Kind::kDuckDb: return WithoutDuckDb();
#endif
    case Location::Kind::kPostgres:
      return PostgresTarget::Open(parsed.place, parsed.schema, catalog_version);
  }
  return absl::InternalError("no such kind of target");
}

}  // namespace varve
