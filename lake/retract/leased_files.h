// The files of a retracted commit become orphans, and a file lease holds only scheduled files. So
// while the lake has one, a retraction schedules the files that the client wrote.
//
// Thread-safety: requires the commit lock. Private to lake/retract/.
#pragma once

#include <span>

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/commit.h"
#include "lake/retract/row_edit.h"

namespace varve {

absl::Status ScheduleLeasedFiles(const Catalog& catalog, std::span<const RowEdit> retracted,
                                 Commit* commit);

}  // namespace varve
