#include "refs/own_rows.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/access/object_rights.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

absl::StatusOr<std::map<int64_t, int64_t>> ReadNextRowIds(const ReadView& view) {
  std::map<int64_t, int64_t> next_ids;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kTableStats, {"table_id", "next_row_id"}, {},
      [&](const RowReader& row) { next_ids[row.Int(0)] = std::max<int64_t>(row.Int(1), 0); }));
  return next_ids;
}

}  // namespace

absl::StatusOr<OwnRowsByTable> ReadOwnRows(const ReadView& base, const ReadView& head) {
  VARVE_ASSIGN_OR_RETURN(auto at_base, ReadNextRowIds(base));
  VARVE_ASSIGN_OR_RETURN(const auto at_head, ReadNextRowIds(head));
  OwnRowsByTable tables;
  for (const auto& [table, next_id] : at_head) {
    OwnRows rows{.first_id = at_base[table], .count = next_id - at_base[table]};
    if (rows.count <= 0) continue;
    VARVE_RETURN_IF_ERROR(
        ForEachRow(head, kTable, {"table_uuid"},
                   {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
                   [&](const RowReader& row) { rows.table = UuidKey(row.value(0)); }));
    if (rows.table.empty()) rows.table = StrCat("#", table);
    tables[table] = std::move(rows);
  }
  return tables;
}

}  // namespace varve
