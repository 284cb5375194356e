// Names of tables for the messages of an export.
//
// Thread-safety: a free function on an immutable view.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "base/status.h"
#include "catalog/read_view.h"
#include "relations/row_reader.h"

namespace varve {

// Up to the view's snapshot; the table may have been dropped.
inline absl::StatusOr<std::string> LastNameOfTable(const ReadView& view, int64_t table) {
  std::string name;
  SnapshotId named_at = 0;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kTable, {"table_name"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
                 [&](const RowReader& row) {
                   if (row.begin() > view.snapshot() || row.begin() < named_at) return;
                   named_at = row.begin();
                   name = row.Text(0);
                 }));
  return name;
}

}  // namespace varve
