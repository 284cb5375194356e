// What a script of declarations defines besides the columns and primary keys of its tables, which
// sql_schema.h reads. The script is a schema.sql, or the statements that SQLite and DuckDB keep.
//
// Thread-safety: a free function.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "interchange/tables/source_database.h"

namespace varve {

enum class SqlDialect : uint8_t { kPostgres, kSqlite, kDuckDb };

// Views, indexes, unique constraints, defaults and comments come with a statement; everything else
// comes with a reason. So does the rest of a script that cannot be read.
std::vector<SourceObject> ObjectsInScript(std::string_view script, SqlDialect dialect);

}  // namespace varve
