// Whether two states of a table have the same rows, however they are stored.
//
// The catalog answers if it can. What commits have listed may spare reading, and never decides that
// rows differ. Where only the files can tell and cannot be read, they count as different.
//
// Thread-safety: one thread. Ownership: borrows the merger.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "catalog/write_notes.h"
#include "lake/row_merger.h"
#include "lake/stored_rows.h"

namespace varve {

class RowDifference {
 public:
  struct Counts {
    int64_t added = 0;
    int64_t deleted = 0;
  };

  enum class Matching : uint8_t { kByValues, kByIdsAndValues };

  // `listed`: all that was done to the table in between, if that is known. `merger` may be null.
  RowDifference(TableState from, TableState to, std::optional<Acts> listed, RowMerger* merger)
      : from_(std::move(from)), to_(std::move(to)), listed_(std::move(listed)), merger_(merger) {}

  // Whether they have the same files and inlined rows, under the same ids.
  absl::StatusOr<bool> IsStoredAlike();
  absl::StatusOr<bool> ChangesRows();
  // kInsert and kDelete, as far as they have left a difference. Where it may not read files, only
  // those that the catalog shows.
  absl::StatusOr<Acts> Describe();
  // In the columns and types of an earlier snapshot, which a later definition may hide.
  absl::StatusOr<bool> ChangesColumnsOf(SnapshotId snapshot);
  absl::StatusOr<bool> AddsRows(Matching matching = Matching::kByValues);
  // Also if they have the values that they had.
  absl::StatusOr<bool> StoresRows();
  // Whether it may store rows whose ids are below `first_new_id`, as an update or a restore does.
  absl::StatusOr<bool> MayAddOldRows(int64_t first_new_id);
  // Reads the files that differ. nullopt: they cannot be read.
  absl::StatusOr<std::optional<Counts>> Count(Matching matching = Matching::kByValues);

 private:
  bool MayHaveDone(const Acts& acts) const;
  absl::StatusOr<const StoredDifference*> Stored();
  absl::StatusOr<std::optional<Counts>> Count(Matching matching,
                                              std::optional<SnapshotId> columns_at);

  const TableState from_;
  const TableState to_;
  const std::optional<Acts> listed_;
  RowMerger* const merger_;
  std::optional<StoredDifference> stored_;
};

}  // namespace varve
