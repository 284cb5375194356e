#include "lake/protect/bucket_rows.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/inlined_shape.h"
#include "lake/partition_transform.h"
#include "lake/protect/computed_rows.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr auto kLatest = CommitView::Side::kAfter;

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

// The widest type whose values DuckDB hashes in the same way (lake/bucket_hash.h). It hashes a
// signed integer of up to 64 bits like the digits of a short decimal, and any other integer by its
// text, like a long decimal.
Type HashedAs(const Type& type) {
  constexpr int kShortDigits = 18;
  constexpr int kLongDigits = 38;
  switch (type.kind()) {
    case TypeKind::kInt8:
    case TypeKind::kInt16:
    case TypeKind::kInt32:
    case TypeKind::kInt64: return Type::Decimal(kShortDigits, 0);
    case TypeKind::kInt128:
    case TypeKind::kUInt8:
    case TypeKind::kUInt16:
    case TypeKind::kUInt32:
    case TypeKind::kUInt64:
    case TypeKind::kUInt128: return Type::Decimal(kLongDigits, 0);
    case TypeKind::kDecimal:
      return Type::Decimal(type.precision() <= kShortDigits ? kShortDigits : kLongDigits,
                           type.scale());
    case TypeKind::kFloat32: return TypeKind::kFloat64;
    default: return type;
  }
}

// Which files have the hash of which type is not known: a restore registers old files anew.
absl::StatusOr<bool> HasChangedItsHash(const CommitView& lake, int64_t table, int64_t column) {
  std::optional<Type> first;
  return lake.AnyRow(kLatest, kColumn, {table, column}, VersionSet::kBoth,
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

// `rows` and `lake` show the same state.
absl::StatusOr<BucketKeys> ReadBucketKeys(const auto& rows, const CommitView& lake, int64_t table,
                                          int64_t key_index) {
  const RelationRef relation = lake.relations(kLatest).FindById(kPartitionColumn);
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
  for (auto& [partitioning, key] : keys) {
    VARVE_ASSIGN_OR_RETURN(key.has_changed_hash, HasChangedItsHash(lake, table, key.column));
    std::vector<SnapshotInterval>& in_force = key.in_force;
    VARVE_RETURN_IF_ERROR(lake.ForEachRow(
        kLatest, kPartitionInfo, {partitioning}, VersionSet::kBoth, [&](const VisitedRow& version) {
          in_force.push_back({.begin = version.begin(), .end = version.end()});
          return absl::OkStatus();
        }));
  }
  return keys;
}

// Whether a snapshot of `shown` has `key` in force, and a file of `partitioning` was not written
// with it.
bool Misses(const BucketKeys& keys, const BucketKey& key, int64_t partitioning,
            SnapshotInterval shown) {
  const auto own = keys.find(partitioning);
  const bool is_own = own != keys.end() && own->second.column == key.column &&
                      own->second.buckets == key.buckets && !key.has_changed_hash;
  return !is_own && std::ranges::any_of(key.in_force, [&](SnapshotInterval interval) {
    return std::max(interval.begin, shown.begin) < std::min(interval.end, shown.end);
  });
}

absl::StatusOr<std::vector<int64_t>> FindFilesOutsideBuckets(const RowTransaction& rows,
                                                             int64_t table, int64_t key_index) {
  VARVE_ASSIGN_OR_RETURN(const BucketKeys keys,
                         ReadBucketKeys(rows, CommitView(&rows), table, key_index));
  std::vector<int64_t> files;
  if (keys.empty()) return files;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(rows, rows.directory()->FindById(kDataFile), {"data_file_id", "partition_id"},
                 {.rows = ScanRows::kRetainedVersions, .key_prefix = {Datum::Int64(table)}},
                 [&](const RowReader& file) {
                   if (std::ranges::any_of(keys, [&](const auto& entry) {
                         return Misses(keys, entry.second, file.Int(1, -1),
                                       {.begin = file.begin(), .end = file.end()});
                       })) {
                     files.push_back(file.Int(0));
                   }
                 }));
  return files;
}

using RowsVisitor = absl::FunctionRef<void(int64_t partitioning, SnapshotInterval shown)>;

// A flush writes inlined rows with the partitioning for which their relation was made.
absl::Status ForEachInlinedRow(const CommitView& lake, int64_t table, const BucketKeys& keys,
                               RowsVisitor visit) {
  const auto inspect = [&](const VisitedRow& listing) -> absl::Status {
    const RelationRef relation = lake.relations(kLatest).FindByName(listing.Text("table_name"));
    if (relation == nullptr) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const InlinedShape shape, FindInlinedShape(lake, table, listing.Key(1)));
    const auto own = std::ranges::find_if(keys, [&](const auto& entry) {
      return std::ranges::any_of(entry.second.in_force, [&](SnapshotInterval interval) {
        return IsVisible(interval, shape.made_at);
      });
    });
    return lake.ForEachRow(
        kLatest, relation->id, {}, VersionSet::kBoth, [&](const VisitedRow& row) {
          visit(own == keys.end() ? -1 : own->first, {.begin = row.begin(), .end = row.end()});
          return absl::OkStatus();
        });
  };
  return lake.ForEachRow(kLatest, kInlinedDataTables, {table}, VersionSet::kLive, inspect);
}

}  // namespace

absl::StatusOr<std::map<int64_t, int64_t>> FindBucketsOverRows(const ReadView& view,
                                                               SnapshotInterval snapshots) {
  std::set<std::pair<int64_t, int64_t>> bucketed;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kPartitionColumn, {"table_id", "partition_key_index", "transform"},
      {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
        const auto transform = PartitionTransform::Parse(row.Text(2));
        if (transform.has_value() && transform->kind == PartitionTransform::Kind::kBucket) {
          bucketed.emplace(row.Int(0, -1), row.Int(1, -1));
        }
      }));
  const CommitView lake(view.state());
  std::map<int64_t, int64_t> found;
  for (const std::pair<int64_t, int64_t>& table_and_key : bucketed) {
    const int64_t table = table_and_key.first;
    VARVE_ASSIGN_OR_RETURN(const BucketKeys keys,
                           ReadBucketKeys(view, lake, table, table_and_key.second));
    const auto inspect = [&](int64_t written_with, SnapshotInterval shown) {
      shown = {.begin = std::max(shown.begin, snapshots.begin),
               .end = std::min(shown.end, snapshots.end)};
      for (const auto& [partitioning, key] : keys) {
        if (Misses(keys, key, written_with, shown)) found.emplace(partitioning, table);
      }
    };
    VARVE_RETURN_IF_ERROR(
        ForEachRow(view, kDataFile, {"partition_id"},
                   {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
                   [&](const RowReader& file) {
                     inspect(file.Int(0, -1), {.begin = file.begin(), .end = file.end()});
                   }));
    VARVE_RETURN_IF_ERROR(ForEachInlinedRow(lake, table, keys, inspect));
  }
  return found;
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
