// Ends all files of a dropped table with one record (docs/decisions/0033-large-commits.md).
//
// The drop's commit adds a RangeEnd to the state. state_cursor.h and the change feed apply it to
// the rows that are still stored as live. Later commits write those rows in steps, which no reader
// notices, and the last one removes the record (upkeep/deferred_work.h). Only main has any.
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "store/row_store.h"
#include "store/store_format.h"

namespace varve {

// Key of the `default` family; the value is a proto::RangeEnds.
inline constexpr std::string_view kRangeEndsKey = "range_ends";

struct RangeEnd {
  // Requires: kDataFile or kDeleteFile.
  static RangeEnd Of(RelationId relation, int64_t table, SnapshotId end);

  // Of a version of the relation. Files that came with the drop stay live, as in PostgreSQL.
  bool Ends(const StoredVersion& version) const {
    return IsCurrent(version.end) && version.begin < end && version.handle.starts_with(prefix);
  }
  bool operator==(const RangeEnd&) const = default;

  RelationId relation = 0;
  int64_t table = 0;
  std::string prefix;  // of the table's handles
  SnapshotId end = 0;
};
using RangeEnds = std::vector<RangeEnd>;

// Those of tables that are still dropped. DataLoss: the record is malformed.
absl::StatusOr<RangeEnds> LoadRangeEnds(const StoreSnapshot& rows);
// nullopt if there are none.
std::optional<std::string> SerializeRangeEnds(const RangeEnds& ranges);

}  // namespace varve
