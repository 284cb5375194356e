// What rules ask of single rows and values. Verify applies these to all rows, the commit guard
// (lake/guard) to the changed ones.
//
// Thread-safety: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "lake/verify/snapshot_axis.h"
#include "relations/relation.h"
#include "relations/relation_directory.h"

namespace varve {

// Indexes of the columns that must not be NULL (missing-value), or below zero (negative-count).
std::vector<size_t> MandatoryColumnsOf(const RelationSchema& relation);
std::vector<size_t> CounterColumnsOf(const RelationSchema& relation);

bool IsDirectoryPath(std::string_view path);
bool IsSettingScope(std::string_view scope);
// `relation`: kDataFile or kDeleteFile.
bool IsKnownFormat(RelationId relation, std::string_view format);
bool IsKnownTransform(std::string_view text, const RelationDirectory& relations);

// One more than the highest row id that a data file is known to use. A file with a partial_max may
// hold several versions of a row, and then has the ids inside.
int64_t RowIdEnd(const RelationSchema& data_files, int64_t row_id_start, int64_t record_count,
                 bool has_partial_max);

// A flushed file begins with its oldest row. If the table was dropped and restored since, the file
// spans the gap, where no client looks for it.
bool BeginsAndEndsInside(Lifetime file, const std::vector<Lifetime>& table);
// Whether a row begins with the snapshot that dropped its table.
bool CameWithTheDrop(SnapshotId begin, const std::vector<Lifetime>& table);

// Whether a schema version may be said to begin at a snapshot. It may be a lower one than the
// snapshot's if no snapshot has it: DuckDB raises the version once for each inlined table that a
// snapshot creates, and a retraction renumbers snapshots.
inline bool MayBeginAt(int64_t schema_version, int64_t of_snapshot,
                       absl::FunctionRef<bool(int64_t)> is_of_any_snapshot) {
  return schema_version == of_snapshot ||
         (schema_version < of_snapshot && !is_of_any_snapshot(schema_version));
}

// What a snapshot says it did, as far as the schema version depends on it.
struct ChangesMade {
  bool schema = false;  // schemas, tables or views were created, altered or dropped
  bool macros = false;
  bool inlined_rows = false;  // were inserted
};

// Parses `token:value,token:value`, where values may be quoted names. Returns what is wrong, or "".
std::string SummarizeChanges(std::string_view text, ChangesMade* changes);

}  // namespace varve
