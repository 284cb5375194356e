#include "lake/retract/later_folds.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/status.h"
#include "lake/definitions.h"
#include "lake/files/lake_storage.h"
#include "lake/fold_snapshot.h"

namespace varve {

absl::StatusOr<std::optional<std::vector<RowEdit>>> ReadFold(const ReadView& view, Csn csn) {
  std::vector<RowEdit> edits;
  std::string changes;  // if the server says so
  VARVE_RETURN_IF_ERROR(ForEachEdit(view, csn - 1, csn, [&](RowEdit edit) {
    const RelationSchema& relation = *edit.relation;
    if (relation.id == kSnapshotChanges && edit.after.has_value() &&
        TextOf(relation, *edit.after, "author") == kFoldAuthor) {
      changes = TextOf(relation, *edit.after, "changes_made");
    } else if (edit.has_row() && RoleOf(relation) == RowRole::kContent &&
               relation.id != kFilesScheduledForDeletion) {
      edits.push_back(std::move(edit));
    }
    return absl::OkStatus();
  }));
  const bool is_fold =
      !edits.empty() && changes == ChangesOfFold(edits.front().Object().value_or(-1));
  const auto has_reusable_name = [](const RowEdit& edit) {
    return edit.relation->id == kDataFile && edit.Id("mapping_id").has_value() &&
           HasReusableName(TextOf(*edit.relation, edit.row(), "path"));
  };
  return is_fold && std::ranges::none_of(edits, has_reusable_name) ? std::optional(std::move(edits))
                                                                   : std::nullopt;
}

void ComposeEdits(const std::vector<RowEdit>& later, std::vector<RowEdit>* edits) {
  std::multimap<std::pair<std::string, std::string>, size_t> by_handle;
  for (size_t i = 0; i < edits->size(); ++i) {
    by_handle.emplace(std::pair((*edits)[i].relation->name, (*edits)[i].handle), i);
  }
  for (const RowEdit& edit : later) {
    const auto [first, end] = by_handle.equal_range({edit.relation->name, edit.handle});
    const auto continued = std::find_if(first, end, [&](const auto& entry) {
      return edit.before.has_value() && (*edits)[entry.second].after == edit.before;
    });
    if (continued == end) {
      edits->push_back(edit);
    } else {
      (*edits)[continued->second].after = edit.after;
    }
  }
  std::erase_if(*edits, [](const RowEdit& edit) { return !edit.has_row(); });
}

}  // namespace varve
