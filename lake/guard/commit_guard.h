// Refuses commits of SQL clients that would damage a lake (docs/commit-guard.md).
//
// A rule is a function `absl::Status (const CommitView&)` (catalog/commit_view.h) that returns its
// first violation (violation.h). Rules run under the commit lock, against the state that the commit
// is applied to, and only if nothing else refuses it: its keys are free, and the rows it changes
// are as it read them. A commit that drops the lake is not checked.
//
// Thread-safety: as the transaction.
#pragma once

#include "absl/status/status.h"
#include "catalog/catalog.h"
#include "catalog/row_transaction.h"
#include "lake/guard/guard_mode.h"

namespace varve {

// Subjects the transaction's commit to the rules. Call once, after its last change.
absl::Status GuardCommit(const Catalog& catalog, GuardMode mode, RowTransaction* transaction);

// Deals with a violation (violation.h) that was found before the commit lock, after the rules
// above: those tell the cause where there is a rival. Any other status is returned.
absl::Status ReportAtCommit(const Catalog& catalog, GuardMode mode, const absl::Status& found,
                            RowTransaction* transaction);

// The refusal that a commit would get if no other came first. Nothing is logged or counted.
absl::Status PreviewGuard(GuardMode mode, const RowTransaction& transaction);

}  // namespace varve
