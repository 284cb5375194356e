#include "lake/client/redundant_deletes.h"

#include <optional>
#include <vector>

#include "base/status.h"
#include "lake/client/row_edits.h"
#include "lake/guard/client_commit.h"
#include "lake/guard/commit_effects.h"
#include "relations/inlined_names.h"

namespace varve {

absl::Status DropRedundantDeletes(RowTransaction* rows) {
  const CommitView commit(rows);
  if (!IsOvertaken(commit)) return absl::OkStatus();
  std::vector<RelationRef> deletes = commit.ChangedRelations();
  std::erase_if(deletes, [](const RelationRef& relation) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    return !name.has_value() || !name->has_deletes() || !relation->begin_column.has_value();
  });
  if (deletes.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const CommitEffects mine, EffectsOf(commit));
  if (!mine.only_deletes) return absl::OkStatus();
  const absl::StatusOr<std::vector<CommitEffects>> rivals =
      EffectsOfRivals(commit, DataFilesOf(mine));
  if (IsMissingFromFeed(rivals.status())) return absl::OkStatus();  // the history rule refuses it
  VARVE_RETURN_IF_ERROR(rivals.status());

  RowEdits edits;
  for (const RelationRef& relation : deletes) {
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation->id, [&](const VisitedRow& row) {
      if (row.begin() == mine.snapshot && WasDeletedWhole(*rivals, row.Key(0))) edits.Erase(row);
      return absl::OkStatus();
    }));
  }
  return edits.ApplyTo(rows);
}

}  // namespace varve
