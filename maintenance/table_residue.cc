#include "maintenance/table_residue.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "catalog/commit_queue.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/excise.h"
#include "maintenance/column_changes.h"

namespace varve {
namespace {

constexpr auto kInCatalog = CommitView::Side::kBefore;

// The first and the last snapshot at which rows of a file may end.
struct RowEnds {
  SnapshotId first = kNoEnd;
  SnapshotId last = 0;

  void Add(SnapshotId from, SnapshotId to) {
    first = std::min(first, from);
    last = std::max(last, to);
  }
};

std::optional<RowEnds> EndsOfRows(const TableFile& file, SnapshotId latest) {
  RowEnds ends;
  if (!file.is_live()) ends.Add(file.data.end, file.data.end);
  for (const InlinedDelete& row : file.inlined_deletes) ends.Add(row.begin, row.begin);
  // DuckDB's flush does not say up to which snapshot its delete file reaches.
  const bool may_be_flushed = file.data.partial_max.has_value();
  for (const StoredFile& deletes : file.delete_files) {
    const SnapshotId last = deletes.partial_max.value_or(may_be_flushed ? latest : 0);
    ends.Add(deletes.begin, std::max(deletes.begin, last));
  }
  return ends.first == kNoEnd ? std::nullopt : std::optional(ends);
}

// Whether a row may begin and end with no retained snapshot in between.
bool MayHoldUnshownRows(const TableFile& file, const RowEnds& ends,
                        const RetainedSnapshots& retained) {
  if (ends.first <= file.data.begin) return true;
  const SnapshotId last_insert = std::max(file.data.begin, file.data.partial_max.value_or(0));
  SnapshotId from = 0;
  for (const SnapshotInterval& run : retained.runs()) {
    // A row of the gap before the run begins at or after `from`, and ends by the run's begin.
    if (from <= last_insert && from < ends.last && ends.first <= run.begin && from < run.begin) {
      return true;
    }
    from = run.end;
  }
  return false;
}

// kNoEnd if it is live, or unknown.
SnapshotId EndOfTable(const ColumnHistories& columns) {
  SnapshotId end = columns.empty() ? kNoEnd : 0;
  for (const auto& [id, column] : columns) end = std::max(end, column.versions.back().interval.end);
  return end;
}

class ResidueSearch {
 public:
  ResidueSearch(const ReadView* view, const RetainedSnapshots* retained, int64_t table,
                LeafCounter count_leaves, TableResidue* residue)
      : lake_(view->state()),
        latest_(view->last_snapshot()),
        retained_(*retained),
        table_(table),
        count_leaves_(count_leaves),
        residue_(*residue),
        changes_(&residue->columns, retained) {}

  absl::Status AddFile(TableFile file, bool is_folded) {
    const SnapshotInterval rows{.begin = file.data.begin, .end = file.data.end};
    const std::optional<RowEnds> ends = EndsOfRows(file, latest_);
    if (ends.has_value()) NoteLoss({.begin = rows.begin, .end = ends->last});
    if (retained_.IsReclaimable(rows.begin, rows.end)) return absl::OkStatus();  // excision's
    bool holds_some = !is_folded && ends.has_value() && MayHoldUnshownRows(file, *ends, retained_);
    for (const auto& [id, column] : residue_.columns) {
      if (holds_some || column.is_live() || changes_.IsShown(column, rows)) continue;
      VARVE_ASSIGN_OR_RETURN(holds_some, MayHoldColumn(file, column, is_folded));
    }
    if (!holds_some && file.mapping.has_value()) {
      VARVE_ASSIGN_OR_RETURN(holds_some, MayHoldUnmappedColumn(file));
    }
    if (holds_some) residue_.files.push_back(std::move(file));
    return absl::OkStatus();
  }

  absl::Status AddInlined(InlinedRows inlined) {
    bool is_shown = false;
    const SnapshotId end = EndOfTable(residue_.columns);
    VARVE_RETURN_IF_ERROR(lake_.ForEachRow(
        kInCatalog, inlined.relation->id, {}, VersionSet::kBoth, [&](const VisitedRow& row) {
          if (!row.is_live()) NoteLoss({.begin = row.begin(), .end = row.end()});
          is_shown |= !retained_.IsReclaimable(row.begin(), std::min(row.end(), end));
          return absl::OkStatus();
        }));
    const auto is_unshown = [&](const ShapeColumn& stored) {
      const auto column = residue_.columns.find(stored.id);
      return column != residue_.columns.end() &&
             !changes_.IsShown(column->second, {.begin = inlined.first, .end = kNoEnd});
    };
    if (is_shown && std::ranges::any_of(inlined.columns, is_unshown)) {
      residue_.inlined.push_back(std::move(inlined));
    }
    return absl::OkStatus();
  }

  void AddDroppedColumns() {
    for (const auto& [id, column] : residue_.columns) {
      if (column.is_live()) continue;
      for (const ColumnHistory::Version& version : column.versions) NoteLoss(version.interval);
    }
  }

 private:
  void NoteLoss(SnapshotInterval shown) {
    if (shown.begin < shown.end) residue_.showing_lost_values.Add(shown);
  }

  // A file that was added with ignore_extra_columns holds values that no snapshot has ever shown.
  absl::StatusOr<bool> MayHoldUnmappedColumn(const TableFile& file) const {
    std::set<int64_t> leaves;
    std::set<int64_t> parents;
    VARVE_RETURN_IF_ERROR(lake_.ForEachRow(kInCatalog, kNameMapping, {*file.mapping},
                                           VersionSet::kLive, [&](const VisitedRow& row) {
                                             if (row.Value("is_partition") != Datum::Bool(true))
                                               leaves.insert(row.Key(1));
                                             parents.insert(row.Int("parent_column"));
                                             return absl::OkStatus();
                                           }));
    std::erase_if(leaves, [&](int64_t field) { return parents.contains(field); });
    const auto has_other_leaves = [&](const VisitedRow& row) {
      // If the footer cannot be read, the fold says why.
      return count_leaves_(row, file.data.path).value_or(SIZE_MAX) > leaves.size();
    };
    return lake_.AnyRow(kInCatalog, kDataFile, {table_, file.data.id}, VersionSet::kBoth,
                        has_other_leaves);
  }

  absl::StatusOr<bool> MayHoldColumn(const TableFile& file, const ColumnHistory& column,
                                     bool is_folded) const {
    if (IsNestedType(column.type())) return false;  // its fields tell
    // Not every writer gives statistics for every column. A fold drops a column with them.
    if (!is_folded && file.data.begin <= column.versions.back().interval.end &&
        (!file.data.partial_max.has_value() || column.type() == "variant" ||
         column.type() == "geometry")) {
      return true;
    }
    return lake_.AnyRow(kInCatalog, kFileColumnStats, {table_, column.id, file.data.id},
                        VersionSet::kLive, [](const VisitedRow&) { return true; });
  }

  const CommitView lake_;
  const SnapshotId latest_;
  const RetainedSnapshots& retained_;
  const int64_t table_;
  const LeafCounter count_leaves_;
  TableResidue& residue_;
  const ColumnChanges changes_;
};

}  // namespace

absl::StatusOr<TableResidue> FindResidue(const ReadView& view, const TableDirectories& directories,
                                         const RetainedSnapshots& retained, int64_t table,
                                         LeafCounter count_leaves, int64_t first_folded_file) {
  TableResidue residue;
  VARVE_ASSIGN_OR_RETURN(residue.columns,
                         ReadColumnHistories(CommitView(view.state()), kInCatalog, table));
  ResidueSearch search(&view, &retained, table, count_leaves, &residue);
  search.AddDroppedColumns();
  VARVE_ASSIGN_OR_RETURN(auto files, ReadTableFiles(view, directories, table));
  for (auto& [id, file] : files) {
    VARVE_RETURN_IF_ERROR(search.AddFile(std::move(file), id >= first_folded_file));
  }
  VARVE_ASSIGN_OR_RETURN(auto all_inlined, ReadInlinedRows(view, table));
  for (InlinedRows& inlined : all_inlined) {
    VARVE_RETURN_IF_ERROR(search.AddInlined(std::move(inlined)));
  }
  return residue;
}

absl::StatusOr<int64_t> ExciseRowsOfDroppedTable(Catalog* catalog, int64_t table) {
  int64_t erased = 0;
  const auto prepare = [&](Commit& commit) -> absl::Status {
    const ReadView view(commit.base_state(), commit.base().last_snapshot);
    const CommitView lake(view.state());
    VARVE_ASSIGN_OR_RETURN(const auto columns, ReadColumnHistories(lake, kInCatalog, table));
    const SnapshotId end = EndOfTable(columns);
    if (IsCurrent(end)) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const auto retained, RetainedOf(*catalog, commit.base(), absl::Now()));
    VARVE_ASSIGN_OR_RETURN(const auto all_inlined, ReadInlinedRows(view, table));
    for (const InlinedRows& inlined : all_inlined) {
      VARVE_RETURN_IF_ERROR(lake.ForEachRow(
          kInCatalog, inlined.relation->id, {}, VersionSet::kLive, [&](const VisitedRow& row) {
            if (!retained.IsReclaimable(row.begin(), end)) return absl::OkStatus();
            ++erased;
            return commit
                .EraseStored(inlined.relation, row.version().handle, row.begin(), row.end())
                .status();
          }));
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(catalog->Commit({.prepare = prepare, .reads_widely = true}));
  return erased;
}

}  // namespace varve
