// How a table grew: its files, rows and bytes, snapshot by snapshot.
//
// Thread-safety: free functions over a view, which may be shared.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/name_index.h"
#include "catalog/read_view.h"

namespace varve {

struct TableMoment {
  SnapshotId snapshot = 0;
  absl::Time time;
  int64_t files = 0;
  int64_t rows = 0;              // in files and inlined, without deleted ones
  int64_t deletes = 0;           // rows that are still in files
  int64_t bytes = 0;             // of data and delete files
  int64_t maybe_later_rows = 0;  // as in TableListing
  int64_t maybe_later_deletes = 0;
};

// The moments at which the table changed, up to the view's snapshot, the earliest first; at most
// `most`, evenly chosen, the last one always among them. What only snapshots showed that have been
// given up is not there.
absl::StatusOr<std::vector<TableMoment>> TableHistory(const ReadView& view, int64_t table_id,
                                                      size_t most);

// When the view's snapshot was made; nullopt: there is none yet.
absl::StatusOr<std::optional<absl::Time>> TimeOf(const ReadView& view);

struct TimelinePoint {
  SnapshotId snapshot = 0;
  absl::Time time;
};
// The snapshots up to the view's, the earliest first; at most `most`, evenly chosen, the first and
// the last always among them. `*all` is how many there are.
absl::StatusOr<std::vector<TimelinePoint>> Timeline(const ReadView& view, size_t most,
                                                    uint64_t* all);

}  // namespace varve
