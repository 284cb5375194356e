// The one rule that says whether a file in ducklake_files_scheduled_for_deletion may be deleted.
//
// Clients schedule a file when they remove a row that names it, without asking who else needs it.
// A scheduled file is held while
//   - a row of ducklake_data_file or ducklake_delete_file names its path, as after a restore;
//   - a branch or tag names its path;
//   - the lake is a clone and the file is outside its data path, so it belongs to the origin;
//   - it has moved to another lake with its table, so that it is scheduled for 'infinity';
//   - a holder needs it (file_holders.h).
// The answer is computed from a state; nothing is stored, so it also holds for lakes of any age.
//
// Thread-safety: free functions and value types.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog_state.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_holders.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/view_registry.h"

namespace varve {

enum class FileHold : uint8_t {
  kNone,    // the file may be deleted
  kHolder,  // a FileHolder may still read it
  kRow,     // a file row names it
  kOrigin,  // it belongs to the origin of this clone
  kRef,     // a branch or tag names it
  kMoved,   // it belongs to the lake to which its table has moved
};

inline constexpr int64_t kScheduledNever = INT64_MAX;  // as a timestamp, 'infinity'
inline constexpr std::string_view kMovedFileHolder = "the lake to which its table has moved";

// A row of the queue.
struct QueuedFile : FileInQueue {
  std::string handle;  // with its ordinal
  FileHold hold = FileHold::kNone;
  size_t holder = 0;  // with kHolder: the first one that holds it
};

// The row of ducklake_files_scheduled_for_deletion that schedules a file now.
Row ScheduledRow(const RelationSchema& queue, int64_t file_id, const ScheduledPath& path);

// The stored rows that have a path, in key order. Their holds are not decided yet.
absl::StatusOr<std::vector<QueuedFile>> ReadDeletionQueue(const CatalogState& state,
                                                          const TableDirectories& directories);

// Sets the hold of each file. Reads every file row of the view, unless `files` is empty.
absl::Status DecideHolds(const ReadView& view, const TableDirectories& directories,
                         std::span<const FileHolder> holders, std::vector<QueuedFile>* files);

// The stored rows with their holds.
absl::StatusOr<std::vector<QueuedFile>> ReadQueueWithHolds(const ReadView& view,
                                                           std::span<const FileHolder> holders);

}  // namespace varve
