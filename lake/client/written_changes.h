// What a commit's rows say that its snapshot does, in the terms of changes_made.
//
// Cost: the written rows. Thread-safety: as the view.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/commit_view.h"
#include "lake/named_objects.h"

namespace varve {

struct WrittenChanges {
  std::vector<ObjectVersion> named;               // created or renamed
  std::set<std::pair<int64_t, Operation>> by_id;  // all other changes
  // Tables with a delete file that begins with the snapshot, which no compaction or flush writes.
  std::set<int64_t> with_new_deletes;
};

// Rows tell no merge from a rewrite, and no rewrite from a delete with an insert.
// Requires: the commit adds a snapshot. Only its last one is described.
absl::StatusOr<WrittenChanges> ReadWrittenChanges(const CommitView& commit);

// The entry of changes_made for one of WrittenChanges::named.
absl::StatusOr<Action> CreationOf(const CommitView& commit, const ObjectVersion& object,
                                  const SchemaHistory& schemas);

}  // namespace varve
