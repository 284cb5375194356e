// Refuses a table_changes that would silently list the wrong deletes.
//
// The rows that snapshot S has deleted were last shown by S - 1. Once that has expired, folds,
// excision and DuckDB's own expiry remove them without a trace. So a range must not begin at S.
// Within a range, such rows were also inserted, and no net change is lost.
//
// Of a file that ends with inlined deletes, DuckDB lists only those, or else all its rows. An
// undrop puts such ends within reach of a range, which must then not contain the drop.
// Nor may it contain a restore that has brought back files with their deletes.
//
// Thread-safety: a free function.
#pragma once

#include <span>

#include "absl/status/status.h"
#include "catalog/read_view.h"
#include "relations/predicate.h"

namespace varve::sql {

// `terms`: of a scan of ducklake_data_file, by its stored columns. Only the question of
// table_changes is judged: which files of one table have ended from one snapshot to another.
// Errors: 55000.
absl::Status CheckDeletesAreListable(const ReadView& view, std::span<const Term> terms);

}  // namespace varve::sql
