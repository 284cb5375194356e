// Files with snapshot numbers inside: flushed and merged data files, and delete files that hold the
// deletes of several snapshots. If only the catalog were shifted, the present would be right and
// the past wrong. So where main has moved, such a Parquet delete file is replaced by a shifted
// copy, without reading its data file. Tables with other such files are merged by rows
// (row_merger.h).
//
// Thread-safety: one thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/upkeep/file_paths.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/delete_file_rewriter.h"
#include "refs/merge/object_changes.h"

namespace varve {

// The versions of changes.Of(kDeleteFile) that need a copy, by index. Marks the tables with
// files that cannot be copied.
std::vector<size_t> FindStampedFiles(const MergeSides& sides, const BranchChanges& changes,
                                     bool can_rewrite, ObjectChanges* objects);

// Whether FindStampedFiles would find or mark any. Requires: no table is marked yet.
bool HasStampedFiles(const MergeSides& sides, const BranchChanges& changes, ObjectChanges objects);

// The copies of one attempt to merge. They are removed with it, unless a commit may name them.
// Ownership: borrows the rewriter.
class DeleteFileCopies {
 public:
  explicit DeleteFileCopies(const DeleteFileRewriter* rewriter) : rewriter_(rewriter) {}
  ~DeleteFileCopies();
  DeleteFileCopies(const DeleteFileCopies&) = delete;
  DeleteFileCopies& operator=(const DeleteFileCopies&) = delete;

  // Writes the copies, and makes the rows of `files` name them.
  absl::Status Write(const MergeSides& sides, const std::vector<size_t>& stamped,
                     ChangedRelation* files);
  void Keep() { copies_.clear(); }

 private:
  absl::Status WriteOne(const MergeSides& sides, const TableDirectories& directories,
                        const ChangedRelation& files, Row* row);

  const DeleteFileRewriter* rewriter_;
  std::vector<std::string> copies_;
};

}  // namespace varve
