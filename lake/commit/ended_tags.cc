#include "lake/commit/ended_tags.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/commit/dropped_tables.h"

namespace varve {
namespace {

struct TagEnd {
  TagEnd(const VisitedRow& tag, SnapshotId end)
      : relation(tag.relation().id),
        handle(tag.version().handle),
        begin(tag.begin()),
        row(tag.values()) {
    row.Set(*tag.relation().end_column, Datum::Int64(static_cast<int64_t>(end)));
  }

  RelationId relation;
  std::string handle;
  SnapshotId begin;
  Row row;  // with the right end
};

absl::StatusOr<std::vector<TagEnd>> FindWrongEnds(const CommitView& commit) {
  const SnapshotId own = commit.last_snapshot(CommitView::Side::kAfter);
  std::vector<TagEnd> ends;
  const auto keep_end = [&](const VisitedRow* before, const VisitedRow* after) {
    if (before != nullptr && after != nullptr && before->end() < own && after->end() == own)
      ends.emplace_back(*after, before->end());
    return absl::OkStatus();
  };
  for (const RelationId relation : {kTag, kColumnTag})
    VARVE_RETURN_IF_ERROR(commit.ForEachChange(relation, keep_end));
  const auto end_with_view = [&](const VisitedRow& tag) {
    if (tag.begin() < own) ends.emplace_back(tag, own);
    return absl::OkStatus();
  };
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> views, ObjectsDroppedAt(commit, kView, own));
  for (const int64_t view : views) {
    VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, kTag, {view},
                                            VersionSet::kLive, end_with_view));
  }
  return ends;
}

}  // namespace

absl::Status CorrectEndsOfTags(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!commit.adds_one_snapshot()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::vector<TagEnd> ends, FindWrongEnds(commit));
  for (const TagEnd& tag : ends) {
    VARVE_RETURN_IF_ERROR(rows->Update(rows->directory()->FindById(tag.relation),
                                       {.handle = tag.handle, .begin = tag.begin},
                                       tag.row.values()));
  }
  return absl::OkStatus();
}

}  // namespace varve
