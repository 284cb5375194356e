// The files that hold a retained snapshot and nothing later.
//
// A merged or flushed data file, and a delete file that replaced another, may *span* a snapshot:
// it begins at or before it, and also holds rows or deletes of later ones. Its counts and bounds
// include those. So it is withdrawn, and what it replaced (catalog/replacements.h) is revived.
//
// Thread-safety: immutable, on an immutable view.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "catalog/replacements.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/files/file_gate.h"

namespace varve {

struct RevivedFiles {
  // The stored data and delete files that give way, by relation and id.
  std::set<std::pair<RelationId, int64_t>> withdrawn;
  // Rows as they were erased, so they may begin or end after the snapshot: files with what belongs
  // to them, inlined rows, and inlined tables with their listings, which may still be there.
  std::vector<RowsOfRelation> rows;
  std::vector<ReturningFile> files;  // of those rows

  // A file that spans the snapshot, and whose predecessors are gone.
  struct Obstacle {
    std::string path;     // the full path
    std::string name;     // the path in its row
    SnapshotId last = 0;  // the last snapshot that it holds
    int64_t table = 0;
  };
  // The one that reaches furthest. If there is one, the rest is incomplete.
  std::optional<Obstacle> obstacle;
};

// What has to be cut so that a refused operation can succeed.
struct NeededCut {
  int64_t table = 0;
  SnapshotId snapshot = 0;
};
absl::Status WithNeededCut(absl::Status refusal, const NeededCut& cut);
std::optional<NeededCut> NeededCutOf(const absl::Status& refusal);

// A replaced file counts as gone if neither the deletion queue nor a row of its table names it, or
// if it is missing from storage.
class FileRevival {
 public:
  // Borrows the catalog and `latest`, the last snapshot of it or of one of its refs. Reads the
  // deletion queue.
  static absl::StatusOr<FileRevival> Open(const Catalog* catalog, const ReadView* latest,
                                          SnapshotId snapshot);

  // Adds the files of one table to `result`. Reads all its file rows.
  absl::Status AddTable(int64_t table, RevivedFiles* result) const;

  const Catalog& catalog() const { return *catalog_; }
  const ReadView& latest() const { return *latest_; }
  SnapshotId snapshot() const { return snapshot_; }
  const TableDirectories& directories() const { return directories_; }
  // The ids under which the deletion queue has a full path; null: it has not.
  const std::vector<std::optional<int64_t>>* FindQueued(const std::string& path) const;
  bool IsQueued(int64_t id) const { return queued_ids_.contains(id); }

 private:
  FileRevival(const Catalog* catalog, const ReadView* latest, SnapshotId snapshot)
      : catalog_(catalog), latest_(latest), snapshot_(snapshot) {}

  const Catalog* catalog_;
  const ReadView* latest_;
  SnapshotId snapshot_;
  TableDirectories directories_;
  absl::flat_hash_map<std::string, std::vector<std::optional<int64_t>>> queued_;
  absl::flat_hash_set<int64_t> queued_ids_;
};

// Those of all tables. Reads all file rows, unless `snapshot` is the last one.
absl::StatusOr<RevivedFiles> ReviveFiles(const Catalog& catalog, const ReadView& latest,
                                         SnapshotId snapshot);

}  // namespace varve
