// Suspends, in an export, the bucket partitionings under which DuckDB's filters would miss rows
// (lake/protect/bucket_rows.h). Their keys are written under the complement of the partitioning's
// id, so clients find none and treat the table as unpartitioned. An import puts them back.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "base/row.h"
#include "catalog/read_view.h"
#include "mvcc/visibility.h"
#include "store/row_store.h"

namespace varve {

class ExportBuckets {
 public:
  static absl::StatusOr<ExportBuckets> PlanState(const ReadView& view);
  // `last_inherited`: as in ExportOptions.
  static absl::StatusOr<ExportBuckets> PlanHistory(const ReadView& view, SnapshotId last_inherited);

  std::set<int64_t> tables() const;
  // Makes a row, with every column of its relation, the exported one.
  void Adapt(const RelationSchema& relation, std::span<Datum> row) const;

 private:
  static absl::StatusOr<ExportBuckets> Plan(const ReadView& view, SnapshotInterval snapshots);

  std::map<int64_t, int64_t> suspended_;  // partitioning to table
};

// Reverts ExportBuckets::Adapt in an import.
class SuspendedBuckets {
 public:
  // Takes every row of the catalog. Returns whether it is a suspended key, which it then keeps.
  bool Withholds(const RelationSchema& relation, std::span<const Datum> row);
  // The keys as they were, but for the partitionings of which a client of the export has dropped a
  // column. Each of those adds a warning.
  std::vector<Row> Resume(std::vector<std::string>* warnings) const;
  // Records that later exports must not take the history for one that another catalog has had.
  absl::Status Stamp(RowStore* store) const;

 private:
  std::map<std::pair<int64_t, int64_t>, int64_t> column_ends_;  // by table and column
  std::map<int64_t, int64_t> partitioning_ends_;
  std::map<int64_t, std::vector<Row>> keys_;  // by partitioning
};

}  // namespace varve
