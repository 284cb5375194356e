// Which rows and tables belong to the state of a catalog at one snapshot, beyond what their own
// begin, end or parent says, and what they were there.
//
// The state is a catalog that is written to from there on, so that nothing of later snapshots may
// come up in it when their ids are used again:
//   - ids of objects, files and rows go on from the last snapshot's counters. New columns are
//     numbered from the highest id that a table ever had, so a later column with that id is kept
//     as one that was there before the table was, [0, 1): files may hold values of it.
//   - A merged file that also holds rows of later snapshots cannot be taken along: they would be
//     seen as soon as the state gets snapshots of their numbers.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "base/datum.h"
#include "catalog/read_view.h"
#include "lake/inlined_columns.h"
#include "relations/inlined_names.h"
#include "relations/relation.h"

namespace varve {

class ExportFilter {
 public:
  // Reads what is visible at the view's snapshot. FailedPrecondition: a file that was merged since
  // holds rows of later snapshots.
  static absl::StatusOr<ExportFilter> AtSnapshotOf(const ReadView& view);

  bool KeepsRelation(const RelationSchema& relation) const;
  // Which rows of a kept relation to look at. What defines an object that is kept is kept with its
  // history up to S: inlined rows are read with the schema they were written under.
  static ScanRows RowsToScan(const RelationSchema& relation);
  // Whether a row belongs to the state; if so, makes it what it was there. `row` has every column
  // of the relation, `interval` is the one its scan gave.
  absl::StatusOr<bool> Adapt(const RelationSchema& relation, const SnapshotInterval& interval,
                             std::span<Datum> row);

 private:
  explicit ExportFilter(ReadView view) : view_(std::move(view)) {}
  absl::Status ReadSnapshots();
  absl::Status ReadObjects();
  absl::Status ReadColumns();
  absl::Status ReadFiles();
  absl::Status ReadInlinedRows();

  bool ReserveColumn(const RelationSchema& relation, SnapshotId begin, std::span<Datum> row) const;
  void SetTableStats(const RelationSchema& relation, std::span<Datum> row) const;
  absl::StatusOr<bool> DataFileIsVisible(const Datum& id);
  bool HasColumn(const Datum& table, const Datum& column) const;
  bool KeepsRow(const RelationSchema& relation, const SnapshotInterval& interval,
                std::span<const Datum> values) const;
  bool KeepsInlinedTable(const InlinedName& name) const;
  bool KeepsSetting(const Datum& scope, const Datum& scope_id) const;
  // Those that schemas_ lie in.
  absl::Status AddParentsOfSchemas();

  // Ids of the columns of a table: the highest that began by the snapshot, the highest there is,
  // and where that one began.
  struct ColumnIds {
    int64_t last_kept = -1;
    int64_t last = -1;
    SnapshotId begin_of_last = 0;
  };
  struct Size {
    int64_t rows = 0;
    int64_t bytes = 0;
  };

  ReadView view_;
  SnapshotId snapshot_ = 0;
  bool is_last_ = true;
  // The counters of the last snapshot: ids given out after S belong to files that exist.
  int64_t next_catalog_id_ = 0;
  int64_t next_file_id_ = 0;
  int64_t schema_version_ = 0;
  SchemaVersionBegins versions_;
  absl::flat_hash_set<int64_t> tables_;
  // … and those their tables were in before, and those that all of them lie in.
  absl::flat_hash_set<int64_t> schemas_;
  absl::flat_hash_set<int64_t> macros_;
  absl::flat_hash_set<int64_t> mappings_;             // column mappings of visible tables
  absl::flat_hash_set<int64_t> objects_;              // visible ones of all kinds: what has tags
  absl::flat_hash_map<int64_t, ColumnIds> columns_;   // by table
  absl::flat_hash_map<int64_t, Size> sizes_;          // of tables; unless it is the last snapshot
  std::pair<int64_t, bool> last_file_ = {-1, false};  // asked about last, and whether it is visible
};

}  // namespace varve
