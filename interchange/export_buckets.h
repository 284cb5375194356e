// Suspends, in an export, the bucket partitionings under which DuckDB's filters would miss rows
// (lake/protect/bucket_rows.h). Their keys are written under the complement of the partitioning's
// id, so clients find none and treat the table as unpartitioned. An import puts them back.
//
// Thread-safety: immutable.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "catalog/read_view.h"
#include "mvcc/visibility.h"

namespace varve {

class ExportBuckets {
 public:
  // `snapshots`: those whose answers must be right.
  static absl::StatusOr<ExportBuckets> Plan(const ReadView& view, SnapshotInterval snapshots);

  std::set<int64_t> tables() const;
  // Makes a row, with every column of its relation, the exported one.
  void Adapt(const RelationSchema& relation, std::span<Datum> row) const;

 private:
  std::map<int64_t, int64_t> suspended_;  // partitioning to table
};

// Reverts ExportBuckets::Adapt. Requires: the relation is ducklake_partition_column.
void ResumePartitionKey(const RelationSchema& relation, std::span<Datum> row);

}  // namespace varve
