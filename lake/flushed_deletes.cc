#include "lake/flushed_deletes.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "catalog/changes_made.h"
#include "lake/definitions.h"
#include "lake/inspect/snapshot_search.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Also if the text is malformed.
bool Says(std::string_view changes_made, Operation operation, int64_t table_id) {
  const absl::StatusOr<std::vector<Action>> actions = ParseChangesMade(changes_made);
  return !actions.ok() || std::any_of(actions->begin(), actions->end(), [&](const Action& action) {
    return action.operation == operation && action.id == table_id;
  });
}

// The number of deletes in all of a table's delete files that are visible between two snapshots,
// and of its inlined deletes from those snapshots.
absl::StatusOr<int64_t> CountDeletes(const ReadView& latest, int64_t table_id, SnapshotId first,
                                     SnapshotId last) {
  int64_t count = 0;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(latest, kDeleteFile, {"delete_count"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table_id)}},
                 [&](const RowReader& row) {
                   if (row.begin() <= last && row.end() > first) count += row.Int(0);
                 }));
  if (const RelationRef inlined = latest.relations().FindByName(InlinedDeleteName(table_id))) {
    VARVE_RETURN_IF_ERROR(ForEachRow(latest, inlined, {}, {.rows = ScanRows::kAllVersions},
                                     [&](const RowReader& row) {
                                       count += first <= row.begin() && row.begin() <= last ? 1 : 0;
                                     }));
  }
  return count;
}

}  // namespace

absl::StatusOr<SnapshotId> LastFlushedDelete(const ReadView& latest, const FlushedDeletes& file,
                                             SnapshotId after) {
  if (file.count == 1) return after;
  VARVE_ASSIGN_OR_RETURN(SnapshotId last, FileWrittenBy(latest, file.id, after));
  if (last == after) return after;

  // An expired snapshot may have deleted rows. So may an undrop, which only says created_table.
  const int64_t table_id = file.table_id;
  absl::flat_hash_set<SnapshotId> without_deletes;
  int64_t earlier_deletes = 0;  // at least
  bool has_false_claims = false;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      latest, kSnapshotChanges, {"changes_made", "commit_message"},
      FromSnapshot(kSnapshotChanges, file.begin), [&](const RowReader& row) {
        if (!Says(row.Text(0), Operation::kInlinedDelete, table_id)) {
          without_deletes.insert(row.begin());
          return;
        }
        if (row.begin() <= after) ++earlier_deletes;
        // A restore or retraction says both without deleting, and may take back an earlier delete.
        has_false_claims |= !row.IsNull(1) && Says(row.Text(0), Operation::kDelete, table_id);
      }));
  VARVE_ASSIGN_OR_RETURN(const int64_t stored, CountDeletes(latest, table_id, file.begin, after));
  if (stored == earlier_deletes && !has_false_claims) return after;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      latest, kTable, {}, {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table_id)}},
      [&](const RowReader& row) { without_deletes.erase(row.begin()); }));
  while (last > after && without_deletes.contains(last)) --last;
  return last;
}

}  // namespace varve
