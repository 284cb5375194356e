#include "lake/guard/client_commit.h"

#include "catalog/conflict_history.h"

namespace varve {

SnapshotId ClientBase(const CommitView& commit) {
  const RowTransaction& transaction = commit.transaction();
  return transaction.history().checked_since().value_or(transaction.base().last_snapshot());
}

bool IsOvertaken(const CommitView& commit) {
  return commit.adds_snapshot() && ClientBase(commit) < commit.before()->last_snapshot;
}

}  // namespace varve
