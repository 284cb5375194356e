// Columns that a commit makes NOT NULL.
//
// Thread-safety: as the view.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/commit_view.h"

namespace varve {

// Whether the row, which the commit writes, sets NOT NULL.
absl::StatusOr<bool> BecomesNotNull(const CommitView& commit, const VisitedRow& column);
// Whether it does so on a column whose statistics do not rule out a NULL.
absl::StatusOr<bool> ForbidsPossibleNulls(const CommitView& commit, const VisitedRow& column);

// Rule null-in-not-null-column, for such columns. Some clients take missing statistics for no
// NULLs.
absl::Status CheckNewNotNulls(const CommitView& commit);

// The same rule for the rows that the commit adds: their statistics or inlined values must show no
// NULL in a column that forbids it. DuckDB does not check the files of ducklake_add_data_files.
absl::Status CheckAddedNulls(const CommitView& commit);

// The violation of that rule. `place`: "data file 7".
absl::Status NullInNewNotNull(int64_t table, int64_t column, std::string_view place);

}  // namespace varve
