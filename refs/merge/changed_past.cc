#include "refs/merge/changed_past.h"

#include <optional>

#include "base/status.h"
#include "refs/merge/row_difference.h"

namespace varve {

absl::StatusOr<std::set<int64_t>> FindTablesWithChangedPast(const MergeSides& sides,
                                                            const ObjectChanges& objects,
                                                            RowMerger* merger) {
  std::set<int64_t> tables;
  const ReadView past(sides.branch.state(), sides.fork.snapshot());
  for (const auto& [id, object] : objects) {
    const bool is_rewritten =
        object.branch.contains(Act::kCompact) || object.branch.contains(Act::kFlush);
    if (!is_rewritten || id >= sides.first_own_id || !object.conflict.empty()) continue;
    RowDifference difference({sides.fork, id}, {past, id}, std::nullopt, merger);
    VARVE_ASSIGN_OR_RETURN(const bool is_alike, difference.IsStoredAlike());
    if (is_alike) continue;
    VARVE_ASSIGN_OR_RETURN(const auto counts, difference.Count());
    if (counts.has_value() && (counts->added > 0 || counts->deleted > 0)) tables.insert(id);
  }
  return tables;
}

}  // namespace varve
