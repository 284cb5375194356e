// The columns of a table over all their versions, as far as statistics depend on them.
//
// Thread-safety: value types.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/type.h"
#include "catalog/commit_view.h"
#include "mvcc/visibility.h"

namespace varve {

struct OwnedBounds {
  std::optional<std::string> min;
  std::optional<std::string> max;
  bool is_exact = true;  // false: they may be wider than the values

  friend bool operator==(const OwnedBounds&, const OwnedBounds&) = default;
};

struct ColumnHistory {
  struct Version {
    SnapshotInterval interval;
    std::string name;
    std::string type;  // in lower case
    std::optional<std::string> initial_default;
    int64_t order = 0;  // This is its column_order.
  };

  int64_t id = 0;
  std::optional<int64_t> parent;
  bool parent_has_default = false;  // some column around this field has an initial default
  bool is_repeated = false;         // it is in a list or a map, so a row has any number of values
  std::vector<Version> versions;    // by begin, then end; never empty

  // Clients read the statistics of every snapshot with the latest type.
  const std::string& type() const { return versions.back().type; }
  bool is_live() const { return IsCurrent(versions.back().interval.end); }
  bool was_retyped() const;
  bool is_widened_double() const { return type() == "float64" && was_retyped(); }
  // Null: the snapshot does not show the column.
  const Version* At(SnapshotId snapshot) const;

  // How its bounds compare; nullopt: clients do not agree on that, or it has none.
  std::optional<Type> order() const;
  bool may_hold_nans() const;
  // Whether DuckDB decides filters by the column's row in ducklake_table_column_stats.
  bool decides_filters() const;
  // Whether DuckDB answers min() and max() from that row when it takes the bounds for exact.
  bool answers_aggregates() const;

  // Bounds that hold under the latest type, for values that were written with the type of some
  // snapshot in [first, last]. Applying it twice changes nothing more.
  OwnedBounds UnderLatestType(SnapshotId first, SnapshotId last, OwnedBounds bounds) const;
  // The same for a file of ducklake_add_data_files, which may have floats in a column of doubles,
  // or nanoseconds in one of microseconds.
  OwnedBounds OfAddedFile(OwnedBounds bounds) const;
};

using ColumnHistories = std::map<int64_t, ColumnHistory>;  // by id

// A table's columns end with it.
bool IsLiveTable(const ColumnHistories& columns);

absl::StatusOr<ColumnHistories> ReadColumnHistories(const CommitView& lake, CommitView::Side side,
                                                    int64_t table);

}  // namespace varve
