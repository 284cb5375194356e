// Finds the later commit that builds on one which is to be retracted.
//
//   the commit                              a later one builds on it if it
//   added, ended or deleted from a file     changes or deletes from that file, or names its path
//   scheduled a file for deletion           has cleaned it up
//   changed an inlined row                  changes or flushes that row
//   created, altered or dropped an object   does anything to it, or in it
//   gave up a name                          takes it
//   ended or erased something of an object  drops that object
//   deleted rows                            makes a column of that table NOT NULL, is an undo in
//                                           it, or a merge with old row ids or a narrower type
//   erased a row with a whole path          relocates the lake from around that path
//
// So inserts into the same table do not. Nor does what has been retracted itself: versions are
// counted as they come and go, and only those count that remain changed. Rows that a compaction or
// flush moves count in their new files.
//
// Thread-safety: one thread. Memory: that of the commit, and of what builds on it. Private to
// lake/retract/.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "lake/retract/row_edit.h"

namespace varve {

class Dependents {
 public:
  explicit Dependents(std::span<const RowEdit> retracted) { Guard(retracted); }

  // For a further commit that is retracted. Edits that were added before do not depend on it.
  void Guard(std::span<const RowEdit> retracted);
  // Tells undos and merges from other commits. Before their edits are added.
  absl::Status ReadAuditLog(const CatalogState& state);
  // Takes the edits of later commits, in their order.
  absl::Status Add(const RowEdit& later);

  struct Dependent {
    Csn csn = 0;
    std::string row;  // "ducklake_delete_file table_id=1 delete_file_id=7"
  };
  std::optional<Dependent> Newest() const;
  std::set<Csn> Commits() const;

 private:
  bool ReliesOnDeletes(const RowEdit& later);
  bool NarrowsType(const RowEdit& column);
  bool RelocatesErasedPath(const RowEdit& later) const;
  // For an edit that erases rows which a dependent has added.
  absl::Status FollowMovedRows(int64_t table);
  void Book(std::string what, const RowEdit& edit, int change);

  struct Balance {
    int count = 0;  // never 0
    Dependent first;
  };
  absl::flat_hash_set<std::string> guarded_;
  absl::flat_hash_set<Csn> undos_;
  absl::flat_hash_set<Csn> merges_;
  absl::flat_hash_set<Csn> retractions_;
  struct OpenCommit {
    Csn csn = 0;
    absl::flat_hash_set<int64_t> tables_with_moved_rows;
    std::map<int64_t, std::vector<RowEdit>> other_new_files;  // by table
  };
  OpenCommit open_;  // whose edits are being added
  std::map<std::string, std::map<int64_t, std::string>> merged_types_;  // by column and begin
  std::vector<std::string> erased_paths_;                               // the whole ones
  absl::flat_hash_map<std::string, Balance> changed_;  // by all that a version is, or a life
};

}  // namespace varve
