// The part of Commit that ends or erases sets of rows.

#include <algorithm>
#include <cassert>
#include <string>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"
#include "relations/handle.h"
#include "store/version_cursor.h"

namespace varve {

absl::StatusOr<bool> Commit::EndRowsOf(const RangeEnd& range, size_t most, ChunkRole role) {
  const RelationRef relation = directory().FindById(range.relation);
  VersionCursor cursor(base(), relation, VersionSet::kLive, range.prefix);
  VARVE_RETURN_IF_ERROR(cursor.Start());
  recorder_.SetRole(role);
  for (bool follows_last = false; cursor.valid() && most > 0;) {
    const bool ends = range.Ends(cursor.version());
    if (ends) {
      VARVE_RETURN_IF_ERROR(EndFound(*relation, cursor.version(), range.end, follows_last));
      --most;
    }
    follows_last = ends;
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  recorder_.SetRole(ChunkRole::kRows);
  return cursor.valid();
}

absl::Status Commit::AddRangeEnd(const RangeEnd& range) {
  assert(next_.ref == nullptr);
  VARVE_ASSIGN_OR_RETURN(const bool has_rest, EndRowsOf(range, 1, ChunkRole::kRangeEndHead));
  if (!has_rest) return absl::OkStatus();
  next_.range_ends.push_back(range);
  PutDefault(std::string(kRangeEndsKey), SerializeRangeEnds(next_.range_ends));
  return absl::OkStatus();
}

absl::Status Commit::WriteRangeEnd(const RangeEnd& range, size_t most) {
  assert(std::ranges::count(next_.range_ends, range) == 1 && most > 0);
  VARVE_ASSIGN_OR_RETURN(const bool has_rest, EndRowsOf(range, most, ChunkRole::kRangeEndRest));
  if (!has_rest) RemoveRangeEnd(range);
  return absl::OkStatus();
}

void Commit::RemoveRangeEnd(const RangeEnd& range) {
  std::erase(next_.range_ends, range);
  PutDefault(std::string(kRangeEndsKey), SerializeRangeEnds(next_.range_ends));
}

absl::Status Commit::CheckRangeEndsAllow(const VersionGroup& group) const {
  if (group.relation()->id != kTable) return absl::OkStatus();
  const auto is_live = [](const GroupVersion& row) { return !row.erased && IsCurrent(row.end); };
  for (const RangeEnd& range : next_.range_ends) {
    std::string table;
    AppendIntHandle(range.table, &table);
    if (table == group.handle() && std::ranges::any_of(group.versions(), is_live)) {
      return absl::AbortedError(
          StrCat("transaction conflict: table ", range.table, " is being dropped; run it again"));
    }
  }
  return absl::OkStatus();
}

absl::Status Commit::EraseChildren(const RelationSchema& relation, const ColumnVector& handles,
                                   bool is_range) {
  assert(relation.versioning == Versioning::kViaParent && !relation.unique_column.has_value());
  const PreImage unread = {.csn = csn()};
  recorder_.SetRole(is_range ? ChunkRole::kErasedRange : ChunkRole::kRows);
  for (size_t row = 0; row < handles.size(); ++row) {
    VARVE_RETURN_IF_ERROR(
        DeleteFound(relation, {.handle = handles.bytes(row)}, is_range && row > 0));
    recorder_.RecordErase(relation.id, handles.bytes(row), /*begin=*/0, &unread);
  }
  recorder_.SetRole(ChunkRole::kRows);
  return absl::OkStatus();
}

}  // namespace varve
