// pg_catalog and information_schema: every relation of PostgreSQL 15 with its columns, and the rows
// that clients ask for.
//
// A relation that has nothing to say here (pg_publication, pg_extension, …) is there and empty.
// Rows are made when a scan asks for them.
//
// Thread-safety: any thread. Ownership: a table shares the context it was made from.
#pragma once

#include <string_view>

#include "sql/tables/system/stored_rows.h"
#include "sql/tables/system/system_context.h"
#include "sql/tables/table.h"

namespace varve::sql {

inline constexpr std::string_view kPgCatalog = "pg_catalog";
inline constexpr std::string_view kInformationSchema = "information_schema";
// DuckLake's tables with the rows of one snapshot.
inline constexpr std::string_view kCurrentSchema = "current";

// The table of this name, in small letters; null: there is none. `schema` empty: as an unqualified
// name is looked up, in pg_catalog. `facts`: for the tables that FindStoredRows or FindGrantRows
// knows.
TableRef FindSystemTable(std::string_view schema, std::string_view name,
                         const SystemContextRef& context, StoredFacts facts = {});

// A function of pg_catalog that returns rows, such as pg_get_keywords(). null: there
// is none of this name.
TableRef FindSystemTableFunction(std::string_view schema, std::string_view name);

// 0A000, for a call of set_config that cannot take effect.
absl::Status UnsupportedSetConfig();

}  // namespace varve::sql
