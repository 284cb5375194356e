#include "refs/merge/stamped_files.h"

#include <algorithm>
#include <optional>
#include <set>

namespace varve {

void MarkTablesWithStampedFiles(const MergeSides& sides, const BranchChanges& changes,
                                ObjectChanges* objects) {
  if (!sides.has_diverged() && sides.snapshot_shift() == 0) return;
  const auto fork = static_cast<int64_t>(sides.fork.last_snapshot());
  std::set<std::optional<int64_t>> flushed;
  const ChangedRelation& data = changes.Of(kDataFile);
  for (const ChangedVersion& file : data.versions) {
    const std::optional<int64_t> newest = data.Int(file.row(), "partial_max");
    if (file.before.has_value() || !newest.has_value()) continue;
    BranchChange& table = (*objects)[data.OwnerOf(file.row()).value_or(-1)];
    if (table.branch.contains(Act::kFlush)) flushed.insert(data.Int(file.row(), "data_file_id"));
    if (*newest > fork) {
      table.MergeByRows(
          "main has moved, and a file that the branch has flushed or compacted holds the branch's "
          "snapshot numbers");
    }
  }
  const ChangedRelation& deletes = changes.Of(kDeleteFile);
  for (const ChangedVersion& file : deletes.versions) {
    const std::optional<int64_t> newest = deletes.Int(file.row(), "partial_max");
    // A flush of inlined rows gives its delete files no partial_max (lake/flushed_deletes.h).
    const bool is_stamped = newest.has_value()
                                ? *newest > fork
                                : flushed.contains(deletes.Int(file.row(), "data_file_id"));
    if (file.before.has_value() || !is_stamped) continue;
    (*objects)[deletes.OwnerOf(file.row()).value_or(-1)].MergeByRows(
        "main has moved, and a delete file holds the branch's snapshot numbers");
  }
}

bool HasStampedFiles(const MergeSides& sides, const BranchChanges& changes, ObjectChanges objects) {
  MarkTablesWithStampedFiles(sides, changes, &objects);
  return std::ranges::any_of(objects,
                             [](const auto& entry) { return !entry.second.by_rows.empty(); });
}

}  // namespace varve
