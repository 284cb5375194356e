// The rows of a catalog as those of a clone: a second lake that goes on from the same state, while
// the first one, its origin, is still in use.
//
//   - It has a data path of its own, and tables write their files there.
//   - The files there are keep their places: their paths become whole ones. What does not lie below
//     its data path a clone never deletes (catalog/upkeep/file_paths.h).
//   - Nothing is scheduled for deletion: that is the origin's to do.
//   - The setting varve_clone_of names the origin, and varve_readable_paths the folders of its
//   files.
//
// Thread-safety: one thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"
#include "relations/relation.h"

namespace varve {

class CloneRows {
 public:
  // `data_path`: where the clone keeps its files; a missing slash is added. InvalidArgument when it
  // lies in that of the origin, or the other way round: each would take the other's files for
  // orphans.
  static absl::StatusOr<CloneRows> Make(const ReadView& origin, std::string data_path);

  // Whether the clone has the row; if so, makes it what it is there. `row` has every column of the
  // relation; texts put into it are valid until the next call.
  bool Adapt(const RelationSchema& relation, std::span<Datum> row);
  // The rows that the clone's settings have beyond those.
  void SetOrigin(const RelationSchema& metadata, std::span<Datum> row) const;
  void SetReadablePaths(const RelationSchema& metadata, std::span<Datum> row);

 private:
  CloneRows(TableDirectories directories, std::string data_path, std::string origin)
      : directories_(std::move(directories)),
        data_path_(std::move(data_path)),
        origin_(std::move(origin)) {}

  TableDirectories directories_;
  std::string data_path_;
  std::string origin_;
  std::string scratch_;
};

}  // namespace varve
