#include "lake/protect/bucket_rows.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/partition_transform.h"
#include "lake/protect/computed_rows.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// The first of the constants that the scan asks for in the column.
std::optional<Datum> ValueAskedFor(const RelationSchema& relation, const ScanOptions& options,
                                   std::string_view column) {
  for (const Term& term : options.predicate.terms()) {
    if (term.column == *relation.columns.Find(column) &&
        (term.op == Comparison::kEqual || term.op == Comparison::kIn) &&
        term.constants.size() > 0 && !term.constants[0].is_null()) {
      return term.constants[0];
    }
  }
  return std::nullopt;
}

// The widest type whose values DuckDB hashes in the same way.
Type HashedAs(const Type& type) {
  switch (type.kind()) {
    case TypeKind::kInt8:
    case TypeKind::kInt16:
    case TypeKind::kInt32: return TypeKind::kInt64;
    case TypeKind::kFloat32: return TypeKind::kFloat64;
    default: return type;
  }
}

// Which files have the hash of which type is not known: a restore registers old files anew.
absl::StatusOr<bool> HasChangedItsHash(const CommitView& lake, int64_t table, int64_t column) {
  std::optional<Type> first;
  return lake.AnyRow(CommitView::Side::kAfter, kColumn, {table, column}, VersionSet::kBoth,
                     [&](const VisitedRow& version) {
                       const Type hashed = HashedAs(TypeOfColumn(version.Text("column_type")));
                       if (!first.has_value()) first = hashed;
                       return hashed != *first;
                     });
}

struct BucketKey {
  int64_t column = 0;
  int32_t buckets = 0;
  bool has_changed_hash = false;
  std::vector<SnapshotInterval> in_force;
};
using BucketKeys = std::map<int64_t, BucketKey>;  // by partitioning

absl::StatusOr<BucketKeys> ReadBucketKeys(const RowTransaction& rows, int64_t table,
                                          int64_t key_index) {
  const RelationRef relation = rows.directory()->FindById(kPartitionColumn);
  const Term of_table{.column = *relation->columns.Find("table_id"),
                      .constants = Row(std::array{Datum::Int64(table)})};
  BucketKeys keys;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      rows, relation, {"partition_id", "partition_key_index", "column_id", "transform"},
      {.rows = ScanRows::kAllVersions, .predicate = Predicate({of_table})},
      [&](const RowReader& row) {
        const auto transform = PartitionTransform::Parse(row.Text(3));
        if (row.IntOrNull(1) == key_index && transform.has_value() &&
            transform->kind == PartitionTransform::Kind::kBucket) {
          keys[row.Int(0, -1)] = {.column = row.Int(2, -1), .buckets = transform->buckets};
        }
      }));
  const CommitView lake(&rows);
  for (auto& [partitioning, key] : keys) {
    VARVE_ASSIGN_OR_RETURN(key.has_changed_hash, HasChangedItsHash(lake, table, key.column));
    std::vector<SnapshotInterval>& in_force = key.in_force;
    VARVE_RETURN_IF_ERROR(lake.ForEachRow(CommitView::Side::kAfter, kPartitionInfo, {partitioning},
                                          VersionSet::kBoth, [&](const VisitedRow& version) {
                                            in_force.push_back(
                                                {.begin = version.begin(), .end = version.end()});
                                            return absl::OkStatus();
                                          }));
  }
  return keys;
}

// Whether some snapshot shows the file under a bucket key that it was not written with.
bool IsOutsideBuckets(const BucketKeys& keys, int64_t partitioning, SnapshotInterval file) {
  const auto own = keys.find(partitioning);
  return std::ranges::any_of(keys, [&](const auto& entry) {
    const BucketKey& key = entry.second;
    const bool is_own = own != keys.end() && own->second.column == key.column &&
                        own->second.buckets == key.buckets && !key.has_changed_hash;
    return !is_own && std::ranges::any_of(key.in_force, [&](SnapshotInterval interval) {
      return std::max(interval.begin, file.begin) < std::min(interval.end, file.end);
    });
  });
}

absl::StatusOr<std::vector<int64_t>> FindFilesOutsideBuckets(const RowTransaction& rows,
                                                             int64_t table, int64_t key_index) {
  VARVE_ASSIGN_OR_RETURN(const BucketKeys keys, ReadBucketKeys(rows, table, key_index));
  std::vector<int64_t> files;
  if (keys.empty()) return files;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      rows, rows.directory()->FindById(kDataFile), {"data_file_id", "partition_id"},
      {.rows = ScanRows::kRetainedVersions, .key_prefix = {Datum::Int64(table)}},
      [&](const RowReader& file) {
        if (IsOutsideBuckets(keys, file.Int(1, -1), {.begin = file.begin(), .end = file.end()})) {
          files.push_back(file.Int(0));
        }
      }));
  return files;
}

}  // namespace

absl::StatusOr<std::set<int64_t>> FindTablesOutsideBuckets(const RowTransaction& rows) {
  std::set<std::pair<int64_t, int64_t>> keys;
  VARVE_RETURN_IF_ERROR(ForEachRow(rows, rows.directory()->FindById(kPartitionColumn),
                                   {"table_id", "partition_key_index", "transform"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     const auto transform = PartitionTransform::Parse(row.Text(2));
                                     if (transform.has_value() &&
                                         transform->kind == PartitionTransform::Kind::kBucket) {
                                       keys.emplace(row.Int(0, -1), row.Int(1, -1));
                                     }
                                   }));
  std::set<int64_t> tables;
  for (const auto& [table, key_index] : keys) {
    VARVE_ASSIGN_OR_RETURN(const auto files, FindFilesOutsideBuckets(rows, table, key_index));
    if (!files.empty()) tables.insert(table);
  }
  return tables;
}

bool LooksUpPartition(const RelationSchema& relation, const ScanOptions& options) {
  assert(relation.id == kFilePartitionValue);
  return !options.with_handles && ValueAskedFor(relation, options, "table_id").has_value() &&
         ValueAskedFor(relation, options, "partition_key_index").has_value() &&
         ValueAskedFor(relation, options, "partition_value").has_value();
}

absl::StatusOr<std::unique_ptr<ScanOverlay>> BucketRows(const RowTransaction& rows,
                                                        const RelationRef& relation,
                                                        const ScanOptions& options) {
  assert(LooksUpPartition(*relation, options));
  Row row(relation->columns.num_columns());
  for (const std::string_view column : {"table_id", "partition_key_index", "partition_value"}) {
    row.Set(*relation->columns.Find(column), *ValueAskedFor(*relation, options, column));
  }
  const Datum table = row[*relation->columns.Find("table_id")];
  const Datum key_index = row[*relation->columns.Find("partition_key_index")];
  VARVE_ASSIGN_OR_RETURN(
      std::vector<int64_t> files,
      FindFilesOutsideBuckets(rows, table.int64_value(), key_index.int64_value()));
  if (files.empty()) return nullptr;
  const size_t count = files.size();
  return std::make_unique<ComputedRows>(
      relation, count,
      [row, files = std::move(files), id = *relation->columns.Find("data_file_id")](size_t i) {
        Row of_file = row;
        of_file.Set(id, Datum::Int64(files[i]));
        return of_file;
      });
}

}  // namespace varve
