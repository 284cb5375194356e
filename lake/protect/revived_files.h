// The files that hold a retained snapshot and nothing later.
//
// A merged or flushed data file, and a delete file that replaced another, may *span* a snapshot:
// it begins at or before it, and also holds rows or deletes of later ones. Its counts and bounds
// include those. So it is withdrawn, and what it replaced (catalog/replacements.h) is revived.
//
// Thread-safety: a free function on an immutable view.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "catalog/replacements.h"

namespace varve {

struct RevivedFiles {
  // The stored data and delete files that give way, by relation and id.
  std::set<std::pair<RelationId, int64_t>> withdrawn;
  // Rows as they were erased, so they may begin or end after the snapshot: files with what belongs
  // to them, inlined rows, and inlined tables with their listings, which may still be there.
  std::vector<RowsOfRelation> rows;
  // Whether some of the files are in the deletion queue (clean_ups.h).
  bool has_scheduled_files = false;

  // A file that spans the snapshot, and whose predecessors are gone.
  struct Obstacle {
    std::string path;
    SnapshotId last = 0;  // the last snapshot that it holds
  };
  // The one that reaches furthest. If there is one, the rest is incomplete.
  std::optional<Obstacle> obstacle;
};

// `latest` is main at its last snapshot. Reads all file rows, unless `snapshot` is that one. A
// replaced file counts as gone if neither the deletion queue nor a row of its table names it, or if
// it is missing from a local data path in which this process finds the file that spans.
absl::StatusOr<RevivedFiles> ReviveFiles(const ReadView& latest, SnapshotId snapshot);

}  // namespace varve
