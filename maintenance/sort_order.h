// A table's sort order, as the worker is told of it.
//
// Thread-safety: as the view.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "catalog/read_view.h"
#include "lake/statistics/column_history.h"
#include "maintenance/fold.pb.h"

namespace varve {

// Sets the job's keys, and the columns and macros that they name.
absl::Status DescribeSortOrder(const ReadView& view, int64_t table, const ColumnHistories& columns,
                               proto::FoldJob* job);

}  // namespace varve
