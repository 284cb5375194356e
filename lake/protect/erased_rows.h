// The stored rows that a transaction erases, as opposed to those that it updates.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "catalog/relation_edits.h"
#include "catalog/row_transaction.h"

namespace varve {

// Whether the transaction changes a lake that is there before and after it.
inline bool KeepsItsLake(const RowTransaction& rows) {
  return CheckHasLake(*rows.base().state()).ok() && !rows.relation_edits().gives_up_lake;
}

// Visits them as they were, also if the relation is truncated. Costs a point read for each.
inline absl::Status ForEachErasedRow(const CommitView& commit, RelationId relation,
                                     absl::FunctionRef<void(const VisitedRow&)> visit) {
  if (commit.Empties(relation)) {
    return commit.ForEachRow(CommitView::Side::kBefore, relation, {}, VersionSet::kBoth,
                             [&](const VisitedRow& row) {
                               visit(row);
                               return absl::OkStatus();
                             });
  }
  return commit.ForEachChange(relation, [&](const VisitedRow* before, const VisitedRow* after) {
    if (after == nullptr) visit(*before);
    return absl::OkStatus();
  });
}

}  // namespace varve
