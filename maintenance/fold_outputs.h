// The files that the worker has written, as the catalog stores them.
//
// Thread-safety: free functions.
#pragma once

#include "lake/file_rows.h"
#include "lake/statistics/column_history.h"
#include "maintenance/fold.pb.h"

namespace varve {

// Without its partition. Requires: the output has a data file.
WrittenFile DataFileOf(const proto::FoldOutput& output, ScheduledPath path,
                       const ColumnHistories& columns);
// Requires: the output has deletes.
WrittenFile DeleteFileOf(const proto::FoldOutput& output, ScheduledPath path);

}  // namespace varve
