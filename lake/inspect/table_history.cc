#include "lake/inspect/table_history.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/inspect/snapshot_search.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct Delta {
  int64_t files = 0;
  int64_t rows = 0;
  int64_t deletes = 0;
  int64_t bytes = 0;
  int64_t maybe_later_rows = 0;
  int64_t maybe_later_deletes = 0;
};
using Deltas = std::map<SnapshotId, Delta>;

void Add(const Delta& what, int64_t sign, Delta* to) {
  to->files += sign * what.files;
  to->rows += sign * what.rows;
  to->deletes += sign * what.deletes;
  to->bytes += sign * what.bytes;
  to->maybe_later_rows += sign * what.maybe_later_rows;
  to->maybe_later_deletes += sign * what.maybe_later_deletes;
}

void AddDuring(const SnapshotInterval& interval, const Delta& what, const ReadView& view,
               Deltas* deltas) {
  if (interval.begin > view.snapshot() || interval.begin >= interval.end) return;
  Add(what, 1, &(*deltas)[interval.begin]);
  if (interval.end <= view.snapshot()) Add(what, -1, &(*deltas)[interval.end]);
}

// Counts every version of a relation's rows from its begin to its end.
template <typename Measure>
absl::Status Collect(const ReadView& view, const RelationRef& relation, std::vector<Datum> prefix,
                     std::initializer_list<std::string_view> columns, const Measure& measure,
                     Deltas* deltas) {
  return ForEachRow(view, relation, columns,
                    {.rows = ScanRows::kRetainedVersions,
                     .key_prefix = std::move(prefix),
                     .with_intervals = true},
                    [&](const RowReader& row) {
                      AddDuring({.begin = row.begin(), .end = row.end()}, measure(row), view,
                                deltas);
                    });
}

// They count only as long as their data file does, and stay behind when it ends.
absl::Status AddDeletes(const ReadView& view, int64_t table_id, Deltas* deltas) {
  absl::flat_hash_map<int64_t, SnapshotId> ends;  // by data file
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDataFile, {"data_file_id"},
                                   {.rows = ScanRows::kRetainedVersions,
                                    .key_prefix = {Datum::Int64(table_id)},
                                    .with_intervals = true},
                                   [&](const RowReader& row) { ends[row.Int(0)] = row.end(); }));
  const auto add = [&](const RowReader& row, int64_t deletes, int64_t bytes) {
    AddDuring({.begin = row.begin(), .end = std::min(row.end(), ends[row.Int(0)])},
              {.rows = -deletes, .deletes = deletes, .bytes = bytes}, view, deltas);
  };
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDeleteFile, {"data_file_id", "delete_count", "file_size_bytes"},
                 {.rows = ScanRows::kRetainedVersions,
                  .key_prefix = {Datum::Int64(table_id)},
                  .with_intervals = true},
                 [&](const RowReader& row) { add(row, row.Int(1), row.Int(2)); }));
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table_id));
  if (inlined == nullptr) return absl::OkStatus();
  return ForEachRow(view, inlined, {"file_id"},
                    {.rows = ScanRows::kRetainedVersions, .with_intervals = true},
                    [&](const RowReader& row) { add(row, /*deletes=*/1, /*bytes=*/0); });
}

// The catalog does not know when the rows of a merged file came, only that all had by its last
// snapshot.
absl::Status AddMergedFiles(const ReadView& view, int64_t table_id, Deltas* deltas) {
  const ScanOptions versions = {.rows = ScanRows::kRetainedVersions,
                                .key_prefix = {Datum::Int64(table_id)},
                                .with_intervals = true};
  const auto add = [&](const RowReader& row, SnapshotId last, int64_t Delta::*uncertain) {
    const SnapshotId whole = std::min(last, row.end());
    if (row.begin() > view.snapshot() || whole <= row.begin()) return;
    (*deltas)[row.begin()].*uncertain += row.Int(0);
    if (whole <= view.snapshot()) (*deltas)[whole].*uncertain -= row.Int(0);
  };
  absl::flat_hash_set<int64_t> partial_files;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDataFile, {"record_count", "partial_max", "data_file_id"},
                                   versions, [&](const RowReader& row) {
                                     if (!row.IsNull(1)) partial_files.insert(row.Int(2));
                                     add(row, static_cast<SnapshotId>(row.Int(1)),
                                         &Delta::maybe_later_rows);
                                   }));
  const ReadView latest(view.state(), view.last_snapshot());
  return ForEachRow(
      view, kDeleteFile, {"delete_count", "partial_max", "data_file_id", "delete_file_id"},
      versions, [&](const RowReader& row) -> absl::Status {
        auto last = static_cast<SnapshotId>(row.Int(1));
        if (row.IsNull(1) && partial_files.contains(row.Int(2))) {
          VARVE_ASSIGN_OR_RETURN(last, FileWrittenBy(latest, row.Int(3), row.begin()));
        }
        add(row, last, &Delta::maybe_later_deletes);
        return absl::OkStatus();
      });
}

absl::StatusOr<Deltas> DeltasOf(const ReadView& view, int64_t table_id) {
  Deltas deltas;
  const std::vector<Datum> of_table = {Datum::Int64(table_id)};
  VARVE_RETURN_IF_ERROR(Collect(
      view, view.relations().FindById(kDataFile), of_table, {"record_count", "file_size_bytes"},
      [](const RowReader& row) {
        return Delta{.files = 1, .rows = row.Int(0), .bytes = row.Int(1)};
      },
      &deltas));
  VARVE_RETURN_IF_ERROR(AddDeletes(view, table_id, &deltas));
  VARVE_RETURN_IF_ERROR(AddMergedFiles(view, table_id, &deltas));
  std::vector<RelationRef> inlined;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kInlinedDataTables, {"table_id", "table_name"}, {}, [&](const RowReader& row) {
        RelationRef relation =
            row.Int(0) == table_id ? view.relations().FindByName(row.Text(1)) : nullptr;
        if (relation != nullptr) {
          inlined.push_back(std::move(relation));
        }
      }));
  for (const RelationRef& relation : inlined) {
    VARVE_RETURN_IF_ERROR(Collect(
        view, relation, {}, {}, [](const RowReader&) { return Delta{.rows = 1}; }, &deltas));
  }
  return deltas;
}

// Which of `count` things are shown, if at most `most` are: evenly chosen, with the last.
std::vector<size_t> Choose(size_t count, size_t most) {
  const size_t chosen = std::min(count, std::max<size_t>(most, 1));
  std::vector<size_t> places(chosen);
  for (size_t i = 0; i < chosen; ++i) {
    places[i] = count == chosen ? i : chosen == 1 ? count - 1 : i * (count - 1) / (chosen - 1);
  }
  return places;
}

}  // namespace

absl::StatusOr<std::vector<TableMoment>> TableHistory(const ReadView& view, int64_t table_id,
                                                      size_t most) {
  VARVE_ASSIGN_OR_RETURN(const Deltas deltas, DeltasOf(view, table_id));
  std::vector<TableMoment> all;
  Delta sum;
  for (const auto& [snapshot, delta] : deltas) {
    Add(delta, 1, &sum);
    all.push_back({.snapshot = snapshot,
                   .files = sum.files,
                   .rows = sum.rows,
                   .deletes = sum.deletes,
                   .bytes = sum.bytes,
                   .maybe_later_rows = sum.maybe_later_rows,
                   .maybe_later_deletes = sum.maybe_later_deletes});
  }
  std::vector<TableMoment> chosen;
  for (const size_t i : Choose(all.size(), most)) {
    chosen.push_back(all[i]);
  }
  // Snapshots come in their order, as the moments do. One that is not there was expired.
  std::vector<TableMoment> shown;
  auto next = chosen.begin();
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kSnapshot, {"snapshot_id", "snapshot_time"}, {}, [&](const RowReader& row) {
        const auto id = static_cast<SnapshotId>(row.Int(0));
        while (next != chosen.end() && next->snapshot < id) {
          ++next;
        }
        if (next != chosen.end() && next->snapshot == id) {
          next->time = absl::FromUnixMicros(row.Int(1));
          shown.push_back(*next);
        }
      }));
  return shown;
}

absl::StatusOr<std::optional<absl::Time>> TimeOf(const ReadView& view) {
  const RelationRef relation = view.relations().FindById(kSnapshot);
  const Datum id = Datum::Int64(static_cast<int64_t>(view.snapshot()));
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, view.Get(*relation, {&id, 1}));
  if (!row.has_value()) {
    return std::nullopt;
  }
  const Datum& time = row->values[*relation->columns.Find("snapshot_time")];
  return absl::FromUnixMicros(time.is_null() ? 0 : time.int64_value());
}

absl::StatusOr<std::vector<TimelinePoint>> Timeline(const ReadView& view, size_t most,
                                                    uint64_t* all) {
  std::vector<TimelinePoint> snapshots;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kSnapshot, {"snapshot_id", "snapshot_time"}, {}, [&](const RowReader& row) {
        snapshots.push_back({.snapshot = static_cast<SnapshotId>(row.Int(0)),
                             .time = absl::FromUnixMicros(row.Int(1))});
      }));
  *all = snapshots.size();
  std::vector<TimelinePoint> shown;
  for (const size_t i : Choose(snapshots.size(), most)) {
    shown.push_back(snapshots[i]);
  }
  return shown;
}

}  // namespace varve
