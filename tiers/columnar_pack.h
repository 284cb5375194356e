// A pack of a columnar file, as a ColumnarSource comes to it: what is known of it unread, and its
// rows, whole or in part.
//
// What is read of it is kept until the source goes on to its next pack.
//
// Thread-safety: one thread. Ownership: belongs to its source.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "columnar/columnar_table_reader.h"
#include "mvcc/visibility.h"
#include "tiers/bound_texts.h"
#include "tiers/columnar_format.h"
#include "tiers/handle_range.h"
#include "tiers/scan_request.h"
#include "tiers/version_source.h"

namespace varve {

// What sources did. Added to, never reset.
struct ColumnarCounters {
  ReadCounters reads;
  ColumnarScanCounters packs;  // without the bytes read
};

struct ColumnarSourceOptions {
  // Blocks have a table's derived columns too, behind the columns asked for, and the columns that
  // are read with their help as they are stored. For compactions, which would make them again.
  bool with_derived = false;
  const PackCache* cache = nullptr;      // null: none
  ColumnarCounters* counters = nullptr;  // null: nobody asks
};

// What is known of a pack before anything of it is read.
struct PackBounds {
  std::string first;            // the first handle, encoded
  std::string last;             // a handle that none of the pack lies behind …
  bool last_is_in_pack = true;  // … and false if the pack does not reach it
  size_t rows = 0;
  uint64_t mvcc_bytes = 0;  // of its versions and ends in the file: what a clean read leaves unread
  // Why it cannot be read clean; nullopt: every row of it is a row of the answer, as far as
  // snapshot and range go.
  std::optional<CleanReadRejection> rejection;
  std::bitset<64> proven_terms;  // of the predicate, by number

  // Whether its statistics prove that term for every row.
  bool Proves(size_t term) const { return term < proven_terms.size() && proven_terms[term]; }
  bool IsWithin(const HandleRange& range) const;
};

// The columns that a request reads, as tables have them.
class RequestedColumns {
 public:
  explicit RequestedColumns(const ScanRequest& request);

  // In the order of the request.
  const std::vector<ColumnSlot>& slots() const { return slots_; }
  const std::vector<PhysicalType>& types() const { return types_; }
  // Whose texts the slot has, if the table has some of them as keys (bound_texts.h).
  std::optional<BoundSide> RestoredSide(const ColumnarTable& table, ColumnSlot slot) const;
  ColumnSlot SlotOfSide(BoundSide side) const {
    return bound_slots_[static_cast<size_t>(side)].first;
  }

 private:
  std::vector<ColumnSlot> slots_;
  std::vector<PhysicalType> types_;
  // Of the columns of the relation that have texts of bounds.
  std::vector<std::pair<ColumnSlot, BoundSide>> bound_slots_;
};

class ColumnarPack {
 public:
  const PackBounds& bounds() const { return bounds_; }
  std::shared_ptr<const void> identity() const { return reader_->IdentityOf(pack_); }
  // The smallest and largest value of a column in it; nullopt: not known.
  std::optional<PackMinMax> MinMax(uint32_t column_id) const;

  // Makes the last handle in the range the last one of bounds().
  absl::Status NarrowToRange();
  // A newer image replaces the row: ReadBlock and VisibleRows leave it out, and the pack is not
  // clean. Requires: rows are hidden in ascending order, before either was called.
  void Hide(size_t row);
  std::span<const uint32_t> hidden_rows() const { return hidden_; }

  // Reads it whole: the rows in the range, every column of them, their keys and intervals.
  absl::Status ReadBlock(VersionBlock* block);

  // Or in part. Requires of a caller that every row with a newer image is hidden or passed over.

  // The rows that are rows of the answer as far as snapshot and range go: ascending numbers.
  absl::StatusOr<std::span<const uint32_t>> VisibleRows();
  // Removes those that VisibleRows would not give. Requires: they lie in the range.
  absl::Status KeepVisible(std::vector<uint32_t>* rows);
  // Its rows that lie in the range: [from, to).
  struct Rows {
    size_t from = 0;
    size_t to = 0;
  };
  absl::StatusOr<Rows> RowsInRange();
  // The begins and ends of all rows. An end counts where has_no_end is 0.
  struct Intervals {
    std::span<const int64_t> begins;
    std::span<const int64_t> ends;
    std::span<const uint8_t> has_no_end;
    SnapshotId begin(size_t row) const { return static_cast<SnapshotId>(begins[row]); }
    SnapshotId end(size_t row) const {
      return has_no_end[row] != 0 ? kNoEnd : static_cast<SnapshotId>(ends[row]);
    }
  };
  absl::StatusOr<Intervals> ReadIntervals();
  // Reads what keys are made of; then they can be asked for, row by row.
  absl::Status ReadKeys();
  void AppendKey(size_t row, std::string* key) const;  // requires: ReadKeys
  // Reads a column, by its place among those asked for: the rows named by `rows`, ascending; or all
  // rows, shared with the cache.
  absl::Status ReadColumn(size_t column, std::span<const uint32_t> rows, ColumnVector* values);
  absl::StatusOr<std::shared_ptr<const ColumnVector>> ReadWholeColumn(size_t column);
  // A derived column, all rows of it; NULLs where the file has it not. 128-bit integers can be read
  // as kInt64 where MinMax says that all of them fit.
  absl::StatusOr<std::shared_ptr<const ColumnVector>> ReadDerived(uint32_t column_id,
                                                                  PhysicalType type);

 private:
  friend class ColumnarSource;

  // All are borrowed.
  ColumnarPack(const ScanRequest& request, const RequestedColumns& columns,
               const ColumnarSourceOptions& options, ReadCounters* counters)
      : request_(request),
        columns_(columns),
        options_(options),
        counters_(*counters),
        whole_columns_(columns.slots().size()) {}

  // Stands on the pack with this number from now on. `range`: that of the answer there.
  void MoveTo(ColumnarTableReader* reader, size_t pack, const HandleRange* range,
              PackBounds bounds);

  const ColumnarTable& table() const { return reader_->table(); }
  size_t rows() const { return bounds_.rows; }
  std::optional<BoundSide> RestoredSide(ColumnSlot slot) const {
    return columns_.RestoredSide(table(), slot);
  }
  // All rows, shared with the cache; NULLs where the file has not got the column.
  absl::StatusOr<std::shared_ptr<const ColumnVector>> ReadShared(ColumnSlot slot,
                                                                 PhysicalType type);
  // As it is stored.
  absl::Status ReadStored(ColumnSlot slot, std::span<const uint32_t> rows, ColumnVector* values);
  absl::Status ReadTexts(BoundSide side, std::span<const uint32_t> rows, ColumnVector* texts);
  absl::StatusOr<std::shared_ptr<const ColumnVector>> ReadAllTexts(BoundSide side);
  absl::Status ReadHandles();
  absl::Status ReadVersions();
  void DropHidden();  // from selection_
  void FillKeys(VersionBlock* block);

  const ScanRequest& request_;
  const RequestedColumns& columns_;
  const ColumnarSourceOptions& options_;
  ReadCounters& counters_;

  ColumnarTableReader* reader_ = nullptr;
  size_t pack_ = 0;
  const HandleRange* range_ = nullptr;
  PackBounds bounds_;
  std::optional<Rows> rows_in_range_;
  std::vector<uint32_t> hidden_;
  // What was read of it, all rows; null: nothing yet.
  std::shared_ptr<const ColumnVector> handles_;
  std::shared_ptr<const ColumnVector> versions_;
  std::shared_ptr<const ColumnVector> ends_;
  std::vector<std::shared_ptr<const ColumnVector>> whole_columns_;  // of those asked for
  std::optional<size_t> num_visible_;                               // of selection_
  std::vector<uint32_t> selection_;
  std::string key_bytes_;
};

}  // namespace varve
