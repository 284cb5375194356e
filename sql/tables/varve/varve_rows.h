// Which function makes the rows of which table of schema varve.
//
// Thread-safety: constants.
#pragma once

#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "sql/tables/system/row_writer.h"
#include "sql/tables/varve/varve_tables.h"

namespace varve::sql {

struct VarveRows {
  std::string_view table;
  std::string_view columns;  // as postgres_facts.h writes them; all may be NULL
  absl::Status (*make)(const VarveContext& context, RowWriter* rows) = nullptr;
};

std::span<const VarveRows> HistoryRows();  // history_rows.cc: snapshots, files, pins, audit
std::span<const VarveRows> StorageRows();  // storage_rows.cc: relations, packs, memrowsets, metrics
std::span<const VarveRows> MaintenanceRows();  // maintenance_rows.cc

// The table function changes: what was committed after one snapshot, up to another.
inline constexpr std::string_view kChangeColumns =
    "int8: csn; text: relation change; int8: begin_snapshot end_snapshot; json: key row";
absl::Status MakeChangeRows(const VarveContext& context, SnapshotId from, SnapshotId to,
                            RowWriter* rows);

}  // namespace varve::sql
