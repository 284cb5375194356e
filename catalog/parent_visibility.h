// The intervals that rows without begin and end of their own inherit from their parents.
//
// A file's statistics, partition values, a macro's implementations and the like are visible exactly
// while their parent is. Children of one group (one table's files) are asked for together, so the
// group's parents are read once and looked up in memory: in a bitmap when only visibility is asked
// for, and in a sorted list of 24 bytes a parent when intervals are.
//
// Thread-safety: one thread. Ownership: shares the view's state.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "base/id_set.h"
#include "catalog/read_view.h"
#include "relations/handle.h"
#include "tiers/scan_request.h"

namespace varve {

class ParentVisibility {
 public:
  // For a scan of the children: of the parents those versions count that it asks for. Intervals are
  // read where the scan needs them (all versions, or with_intervals).
  ParentVisibility(ReadView view, const ScanRequest& children);

  // The interval of the parent of the row with this handle: from the first begin to the last end of
  // its versions that count; for a scan at a snapshot, and where no intervals are read, simply
  // everything. Empty when there is no such parent.
  absl::StatusOr<SnapshotInterval> Find(const DecodedHandle& child_handle);

  // Sets `visible` to those of `rows` that Find has an interval for, and where `intervals` is not
  // null, its elements of these numbers to that. `key`: the columns that make up the parent's
  // handle, in the order of the child's parent_handle. For whole packs.
  absl::Status FindVisible(std::span<const ColumnVector* const> key, std::span<const uint32_t> rows,
                           std::vector<uint32_t>* visible,
                           std::vector<SnapshotInterval>* intervals);

 private:
  // Loads the group of group_, unless it is loaded.
  absl::Status LoadGroup();
  absl::Status ReadGroup();
  void AddIds(const ColumnVector& ids);
  void AddIntervals(const ScanBatch& batch);
  // Moves hint_ to the parent; false if the group has none with this id.
  bool MoveTo(int64_t id);

  ReadView view_;
  RelationRef parent_;
  ScanRows rows_;
  bool with_intervals_;
  std::shared_ptr<const RetainedSnapshots> retained_;  // for kRetainedVersions
  std::vector<size_t> key_positions_;  // where the parent's key stands in the child's handle
  std::vector<size_t> load_columns_;
  Predicate wanted_ids_;      // what the children's predicate says of the parents' last key column
  std::vector<Datum> group_;  // leading key of the loaded group: integers, never borrowed bytes
  std::vector<Datum> loaded_group_;
  bool loaded_ = false;
  // The last key column of the group's parents.
  IdSet visible_ids_;                        // without intervals
  std::vector<int64_t> ids_;                 // with them; ascending
  std::vector<SnapshotInterval> intervals_;  // beside ids_
  size_t hint_ = 0;  // where the last look-up ended; children mostly come in parent order
};

}  // namespace varve
