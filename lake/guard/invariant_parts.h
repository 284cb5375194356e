// The invariants by subject. Private to lake/guard.
//
// An On… function takes one change, and requires the invariants that it may break: those of the
// row, and of the rows that depend on it. An Inspect… function is an invariant (invariant_check.h).
//
// Thread-safety: as the check.
#pragma once

#include <cstdint>

#include "lake/guard/invariant_check.h"

namespace varve {

// row_invariants.cc: what can be told from one row.
void InspectValues(LakeSide* lake, const VisitedRow& row);
// … and from the rows with its key.
void InspectKey(LakeSide* lake, const VisitedRow& row);

// snapshot_invariants.cc
void OnSnapshot(InvariantCheck* check, const ChangedRow& change);  // or its snapshot_changes
void OnSetting(InvariantCheck* check, const ChangedRow& change);
void OnSchemaVersion(InvariantCheck* check, const ChangedRow& change);
// For a schema, table, view or column that begins or ends with a new snapshot.
void RequireNewSchemaVersion(InvariantCheck* check, const ChangedRow& change);
void InspectSchemaVersionOf(LakeSide* lake, int64_t table);

// object_invariants.cc
void OnObject(InvariantCheck* check, const ChangedRow& change);      // schema, table, view, macro
void OnAttachment(InvariantCheck* check, const ChangedRow& change);  // tags, layouts
void OnPart(InvariantCheck* check, const ChangedRow& change);  // of macros, layouts and mappings

// column_invariants.cc
void OnColumn(InvariantCheck* check, const ChangedRow& change);
void RequireSoundColumns(InvariantCheck* check, int64_t table);

// file_invariants.cc
void OnDataFile(InvariantCheck* check, const ChangedRow& change);
void OnDeleteFile(InvariantCheck* check, const ChangedRow& change);
void OnScheduledFile(InvariantCheck* check, const ChangedRow& change);
void OnMapping(InvariantCheck* check, const ChangedRow& change);
void InspectFileInTable(LakeSide* lake, const VisitedRow& file);
void InspectRowIdsOfFile(LakeSide* lake, const VisitedRow& file);
// After a partitioning or a mapping was taken from the table.
void RequireFileReferences(InvariantCheck* check, int64_t table);
// For a new delete. Rule live-file.
void RequireLiveFile(InvariantCheck* check, int64_t table, int64_t data_file);
// Whether each retained snapshot of the interval that shows the data file has a delete file of it.
bool DeleteFilesCover(LakeSide* lake, int64_t table, int64_t data_file, Lifetime interval);
// Whether the commit adds a snapshot and a data file of the table, which may hold erased rows.
bool ReplacesRowsOf(InvariantCheck* check, int64_t table);

// statistics_invariants.cc
void OnTableStats(InvariantCheck* check, const ChangedRow& change);
void OnTableColumnStats(InvariantCheck* check, const ChangedRow& change);
void OnFileStats(InvariantCheck* check, const ChangedRow& change);
// For a data file that was changed, and statistics that may not have been.
void RequireStatsOfFile(InvariantCheck* check, const VisitedRow& file);
void InspectTableBounds(LakeSide* lake, const VisitedRow& stats);
// `end`: one more than the highest row id of the row.
void InspectRowIds(LakeSide* lake, const VisitedRow& row, int64_t table, int64_t end);
bool ExceedsTableBounds(const ColumnFacts& column, const BoundTexts& bounds, bool has_nulls);

// inlined_invariants.cc
void OnInlinedListing(InvariantCheck* check, const ChangedRow& change);
void OnInlinedRow(InvariantCheck* check, int64_t table, const ChangedRow& change);
void OnInlinedDelete(InvariantCheck* check, int64_t table, const ChangedRow& change);
// For a relation of inlined rows or deletes that was dropped or renamed.
void OnInlinedTableGone(InvariantCheck* check, const RelationSchema& relation);
// Requires the invariant of every listed inlined row of the table.
void RequireOfInlinedRows(InvariantCheck* check, int64_t table,
                          InvariantCheck::RowInvariant invariant);
void InspectInlinedRowId(LakeSide* lake, int64_t table, const VisitedRow& row);
void InspectInlinedBounds(LakeSide* lake, int64_t table, const VisitedRow& row);

}  // namespace varve
