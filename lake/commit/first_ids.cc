#include "lake/commit/first_ids.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/definitions.h"
#include "lake/table_statistics.h"

namespace varve {

absl::Status StartAboveRetiredIds(const SnapshotCounters& retired, RowTransaction* rows) {
  if (rows->last_snapshot() != 0) return absl::OkStatus();
  std::string handle;
  std::optional<Row> snapshot;
  VARVE_RETURN_IF_ERROR(CommitView(rows).ForEachWritten(kSnapshot, [&](const VisitedRow& row) {
    handle = row.version().handle;
    snapshot = Row(row.values());
    return absl::OkStatus();
  }));
  if (!snapshot.has_value()) return absl::OkStatus();
  const RelationRef snapshots = rows->directory()->FindById(kSnapshot);
  const auto raise = [&](std::string_view column, int64_t used) {
    if (const std::optional<int64_t> given = IdOf(*snapshots, *snapshot, column)) {
      SetColumn(*snapshots, {column, Datum::Int64(std::max(*given, SaturatingSum(used, 1)))},
                &*snapshot);
    }
  };
  raise("schema_version", retired.schema_version);
  raise("next_catalog_id", retired.next_catalog_id);
  raise("next_file_id", retired.next_file_id);
  return rows->Update(snapshots, {handle, 0}, snapshot->values());
}

}  // namespace varve
