#include "lake/guard/client_commit.h"

#include <vector>

#include "base/status.h"
#include "catalog/changes_made.h"
#include "catalog/conflict_history.h"

namespace varve {

SnapshotId ClientBase(const CommitView& commit) {
  const RowTransaction& transaction = commit.transaction();
  return transaction.history().checked_since().value_or(transaction.base().last_snapshot());
}

bool IsOvertaken(const CommitView& commit) {
  return commit.adds_snapshot() && ClientBase(commit) < commit.before()->last_snapshot;
}

absl::StatusOr<absl::flat_hash_set<int64_t>> ListedObjects(const CommitView& commit,
                                                           Operation operation) {
  absl::flat_hash_set<int64_t> objects;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSnapshotChanges, [&](const VisitedRow& row) {
    for (const Action& action :
         ParseChangesMade(row.Text("changes_made")).value_or(std::vector<Action>())) {
      if (action.operation == operation) objects.insert(action.id);
    }
    return absl::OkStatus();
  }));
  return objects;
}

}  // namespace varve
