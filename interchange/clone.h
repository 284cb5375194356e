// Makes a clone of a catalog: a second lake that begins with the whole history of the first one and
// goes its own way, while the first one, its origin, is still in use (clone_rows.h).
//
// It has a uuid of its own, keeps its files in a data path of its own, and never schedules a file
// of the origin for deletion. The origin knows nothing of it: what it gives up itself, the clone
// loses; a tag keeps it.
//
// Thread-safety: free functions.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"

namespace varve {

struct CloneOptions {
  // Where the clone keeps its files.
  std::string data_path;
  // Called now and then: what is done, and rows so far.
  std::function<void(std::string_view what, uint64_t rows)> on_progress;
};

struct CloneSummary {
  uint64_t rows = 0;
  uint64_t last_snapshot = 0;
  std::vector<std::pair<std::string, std::string>> tables_without_compaction;  // as in an export
};

// Makes it at `path`, where nothing may be. Beside it there is room for the rows as text while it
// is made. Errors: those of ExportCatalog and ImportCatalog.
absl::StatusOr<CloneSummary> CloneCatalog(const ReadView& origin, const std::string& path,
                                          const CloneOptions& options);

}  // namespace varve
