// Opens a lake's data path, once it is clear that this process sees there what the clients do.
//
// Thread-safety: a free function.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"
#include "objects/data_folder.h"

namespace varve {

// FailedPrecondition: the path is relative, or none of the first live files is there. Rows that
// were written elsewhere would be lost, and scheduled files would seem to be deleted.
absl::StatusOr<std::unique_ptr<DataFolder>> OpenLakeFolder(const ReadView& view,
                                                           const TableDirectories& directories);

}  // namespace varve
