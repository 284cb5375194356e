// Data files, delete files, the deletion queue and column mappings.
#include <algorithm>
#include <optional>
#include <vector>

#include "base/strings.h"
#include "lake/guard/client_commit.h"
#include "lake/guard/invariant_parts.h"
#include "lake/statistics/inlined_values.h"
#include "lake/verify/predicates.h"
#include "relations/id_columns.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

struct DataFileColumns {
  size_t path = BuiltinColumn(kDataFile, "path");
  size_t path_is_relative = BuiltinColumn(kDataFile, "path_is_relative");
  size_t record_count = BuiltinColumn(kDataFile, "record_count");
  size_t row_id_start = BuiltinColumn(kDataFile, "row_id_start");
  size_t partition_id = BuiltinColumn(kDataFile, "partition_id");
  size_t mapping_id = BuiltinColumn(kDataFile, "mapping_id");
  size_t partial_max = BuiltinColumn(kDataFile, "partial_max");
};

const DataFileColumns& FileColumns() {
  static const DataFileColumns columns;
  return columns;
}

void InspectBelowNextFileId(LakeSide* lake, const VisitedRow& row, int64_t id, int64_t next) {
  if (next >= 0 && id >= next) {
    lake->Report(Rule::kFileIdBeyondNext,
                 StrCat("the id of ", RowLabel(row), " is not below next_file_id"));
  }
}

void InspectScheduledFile(LakeSide* lake, const VisitedRow& row) {
  const int64_t id = row.Key(0);
  if (IsDiscardedFile(kFilesScheduledForDeletion, id)) return;
  InspectBelowNextFileId(lake, row, id, lake->counters().next_file_id);
  if (lake->HasFile(kDataFile, id) || lake->HasFile(kDeleteFile, id)) {
    lake->Report(Rule::kScheduledFileInUse,
                 StrCat("file ", id, " is scheduled for deletion, but still has its row"));
  }
}

void InspectFileId(LakeSide* lake, const VisitedRow& file) {
  const int64_t id = file.Key(1);
  InspectBelowNextFileId(lake, file, id, lake->counters().next_file_id);
  if (lake->HasFile(file.relation().id == kDataFile ? kDeleteFile : kDataFile, id)) {
    lake->Report(Rule::kFileIdShared, StrCat("a data file and a delete file have the id ", id));
  }
}

// Nothing from before the commit has an id that the commit has taken from next_file_id.
void RequireFileId(InvariantCheck* check, const VisitedRow& file) {
  const int64_t id = file.Key(1);
  const bool is_fresh = id >= check->before().counters().next_file_id;
  if (is_fresh && file.relation().id == kDataFile) {  // the commit's delete files ask for both
    check->Require(file, [](LakeSide* lake, const VisitedRow& row) {
      InspectBelowNextFileId(lake, row, row.Key(1), lake->counters().next_file_id);
    });
  } else {
    check->Require(file, InspectFileId);
  }
  if (is_fresh) return;
  check->after().ForEach(kFilesScheduledForDeletion, {id},
                         [&](const VisitedRow& row) { check->Require(row, InspectScheduledFile); });
}

void InspectPartitioning(LakeSide* lake, const VisitedRow& file) {
  const int64_t table = file.Key(0);
  const Datum& partitioning = file.Value(FileColumns().partition_id);
  if (!partitioning.is_null() && lake->TableOfPartitioning(partitioning.int64_value()) != table) {
    lake->Report(Rule::kDanglingReference,
                 StrCat("partition_id of ", RowLabel(file), " is no partitioning of the table"),
                 kPartitionInfo);
  }
}

void InspectMapping(LakeSide* lake, const VisitedRow& file) {
  const Datum& mapping = file.Value(FileColumns().mapping_id);
  if (!mapping.is_null() && !lake->HasMapping(mapping.int64_value())) {
    lake->Report(Rule::kDanglingReference,
                 StrCat("mapping_id of ", RowLabel(file), " is not in ducklake_column_mapping"),
                 kColumnMapping);
  }
}

void InspectReferences(LakeSide* lake, const VisitedRow& file) {
  InspectPartitioning(lake, file);
  InspectMapping(lake, file);
}

// DuckDB writes no row for a partitioning that one transaction sets, uses and replaces. It reads
// the file as one without partition values.
bool HasNewPartitioning(InvariantCheck* check, const VisitedRow& file) {
  const int64_t id = file.Int(FileColumns().partition_id);
  return id >= check->before().counters().next_catalog_id &&
         id < check->after().counters().next_catalog_id;
}

// DuckDB tells files apart by path: DELETE and UPDATE reach only one, even if that has no rows
// left.
void InspectPath(LakeSide* lake, const VisitedRow& file) {
  if (!file.is_live()) return;
  const DataFileColumns& columns = FileColumns();
  const auto compare = [&](const VisitedRow& other) {
    if (other.is_live() && other.Value(columns.path) == file.Value(columns.path) &&
        other.Value(columns.path_is_relative) == file.Value(columns.path_is_relative)) {
      lake->Report(Rule::kPathRepeated,
                   StrCat(RowLabel(file), " has the path of data file ", other.Key(1),
                          "; add a copy of the file, or first replace the live one by "
                          "ducklake_rewrite_data_files if it has deleted rows"));
    }
  };
  lake->ForEachCandidate({kDataFile, file.Key(0), file.Value(columns.path)}, compare,
                         /*but=*/file.Key(1));
}

void ForEachDeleteFileOf(LakeSide* lake, int64_t table, int64_t data_file,
                         LakeSide::Visitor visit) {
  lake->ForEachCandidate({kDeleteFile, table, Datum::Int64(data_file)}, [&](const VisitedRow& row) {
    if (row.Int("data_file_id") == data_file) visit(row);
  });
}

// verify calls it delete-files-overlap.
void InspectOneDeleteFile(LakeSide* lake, int64_t table, int64_t data_file) {
  std::vector<Lifetime> seen;
  ForEachDeleteFileOf(lake, table, data_file, [&](const VisitedRow& row) {
    for (const Lifetime& other : seen) {
      if (!LifetimesOverlap(other, LifetimeOf(row))) continue;
      lake->Report(
          {.rule = kOneDeleteFileRule,
           .what = StrCat("data file ", data_file, " of table ", table, " has two delete files"),
           .is_past = !row.is_live() || !IsCurrent(other.end)});
    }
    seen.push_back(LifetimeOf(row));
  });
}

// A delete file may outlive its data file: clients leave it when they delete the last rows.
void InspectDeleteAgainstFile(LakeSide* lake, const VisitedRow& deletes) {
  const int64_t data_file = deletes.Int("data_file_id");
  SnapshotId begin = kNoEnd;
  lake->ForEach(kDataFile, {deletes.Key(0), data_file}, [&](const VisitedRow& file) {
    begin = file.begin();
    const int64_t records = file.Int(FileColumns().record_count);
    if (records >= 0 && deletes.Int("delete_count") > records) {
      lake->Report(Rule::kDeleteCountAboveRecords,
                   StrCat(RowLabel(deletes), " deletes more rows than its data file has"));
    }
  });
  if (lake->IsShown({deletes.begin(), std::min(deletes.end(), begin)})) {
    lake->Report(Rule::kOutsideParent,
                 StrCat(RowLabel(deletes), " is visible where data file ", data_file, " is not"),
                 kDataFile);
  }
}

void InspectStoredDataFile(LakeSide* lake, const VisitedRow& file) {
  InspectValues(lake, file);
  InspectFileId(lake, file);
  InspectPath(lake, file);
  InspectReferences(lake, file);
  if (file.Value(FileColumns().path).is_null()) lake->Report(Rule::kMissingValue, "no path");
}

// Whether a retained snapshot shows a row of the file that is not deleted there. Deletes count as
// they were before the commit, which erases them with the file.
bool ShowsRows(InvariantCheck* check, const VisitedRow& file) {
  LakeSide& before = check->before();
  int64_t rows = file.Int(FileColumns().record_count);
  if (rows < 0) return true;  // not known
  const auto subtract = [&](SnapshotId since, int64_t deleted) {
    if (!check->after().IsShown({file.begin(), since}))
      rows -= std::clamp<int64_t>(deleted, 0, rows);
  };
  ForEachDeleteFileOf(&before, file.Key(0), file.Key(1), [&](const VisitedRow& deletes) {
    if (!deletes.is_live()) return;
    const auto newest = static_cast<SnapshotId>(std::max<int64_t>(deletes.Int("partial_max"), 0));
    subtract(std::max(deletes.begin(), newest), deletes.Int("delete_count"));
  });
  if (const RelationRef inlined = before.relations().FindByName(InlinedDeleteName(file.Key(0)));
      inlined != nullptr && IsInlinedDeletesRelation(*inlined)) {
    before.ForEach(inlined->id, {file.Key(1)},
                   [&](const VisitedRow& deleted) { subtract(deleted.begin(), 1); });
  }
  return rows > 0;
}

void OnDataFileErased(InvariantCheck* check, const VisitedRow& file) {
  const int64_t table = file.Key(0);
  LakeSide& lake = check->after();
  const auto is_shown = [&](const VisitedRow& row) { return lake.IsShown(LifetimeOf(row)); };
  if (lake.IsShownInside(LifetimeOf(file), lake.TableLifetimes(table)) &&
      !ReplacesRowsOf(check, table) && !lake.Any(kDataFile, {table, file.Key(1)}, is_shown) &&
      ShowsRows(check, file) && !check->MovesAway(table)) {
    check->RefuseErasure(file, InspectStoredDataFile);
  }
}

// A compaction or a delete that was planned before another commit ended the file. It would bring
// back rows that the other commit has deleted, or show moved rows twice.
void RefuseSecondRemoval(InvariantCheck* check, const ChangedRow& change) {
  if (change.before == nullptr || change.before->is_live() || !check->commit().adds_snapshot())
    return;
  const bool is_stale = change.after == nullptr ? change.before->end() > ClientBase(check->commit())
                                                : check->after().IsNew(change.after->end());
  if (!is_stale) return;
  check->Refuse(
      {.rule = kLiveFileRule,
       .what = StrCat("data file ", change.before->Key(1), " of table ", change.before->Key(0),
                      " is removed, but snapshot ", change.before->end(), " has ended it")});
}

void OnDeleteFileErased(InvariantCheck* check, const VisitedRow& deletes) {
  const int64_t table = deletes.Key(0);
  const int64_t data_file = deletes.Int("data_file_id");
  LakeSide& lake = check->after();
  if (!lake.IsShownInside(LifetimeOf(deletes), lake.TableLifetimes(table)) ||
      !lake.IsShownInside(LifetimeOf(deletes), lake.Lifetimes(kDataFile, {table, data_file})) ||
      DeleteFilesCover(&lake, table, data_file, LifetimeOf(deletes))) {
    return;
  }
  check->RefuseErasure(deletes, [](LakeSide* before, const VisitedRow& row) {
    InspectValues(before, row);
    InspectDeleteAgainstFile(before, row);
  });
}

}  // namespace

void InspectFileInTable(LakeSide* lake, const VisitedRow& file) {
  const std::vector<Lifetime>& table = lake->TableLifetimes(file.Key(0));
  if (!BeginsAndEndsInside(LifetimeOf(file), table) && !CameWithTheDrop(file.begin(), table) &&
      lake->IsShownOutside(LifetimeOf(file), table)) {
    lake->Report(Rule::kOutsideParent,
                 StrCat(RowLabel(file), " is visible where its table is not"));
  }
}

void InspectRowIdsOfFile(LakeSide* lake, const VisitedRow& file) {
  const DataFileColumns& columns = FileColumns();
  const int64_t start = file.Int(columns.row_id_start);
  const int64_t end = start < 0 ? 0
                                : RowIdEnd(file.relation(), start, file.Int(columns.record_count),
                                           !file.Value(columns.partial_max).is_null());
  InspectRowIds(lake, file, file.Key(0), end);
}

void RequireFileReferences(InvariantCheck* check, int64_t table) {
  if (!check->IsFirstVisit(kPartitionInfo, table)) return;
  check->after().ForEach(kDataFile, {table},
                         [&](const VisitedRow& file) { check->Require(file, InspectReferences); });
}

// The commit may end the file itself, or have added it.
void RequireLiveFile(InvariantCheck* check, int64_t table, int64_t data_file) {
  if (!check->IsFirstVisit(kDataFile, data_file)) return;
  LakeSide& lake = check->after();
  const auto is_live = [&](const VisitedRow& file) {
    return file.is_live() || lake.IsNew(file.end());
  };
  if (!lake.Any(kDataFile, {table, data_file}, is_live)) {
    check->Refuse({.rule = kLiveFileRule,
                   .what = StrCat("rows are deleted from data file ", data_file, " of table ",
                                  table, ", which is not live")});
  }
}

bool DeleteFilesCover(LakeSide* lake, int64_t table, int64_t data_file, Lifetime interval) {
  std::vector<Lifetime> covered;
  ForEachDeleteFileOf(lake, table, data_file,
                      [&](const VisitedRow& row) { covered.push_back(LifetimeOf(row)); });
  std::ranges::sort(covered, {}, &Lifetime::begin);
  return std::ranges::none_of(lake->Lifetimes(kDataFile, {table, data_file}), [&](Lifetime file) {
    return lake->IsShownOutside(
        {std::max(interval.begin, file.begin), std::min(interval.end, file.end)}, covered);
  });
}

bool ReplacesRowsOf(InvariantCheck* check, int64_t table) {
  return check->commit().adds_snapshot() && check->AddsFilesTo(table);
}

void OnDataFile(InvariantCheck* check, const ChangedRow& change) {
  if (change.only_ends()) return;
  RefuseSecondRemoval(check, change);
  const int64_t table = change.row().Key(0);
  const int64_t id = change.row().Key(1);
  if (change.after == nullptr) {
    OnDataFileErased(check, *change.before);
  } else {
    const VisitedRow& file = *change.after;
    check->Require(file, InspectFileInTable);
    RequireFileId(check, file);
    check->after().NoteFile(file);
    check->Require(file, InspectMapping);
    if (!check->MovesRowsOf(table)) {
      if (!HasNewPartitioning(check, file)) check->Require(file, InspectPartitioning);
      check->Require(file, InspectRowIdsOfFile);
    }
    check->Require(file, InspectPath);
    if (change.before != nullptr) RequireStatsOfFile(check, file);
  }
  if (change.before != nullptr) {
    ForEachDeleteFileOf(&check->after(), table, id, [&](const VisitedRow& deletes) {
      check->Require(deletes, InspectDeleteAgainstFile);
    });
  }
}

void OnDeleteFile(InvariantCheck* check, const ChangedRow& change) {
  if (change.only_ends()) return;
  if (change.before != nullptr &&
      (change.after == nullptr ||
       change.after->Int("data_file_id") != change.before->Int("data_file_id"))) {
    OnDeleteFileErased(check, *change.before);
  }
  if (change.after == nullptr) return;
  const VisitedRow& deletes = *change.after;
  const int64_t table = deletes.Key(0);
  const int64_t data_file = deletes.Int("data_file_id");
  // A flush writes old deletes, also for files that have ended since.
  const int64_t newest =
      std::max(static_cast<int64_t>(deletes.begin()), deletes.Int("partial_max"));
  if (change.before == nullptr && check->commit().adds_snapshot() &&
      static_cast<SnapshotId>(newest) > ClientBase(check->commit())) {
    RequireLiveFile(check, table, data_file);
  }
  check->Require(deletes, InspectFileInTable);
  RequireFileId(check, deletes);
  check->Require(deletes, InspectDeleteAgainstFile);
  check->Require([&](LakeSide* lake) { InspectOneDeleteFile(lake, table, data_file); });
}

void OnScheduledFile(InvariantCheck* check, const ChangedRow& change) {
  check->Require(change.row(), InspectScheduledFile);
}

// Clients take the id from next_file_id, the specification from next_catalog_id.
void OnMapping(InvariantCheck* check, const ChangedRow& change) {
  if (change.after == nullptr) {
    RequireFileReferences(check, change.before->Int("table_id"));
    return;
  }
  check->Require(*change.after, [](LakeSide* lake, const VisitedRow& row) {
    const SnapshotCounters& next = lake->counters();
    InspectBelowNextFileId(lake, row, row.Key(0),
                           std::max(next.next_file_id, next.next_catalog_id));
  });
}

}  // namespace varve
