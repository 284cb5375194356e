#include "interchange/export_buckets.h"

#include <cassert>

#include "base/status.h"
#include "lake/protect/bucket_rows.h"

namespace varve {
namespace {

Datum& PartitioningOf(const RelationSchema& relation, std::span<Datum> row) {
  assert(relation.id == kPartitionColumn);
  return row[*relation.columns.Find("partition_id")];
}

}  // namespace

absl::StatusOr<ExportBuckets> ExportBuckets::Plan(const ReadView& view,
                                                  SnapshotInterval snapshots) {
  ExportBuckets buckets;
  VARVE_ASSIGN_OR_RETURN(buckets.suspended_, FindBucketsOverRows(view, snapshots));
  return buckets;
}

std::set<int64_t> ExportBuckets::tables() const {
  std::set<int64_t> tables;
  for (const auto& [partitioning, table] : suspended_) tables.insert(table);
  return tables;
}

void ExportBuckets::Adapt(const RelationSchema& relation, std::span<Datum> row) const {
  if (relation.id != kPartitionColumn) return;
  Datum& id = PartitioningOf(relation, row);
  if (!id.is_null() && suspended_.contains(id.int64_value())) id = Datum::Int64(~id.int64_value());
}

void ResumePartitionKey(const RelationSchema& relation, std::span<Datum> row) {
  Datum& id = PartitioningOf(relation, row);
  if (!id.is_null() && id.int64_value() < 0) id = Datum::Int64(~id.int64_value());
}

}  // namespace varve
