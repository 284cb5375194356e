// The row path of a scan: versions out of the row store, filtered, decoded and batched.
//
// Which versions are read and which of them are rows of the answer:
//
//   current snapshot        live only; every one is visible (the current fast path)
//   past snapshot S         live and ended, merged; visible := begin <= S & S < end
//   begin-only, unversioned live only (they have no ended versions)
//   child relations         live only; visible while the parent is
//   retained versions       live and ended, merged; left out what no retained snapshot shows
//   all versions            live and ended, merged, unfiltered
//
// Thread-safety: one thread. Ownership: shares the view's state.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "catalog/parent_visibility.h"
#include "catalog/read_view.h"
#include "catalog/state_cursor.h"
#include "relations/payload_codec.h"
#include "relations/scan.h"
#include "tiers/scan_request.h"

namespace varve {

class StoreScan : public RowScan {
 public:
  // `request`: of this view (ResolveScan). `fell_back`: for the stats.
  StoreScan(ReadView view, ScanRequest request, std::string fell_back = "");

  absl::StatusOr<bool> Next(ScanBatch* batch) override;
  const ScanStats& stats() const override { return stats_; }

 private:
  // Fills the batch with visible rows, before the predicate.
  absl::Status Fill(ScanBatch* batch);
  // Whether the version under the cursor is a row of the answer; for child rows, with which
  // interval.
  absl::StatusOr<bool> IsRow(const StoredVersion& version, SnapshotInterval* interval);
  absl::Status AppendRow(const StoredVersion& version, const SnapshotInterval& interval,
                         ScanBatch* batch);
  absl::Status Advance(bool was_row);
  void ApplyPredicate(ScanBatch* batch);

  ReadView view_;
  const ScanRequest request_;
  const bool by_interval_;  // the interval test is needed: not at the current snapshot
  RowDecoder decoder_;
  std::optional<ParentVisibility> parents_;
  StateCursor cursor_;
  bool started_ = false;
  // Invisible ended versions met in a row; a long run is left by a seek.
  int skipped_in_a_row_ = 0;
  uint64_t remaining_;
  ScanStats stats_;
  // Buffers reused row by row.
  DecodedHandle decoded_;
  std::vector<Datum> values_;
  std::vector<uint32_t> selection_;
};

}  // namespace varve
