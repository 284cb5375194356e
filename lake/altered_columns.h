// The columns that a commit alters.
//
// Thread-safety: as the view.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// Visits each live row that the commit writes to ducklake_column, with the row that was live for
// that column before. New columns are left out.
inline absl::Status ForEachAlteredColumn(
    const CommitView& commit,
    absl::FunctionRef<void(const VisitedRow& before, const VisitedRow& after)> visit) {
  return commit.ForEachWritten(kColumn, [&](const VisitedRow& after) {
    if (!after.is_live()) return absl::OkStatus();
    return commit.ForEachRow(CommitView::Side::kBefore, kColumn, {after.Key(0), after.Key(1)},
                             VersionSet::kLive, [&](const VisitedRow& before) {
                               visit(before, after);
                               return absl::OkStatus();
                             });
  });
}

}  // namespace varve
