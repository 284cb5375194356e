// What a commit does to each table and view, derived from its rows. Writers disagree on the words
// of changes_made, and those words name no files, so the guard does not rely on them.
//
// The actions on existing data files are:
//
//   kCompactTable   ends or erases the file: a merge, a rewrite, or a delete of all its rows
//   kDelete         adds, replaces or removes its delete file
//   kInlinedDelete  adds or removes inlined deletes
//   kFlushInlined   only moves its inlined deletes into its delete file
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"

namespace varve {

struct ObjectEffect {
  bool loses_name = false;  // the live row of the table or view ends
  bool gains_name = false;
  bool is_altered = false;
  bool gains_rows = false;  // rows that no earlier snapshot shows, unlike those of a flush or merge
  bool gains_backdated_file = false;
  bool erases_file = false;
  bool loses_inlined_rows = false;

  bool is_flushed() const { return gains_backdated_file && !erases_file; }
  bool is_dropped() const { return loses_name && !gains_name; }
};

struct CommitEffects {
  SnapshotId snapshot = 0;  // the last one that the commit adds
  std::map<int64_t, ObjectEffect> objects;
  std::vector<Action> file_actions;
  // It adds no rows or data files, erases no data file, and changes no definition.
  bool only_deletes = true;

  ObjectEffect Of(int64_t object) const;
  // Whether it ends or erases this data file.
  bool Removes(int64_t data_file) const;
};

// The file actions leave out the tables that the commit drops.
absl::StatusOr<CommitEffects> EffectsOf(const CommitView& commit);

// The effects of the commits that have added snapshots since ClientBase, oldest first. Their file
// actions are limited to `data_files`, which is sorted. They are read from the change feed, which
// has native commits too and survives a restart or failover.
// Errors: OutOfRange or NotFound (the feed does not have them).
absl::StatusOr<std::vector<CommitEffects>> EffectsOfRivals(const CommitView& commit,
                                                           const std::vector<int64_t>& data_files);

// Returns whether an error of EffectsOfRivals means that the feed does not have them.
bool IsMissingFromFeed(const absl::Status& status);

// Returns whether a rival has ended the file by deleting all of its rows.
bool WasDeletedWhole(const std::vector<CommitEffects>& rivals, int64_t data_file);

// Returns `others` and the files of the actions, sorted.
std::vector<int64_t> DataFilesOf(const CommitEffects& effects, std::vector<int64_t> others = {});

}  // namespace varve
