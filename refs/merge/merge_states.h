// Each object in the three states of a merge: its base, the branch and main. They alone decide;
// main's notes (catalog/write_notes.h) only spare reading them.
//
// Thread-safety: one thread. Ownership: borrows the sides and the merger, which may be null.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "catalog/name_index.h"
#include "refs/merge/branch_changes.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/row_difference.h"

namespace varve {

struct ObjectStates {
  ObjectDefinition base;
  ObjectDefinition branch;
  ObjectDefinition main;
  // From the base on.
  RowDifference rows_of_branch;
  RowDifference rows_of_main;
};

class MergeStates {
 public:
  MergeStates(const MergeSides* sides, RowMerger* merger) : sides_(*sides), merger_(merger) {}

  const MergeSides& sides() const { return sides_; }

  // By the branch's id. `acts`: what the branch has listed. Requires: the object's twin is known.
  absl::StatusOr<ObjectStates*> Of(int64_t object, const Acts& acts);
  // What main has done to it; nullopt: the notes do not tell.
  absl::StatusOr<std::optional<Acts>> NotedActs(int64_t object) const;
  // False only if main has left it as it was, or does not know it.
  absl::StatusOr<bool> MayHaveChangedOnMain(int64_t object) const;

  absl::StatusOr<const NameIndex*> NamesOfMain();
  absl::StatusOr<const NameIndex*> NamesOfBranch();

  // Whether any name, definition or row of main differs from the base.
  absl::StatusOr<bool> HasMainChanged();

 private:
  absl::StatusOr<bool> HasMainChanged(int64_t object, const NameIndex& names, size_t* shown);

  const MergeSides& sides_;
  RowMerger* const merger_;
  std::map<int64_t, ObjectStates> states_;
  std::shared_ptr<const NameIndex> names_of_main_;
  std::shared_ptr<const NameIndex> names_of_branch_;
};

}  // namespace varve
