// The law that a flush deletes the rows that had been deleted.
//
// DuckDB writes all versions of the inlined rows to data files, and the positions of the ended ones
// to delete files. It finds those by partitioning and sorting the rows a second time, in the types
// that PostgreSQL stores: a text is bytes, whose cast escapes some, and a large integer, a time or
// a nested value is text. It may also be in another time zone. Where the two passes differ, it
// deletes other rows or none.
//
// Cost: the flushed rows of tables that are partitioned or sorted. Thread-safety: as the view.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

inline constexpr std::string_view kFlushPositionsRule = "flush-positions";

// A violation (violation.h) if the passes differ for rows that the commit flushes.
absl::Status CheckFlushPositions(const CommitView& commit);

// Whether the commit flushes rows of the table into partitions by calendar parts of a timestamp
// with time zone. Only the files can then show whether the passes agree.
absl::StatusOr<bool> FlushDependsOnTimeZone(const CommitView& commit, int64_t table);

// SQLite stores more types as text.
enum class InlinedStorage : uint8_t { kPostgres, kSqlite };

// Whether they would differ in a flush of these inlined rows from another database. The time zones
// of its clients are not known. Requires: the view has no changes.
absl::StatusOr<bool> WouldFlushMisplaceDeletes(const CommitView& lake, const RelationRef& inlined,
                                               InlinedStorage storage);

}  // namespace varve
