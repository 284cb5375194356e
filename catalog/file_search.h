// Reads a table's rows of data_file or delete_file during a commit, for which other writers wait.
// Columnar scans answer for the live rows that the commit leaves alone; the row store would take
// seconds for a million.
//
// Thread-safety: as the view.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/column_batch.h"
#include "catalog/commit_view.h"
#include "relations/predicate.h"

namespace varve {

// Visits the rows after the commit, live or ended, that satisfy the term, in any order.
absl::Status ForEachMatchingFile(const CommitView& lake, RelationId relation, int64_t table,
                                 const Term& term, CommitView::Visitor visit);

// Visits the live rows after the commit, in any order. A batch has the file's id, then `columns`.
absl::Status ForEachBatchOfLiveFiles(const CommitView& lake, RelationId relation, int64_t table,
                                     std::span<const std::string_view> columns,
                                     absl::FunctionRef<void(const ColumnBatch&)> visit);

}  // namespace varve
