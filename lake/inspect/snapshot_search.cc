#include "lake/inspect/snapshot_search.h"

#include <cstdint>
#include <vector>

#include "base/status.h"
#include "relations/row_reader.h"

namespace varve {

ScanOptions FromSnapshot(RelationId relation, SnapshotId first) {
  const std::vector<Datum> bound = {Datum::Int64(static_cast<int64_t>(first))};
  const Term term{.column = *BuiltinRelationById(relation)->columns.Find("snapshot_id"),
                  .op = Comparison::kGreaterOrEqual,
                  .constants = Row(bound)};
  return {.rows = ScanRows::kAllVersions, .predicate = Predicate({term})};
}

absl::StatusOr<SnapshotId> FileWrittenBy(const ReadView& latest, int64_t file_id,
                                         SnapshotId first) {
  VARVE_ASSIGN_OR_RETURN(RowReader rows,
                         RowReader::Open(latest, latest.relations().FindById(kSnapshot),
                                         {"next_file_id"}, FromSnapshot(kSnapshot, first)));
  while (rows.valid() && rows.Int(0) <= file_id) VARVE_RETURN_IF_ERROR(rows.Next());
  return rows.valid() ? rows.begin() : first;
}

}  // namespace varve
