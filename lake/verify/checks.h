// The parts of Verify, one a theme. Each reads what it needs and reports what breaks a rule.
//
// They return an error only where reading fails; a broken invariant is a finding. All of them take
// the relations as sound: Verify leaves a part out when CheckStore found one it needs damaged.
#pragma once

#include "absl/status/status.h"
#include "lake/verify/run.h"

namespace varve {

// Keys and values of the row store, intervals of each handle, index entries (store.cc, index.cc).
// Marks damaged relations.
absl::Status CheckStore(VerifyRun* run);
absl::Status CheckIndexes(VerifyRun* run);

// Columnar files against what they say of themselves, and against the row store (columnar.cc).
absl::Status CheckColumnar(VerifyRun* run);

// Snapshots, their changes, schema versions, settings (snapshots.cc).
absl::Status CheckSnapshots(VerifyRun* run);
absl::Status CheckSchemaVersions(VerifyRun* run);
absl::Status CheckSchemaVersionOfTables(VerifyRun* run);
absl::Status CheckMetadata(VerifyRun* run);

// Id domains (ids.cc).
absl::Status CheckCatalogIds(VerifyRun* run);
absl::Status CheckFileIds(VerifyRun* run);

// Files that several rows name (shared_files.cc).
absl::Status CheckSharedFiles(VerifyRun* run);

// Schemas, tables, views, macros and what hangs on them (objects.cc, dependents.cc).
absl::Status CheckObjects(VerifyRun* run);
absl::Status CheckDependents(VerifyRun* run);
// Partitionings and sort orders by their keys (layouts.cc).
absl::Status CheckLayouts(VerifyRun* run);
absl::Status CheckInlined(VerifyRun* run);
absl::Status CheckInlinedSchemas(VerifyRun* run);
absl::Status CheckInlinedLayouts(VerifyRun* run);
absl::Status CheckInlinedValues(VerifyRun* run);

// Types, NOT NULL constraints and hidden columns (column_definitions.cc).
absl::Status CheckColumnTypes(VerifyRun* run);
absl::Status CheckNotNullColumns(VerifyRun* run);
absl::Status CheckHiddenColumns(VerifyRun* run);

// Lost and repeated deletes (deletes.cc), and data files (live_files.cc).
absl::Status CheckDeletes(VerifyRun* run);
absl::Status CheckRepeatedPaths(VerifyRun* run);
absl::Status CheckErasedFiles(VerifyRun* run);
// Rows that a compaction has doubled (repeated_rows.cc).
absl::Status CheckRepeatedRows(VerifyRun* run);
// Tables and views in another schema than their snapshot's changes_made says (stray_objects.cc).
absl::Status CheckStrayObjects(VerifyRun* run);

// Table by table: columns, files, statistics (tables.cc and the checks it calls).
absl::Status CheckTables(VerifyRun* run);
// The statements that the owner of statistics keeps true (table_statistics.cc).
absl::Status CheckTableStatistics(VerifyRun* run);

// The tags of main, or the tag that is checked (tags.cc).
absl::Status CheckTags(VerifyRun* run);

absl::Status CheckFilesExist(VerifyRun* run);  // only with VerifyOptions::file_exists

}  // namespace varve
