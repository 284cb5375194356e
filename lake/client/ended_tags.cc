#include "lake/client/ended_tags.h"

#include <cstdint>
#include <set>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/client/dropped_tables.h"
#include "lake/client/row_edits.h"

namespace varve {

absl::Status CorrectEndsOfTags(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  const SnapshotId own = commit.last_snapshot(CommitView::Side::kAfter);
  RowEdits edits;
  const auto keep_end = [&](const VisitedRow* before, const VisitedRow* after) {
    if (before != nullptr && after != nullptr && before->end() < own && after->end() == own)
      edits.SetEnd(*after, before->end());
    return absl::OkStatus();
  };
  for (const RelationId relation : {kTag, kColumnTag})
    VARVE_RETURN_IF_ERROR(commit.ForEachChange(relation, keep_end));

  const auto end_with_view = [&](const VisitedRow& tag) {
    if (tag.begin() < own) edits.SetEnd(tag, own);
    return absl::OkStatus();
  };
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> views, ObjectsDroppedAt(commit, kView, own));
  for (const int64_t view : views) {
    VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kTag, {view},
                                            VersionSet::kLive, end_with_view));
  }
  return edits.ApplyTo(rows);
}

}  // namespace varve
