#include "interchange/export_buckets.h"

#include <rocksdb/write_batch.h>

#include <algorithm>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/protect/bucket_rows.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Key of the `default` family.
constexpr std::string_view kResumedBucketsKey = "resumed_buckets";

int64_t NumberIn(const RelationSchema& relation, std::span<const Datum> row,
                 std::string_view column, int64_t if_null) {
  const Datum& value = row[*relation.columns.Find(column)];
  return value.is_null() ? if_null : value.int64_value();
}

}  // namespace

absl::StatusOr<ExportBuckets> ExportBuckets::PlanState(const ReadView& view) {
  return Plan(view, {.begin = view.snapshot(), .end = view.snapshot() + 1});
}

absl::StatusOr<ExportBuckets> ExportBuckets::PlanHistory(const ReadView& view,
                                                         SnapshotId last_inherited) {
  VARVE_ASSIGN_OR_RETURN(const auto resumed, view.state()->GetDefault(kResumedBucketsKey));
  return Plan(view, {.begin = resumed.has_value() ? 0 : std::min(last_inherited, view.snapshot())});
}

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
  const int64_t id = NumberIn(relation, row, "partition_id", -1);
  if (suspended_.contains(id)) row[*relation.columns.Find("partition_id")] = Datum::Int64(~id);
}

bool SuspendedBuckets::Withholds(const RelationSchema& relation, std::span<const Datum> row) {
  const auto id = [&](std::string_view column) { return NumberIn(relation, row, column, 0); };
  const auto end = [&] { return NumberIn(relation, row, "end_snapshot", INT64_MAX); };
  if (relation.id == kColumn) {
    int64_t& last = column_ends_[{id("table_id"), id("column_id")}];
    last = std::max(last, end());
  } else if (relation.id == kPartitionInfo) {
    int64_t& last = partitioning_ends_[id("partition_id")];
    last = std::max(last, end());
  }
  if (relation.id != kPartitionColumn || id("partition_id") >= 0) return false;
  keys_[~id("partition_id")].emplace_back(row);
  return true;
}

std::vector<Row> SuspendedBuckets::Resume(std::vector<std::string>* warnings) const {
  const RelationSchema& relation = *BuiltinRelationById(kPartitionColumn);
  std::vector<Row> resumed;
  for (const auto& [partitioning, keys] : keys_) {
    const auto id = [&](const Row& key, std::string_view column) {
      return NumberIn(relation, key.values(), column, 0);
    };
    const auto end = partitioning_ends_.find(partitioning);
    if (end == partitioning_ends_.end()) continue;  // it has expired
    if (!std::ranges::all_of(keys, [&](const Row& key) {
          const auto column = column_ends_.find({id(key, "table_id"), id(key, "column_id")});
          return column != column_ends_.end() && column->second >= end->second;
        })) {
      warnings->push_back(StrCat("table ", id(keys.front(), "table_id"),
                                 " stays unpartitioned: a column of the bucket partitioning that "
                                 "its export had suspended has been dropped"));
      continue;
    }
    for (const Row& key : keys) {
      resumed.push_back(key);
      resumed.back().Set(*relation.columns.Find("partition_id"), Datum::Int64(partitioning));
    }
  }
  return resumed;
}

absl::Status SuspendedBuckets::Stamp(RowStore* store) const {
  if (keys_.empty()) return absl::OkStatus();
  rocksdb::WriteBatch batch;
  VARVE_RETURN_IF_ERROR(
      FromRocksDb(batch.Put(store->family(Family::kDefault), kResumedBucketsKey, ""),
                  "recording resumed partitionings"));
  return store->Write(&batch, /*sync=*/true);
}

}  // namespace varve
