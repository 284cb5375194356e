// What the catalog tells of NULLs in live rows. It does not read files.
//
// Cost: the table's live files, their statistics of these columns, and its live inlined rows.
// Thread-safety: as the view.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

// Whether a row of ducklake_file_column_stats tells the NULLs of its file. DuckDB writes two zeros
// for a type without statistics, and takes every variant for a value.
bool CountsNulls(std::string_view column_type, const VisitedRow& statistics);

// Statistics count deleted rows too, so only more NULLs than deletes prove a live one in a file.
enum class NullEvidence : uint8_t { kProof, kAnyInLiveFile };

// For each of the columns that has one after the commit, where it is: "data file 7".
// Nested fields are left out: their statistics also count the NULLs of their parents.
absl::StatusOr<std::map<int64_t, std::string>> FindLiveNulls(const CommitView& lake, int64_t table,
                                                             const std::set<int64_t>& columns,
                                                             NullEvidence evidence);

}  // namespace varve
