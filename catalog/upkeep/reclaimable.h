// What a catalog holds that no retained snapshot shows: what excision removes, and plans count.
//
// Reclaimable by the one rule (mvcc/retention.h) is a version whose interval holds no retained
// snapshot. Files, delete files, inlined rows, views and tags go one by one; what belongs to a data
// file (statistics, partition values, inlined deletes, delete files) goes with it.
//
// What says what an object is (RelationSchema::definition) goes only as a whole, in one commit,
// when no version of the object is retained:
//
//   table    its versions, columns and their tags, partitionings, sort orders, mappings, schema
//            versions, statistics, options, the relations of its inlined rows
//   schema   its versions and options, when no table that stays ever lay in it, nor a schema that
//            stays
//   macro    its versions, implementations and parameters
//
// For clients read rows that were inlined under an older schema with the whole catalog as it stood
// when that schema began, though no snapshot of that time is left: a column that is missing then
// reads as NULL, a table or schema that is missing makes the lake unreadable. (DuckLake's own
// expiry keeps the definitions of tables in the same way.)
//
// Parts whose object is not there at all go as well: implementations of no macro, names of no
// mapping, keys of no partitioning.
//
// Snapshots come first: one whose row is there can still be shown whole. What they changed stays
// listed since DuckLake 1.1, since clients with open transactions ask for it. Files come before
// their tables, tables before their schemas.
//
// Thread-safety: free functions. Ownership: rows borrow from the walk, until it goes on.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "absl/status/status.h"
#include "catalog/audit.h"
#include "catalog/catalog_state.h"
#include "mvcc/retention.h"
#include "relations/relation.h"

namespace varve {

// Several retained sets can be asked about in one walk (before and after a floor is raised, say):
// bit i stands for the i-th.
using ReclaimMask = uint8_t;
inline constexpr size_t kMaxReclaimSets = 8;

// The rows that some files of one table have in a child relation.
struct ReclaimableChildren {
  RelationRef relation;
  std::string_view table;          // the prefix of its handles
  std::span<const int64_t> files;  // ascending
};

struct ReclaimRequest {
  std::shared_ptr<const CatalogState> state;
  std::span<const RetainedSnapshots> sets;  // 1 to kMaxReclaimSets
  // Only data files and delete files, not what belongs to them.
  bool only_files = false;
  // Called now and then with the number of versions looked at.
  std::function<void(uint64_t versions)> on_progress;
  // Asked now and then; true ends the walk with Cancelled.
  std::function<bool()> stop;
  // Is offered such rows as a set. If it returns true, they are not visited. Requires: one of
  // `sets`.
  std::function<absl::StatusOr<bool>(const ReclaimableChildren&)> take_children;
};

struct ReclaimableRow {
  RelationRef relation;
  // A stored version: handle with ordinal, begin, end.
  std::string_view handle;
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
  std::string_view payload;
  // Instead of one version: the whole dynamic relation goes, with this many.
  bool whole_relation = false;
  uint64_t rows = 1;
  ReclaimMask by = 0;  // never 0
  // Rows of one unit follow each other and go in one commit, or none of them; 0: a row alone.
  uint64_t unit = 0;
};

absl::Status ForEachReclaimable(const ReclaimRequest& request,
                                const std::function<absl::Status(const ReclaimableRow&)>& visit);

// The rows of each relation, and the data and delete files among them.
struct ReclaimableCounts {
  RowCounts rows;
  uint64_t files = 0;
};
// One for each set.
absl::StatusOr<std::vector<ReclaimableCounts>> CountReclaimable(const ReclaimRequest& request);

}  // namespace varve
