// Runs the statement with which DuckLake ends the files of dropped tables as one change:
//
//   UPDATE ducklake_data_file SET end_snapshot = 8 WHERE end_snapshot IS NULL AND table_id IN (4)
//
// Thread-safety: as the statement.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/transaction/writable_table.h"

namespace varve::sql {

// Returns the number of rows. nullopt: nothing was done, and the statement must run row by row.
absl::StatusOr<std::optional<uint64_t>> EndDroppedFiles(const PgQuery__UpdateStmt& update,
                                                        const WritableTable& table,
                                                        const ParameterValues& parameters);

}  // namespace varve::sql
