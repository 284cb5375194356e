// Computed rows that keep a client from skipping files that lie in no bucket.
//
// To filter by a column with a bucket partitioning, DuckDB reads only the files that
// ducklake_file_partition_value lists under the constant's bucket. It thereby misses files that
// were written without a partitioning or with another one, and those whose column has since been
// widened to a type with another hash. Each of them may hold rows of any bucket, so a lookup of a
// bucket finds them too.
//
// Thread-safety: as the transaction.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/statusor.h"
#include "catalog/overlay_scan.h"
#include "catalog/row_transaction.h"
#include "relations/relation.h"
#include "relations/scan.h"

namespace varve {

// The partitionings, each with its table, under which one of `snapshots` shows such a file, or
// inlined rows that a flush would make one.
absl::StatusOr<std::map<int64_t, int64_t>> FindBucketsOverRows(const ReadView& view,
                                                               SnapshotInterval snapshots);

// Whether a scan of ducklake_file_partition_value names a table, a partition key and values of it.
// Other queries, dumps, UPDATE and DELETE never meet the computed rows.
bool LooksUpPartition(const RelationSchema& relation, const ScanOptions& options);

// One row for each such file, under one of the values. Null if there is none. Reads the table's
// file list if the key has ever been a bucket. Requires: LooksUpPartition.
absl::StatusOr<std::unique_ptr<ScanOverlay>> BucketRows(const RowTransaction& rows,
                                                        const RelationRef& relation,
                                                        const ScanOptions& options);

}  // namespace varve
