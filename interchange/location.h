// Where catalogs are imported from and exported to: a specification names the kind and the place.
//
// Thread-safety: free functions.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/text.h"
#include "interchange/tables/source_database.h"
#include "interchange/tables/target.h"

namespace varve {

// Opens "csv:DIR", "sqlite:FILE", "duckdb:FILE[?schema=NAME]" or
// "postgres:CONNINFO[?schema=NAME]".
// Errors: InvalidArgument for a spec of no such form, Unimplemented for duckdb: in a program built
// without it, else what the source's opening says.
absl::StatusOr<std::unique_ptr<CatalogSource>> OpenSource(std::string_view spec);
// The same, for a caller that also wants what the source holds beside the catalog.
absl::StatusOr<std::unique_ptr<SourceDatabase>> OpenSourceDatabase(std::string_view spec);

// If OpenSource failed because the loaded DuckDB cannot read a file: the path of libduckdb-2.so
// beside that library. Empty for other errors, and if it is not there.
std::string NewerDuckDbLibraryFor(const absl::Status& refusal);

// The target with this schema, unless it names one itself; nullopt: such a target has no schemas.
std::optional<std::string> WithDefaultSchema(std::string_view spec, std::string_view schema);

// Makes this process write a DuckDB file with DuckDB 2.0, if `spec` names one and that release is
// installed. Only it knows all types of DuckLake 1.1. A process can load one release, so this is
// for a program that has not used DuckDB and ends after the export.
absl::Status PreferNewerDuckDbFor(std::string_view spec);

// Opens a place of the same forms for a catalog of a version of DuckLake, which says how inlined
// values are stored. `dialect`: of CSV files.
// Errors: AlreadyExists when something is there (a directory that is not empty, a file, a table of
// the catalog in the schema), InvalidArgument for a spec of no such form, and those of the system
// behind it.
absl::StatusOr<std::unique_ptr<CatalogTarget>> OpenTarget(std::string_view spec,
                                                          std::string_view catalog_version,
                                                          const CsvDialect& dialect);

}  // namespace varve
