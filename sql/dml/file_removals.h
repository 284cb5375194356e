// Tells the commit guard about statements that miss the data files they were to remove.
//
// A client ends or erases a data file by its id. If another commit has replaced the file, the
// statement matches no row, and the transaction's rows do not show that it was ever sent.
//
// Thread-safety: as the statement.
#pragma once

#include <cstddef>
#include <span>

#include "sql/syntax/syntax_tree.h"
#include "sql/tables/constant.h"
#include "sql/transaction/writable_table.h"

namespace varve::sql {

struct RowRemoval {
  const PgQuery__Node* where = nullptr;
  // The columns that an UPDATE sets. Empty for a DELETE.
  std::span<const size_t> assigned;
  size_t matched_rows = 0;
};

// Does nothing unless the statement deletes from ducklake_data_file or sets its end_snapshot, and
// its condition lists more values of data_file_id than it has matched rows.
void NoteMissedFiles(const WritableTable& table, const RowRemoval& removal,
                     const ParameterValues& parameters);

}  // namespace varve::sql
