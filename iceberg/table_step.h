// A step of a table's history: from the rows of one snapshot of the lake to those of a later one.
//
// Thread-safety: value types.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "iceberg/served_entries.h"
#include "iceberg/table_schema.h"
#include "mvcc/visibility.h"

namespace varve::iceberg {

// What a snapshot of the lake has done to the table, as far as the catalog still shows it.
struct TableEvents {
  bool begins_rows = false;
  bool ends_rows = false;
  bool alters = false;
};
using EventsBySnapshot = std::map<SnapshotId, TableEvents>;

struct TableStep {
  SnapshotId from = 0;  // 0 for the first: no table has rows then
  SnapshotId to = 0;
  const TableSchema& schema;  // at `to`
  const ServedEntries& served;
  int64_t copy_budget = 0;  // in bytes of the lake's files

  // The results: the files that show `to`, and those of them that have only rows after `from`.
  std::vector<EntryRef> goal = {};
  std::vector<EntryRef> appended = {};
};

}  // namespace varve::iceberg
