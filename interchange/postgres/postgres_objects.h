// What a PostgreSQL schema holds besides the columns, primary keys and rows of its tables.
//
// Thread-safety: that of the connection.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/postgres/postgres_connection.h"
#include "interchange/tables/source_database.h"

namespace varve {

// The statements name no schema, because the lake gets another one in Varve. Requires: a
// transaction is open; its search path is changed.
absl::StatusOr<std::vector<SourceObject>> ListPostgresObjects(PostgresConnection* connection,
                                                              const std::string& schema);

}  // namespace varve
