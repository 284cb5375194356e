#include "lake/client/used_column_ids.h"

#include <algorithm>
#include <cstdint>
#include <map>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/definitions.h"

namespace varve {
namespace {

using Side = CommitView::Side;

absl::Status ReserveColumnId(int64_t table, int64_t used, RowTransaction* rows) {
  const CommitView commit(rows);
  int64_t highest = -1;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(Side::kAfter, kColumn, {table}, VersionSet::kBoth,
                                          [&](const VisitedRow& row) {
                                            highest = std::max(highest, row.Key(1));
                                            return absl::OkStatus();
                                          }));
  if (highest < 0 || highest >= used) return absl::OkStatus();
  const RelationRef columns = rows->directory()->FindById(kColumn);
  const Datum snapshot = Datum::Int64(static_cast<int64_t>(commit.last_snapshot(Side::kAfter)));
  const Row placeholder = RowWith(*columns, {{"table_id", Datum::Int64(table)},
                                             {"column_id", Datum::Int64(used)},
                                             {"column_order", Datum::Int64(used)},
                                             {"begin_snapshot", snapshot},
                                             {"end_snapshot", snapshot},
                                             {"column_name", Datum::Bytes("dropped")},
                                             {"column_type", Datum::Bytes("varchar")},
                                             {"nulls_allowed", Datum::Bool(true)}});
  return rows->Insert(columns, placeholder.values());
}

}  // namespace

absl::Status ReserveUsedColumnIds(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_snapshot()) return absl::OkStatus();
  std::map<int64_t, int64_t> highest;  // by table
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kFileColumnStats, [&](const VisitedRow& row) {
    int64_t& column = highest[row.Key(0)];
    column = std::max(column, row.Key(1));
    return absl::OkStatus();
  }));
  for (const auto& [table, used] : highest) {
    VARVE_RETURN_IF_ERROR(ReserveColumnId(table, used, rows));
  }
  return absl::OkStatus();
}

}  // namespace varve
