// Functions that mend or undo something of a whole lake:
//
//   SELECT * FROM varve.heal(dry_run => true, choose => 'table:4=newer')
//   SELECT * FROM varve.undrop('sales.orders')
//   SELECT * FROM varve.restore('sales.orders', to_snapshot => 118)
//   SELECT * FROM varve.restore_schema('sales', to_time => '2026-11-30 08:00:00+00')
//   SELECT * FROM varve.restore_all(to_snapshot => 118, dry_run => true)
//   SELECT * FROM varve.retract(120, rows_only => true, of_table => 'sales.orders')
//   SELECT * FROM varve.relocate('s3://bucket/lake/')
//
// They are called as the only thing that a query does, outside of a transaction block: each makes a
// commit of its own. What they return is that of the commands of the same names; the last line of
// those comes as a notice.
//
// Thread-safety: free functions; calls borrow the parse tree.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "lake/heal/report_table.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/tables/table.h"

namespace varve::sql {

// The call, if the query is one; nullptr: it is another query.
const PgQuery__FuncCall* FindLakeFunction(const PgQuery__SelectStmt& select);

std::vector<ResultColumn> ColumnsOfLakeFunction(const PgQuery__FuncCall& call);

// Errors: 42883 (no such argument), 22023 (a value that cannot be), and those of healing and
// undoing.
absl::StatusOr<ReportTable> RunLakeFunction(const PgQuery__FuncCall& call,
                                            const ParameterValues& parameters, Catalog* catalog);

}  // namespace varve::sql
