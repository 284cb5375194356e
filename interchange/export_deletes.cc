#include "interchange/export_deletes.h"

#include <algorithm>
#include <map>
#include <optional>

#include "base/status.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

absl::Status AddOverlookedOfTable(const ReadView& view, int64_t table, const RelationRef& inlined,
                                  OverlookedDeletes* found) {
  std::map<int64_t, SnapshotId> ends;  // of the data files with inlined deletes
  VARVE_RETURN_IF_ERROR(ForEachRow(view, inlined, {"file_id"}, {.rows = ScanRows::kAllVersions},
                                   [&](const RowReader& row) { ends[row.Int(0)] = kNoEnd; }));
  if (ends.empty()) return absl::OkStatus();
  const ScanOptions of_table{.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}};
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDataFile, {"data_file_id"}, of_table, [&](const RowReader& row) {
        if (const auto file = ends.find(row.Int(0)); file != ends.end()) file->second = row.end();
      }));
  return ForEachRow(view, kDeleteFile, {"data_file_id", "delete_file_id"}, of_table,
                    [&](const RowReader& row) {
                      const auto file = ends.find(row.Int(0));
                      if (file == ends.end() || IsCurrent(row.end())) return;
                      if (row.end() >= file->second) {
                        found->reopened.insert(row.Int(1));
                      } else {
                        found->last_replaced = std::max(found->last_replaced, row.end());
                      }
                    });
}

}  // namespace

absl::StatusOr<OverlookedDeletes> FindOverlookedDeletes(const ReadView& view) {
  OverlookedDeletes found;
  for (const RelationRef& relation : view.relations().relations()) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value() || !IsInlinedDeletesRelation(*relation)) continue;
    VARVE_RETURN_IF_ERROR(AddOverlookedOfTable(view, name->table_id, relation, &found));
  }
  return found;
}

}  // namespace varve
