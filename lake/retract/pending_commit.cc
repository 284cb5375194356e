#include "lake/retract/pending_commit.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/change_feed.h"
#include "lake/retract/abandoned_commits.h"
#include "lake/retract/chosen_edits.h"
#include "relations/handle.h"

namespace varve {
namespace {

RowEdit PendingEdit(const RelationRef& relation, const VisitedRow* before,
                    const VisitedRow* after) {
  const VisitedRow& either = after != nullptr ? *after : *before;
  RowEdit edit{.relation = relation,
               .handle = std::string(HandleWithoutOrdinal(*relation, either.version().handle))};
  if (before != nullptr) edit.before.emplace(before->values());
  if (after != nullptr) edit.after.emplace(after->values());
  return edit;
}

}  // namespace

bool AddsClientFiles(const CommitView& commit) {
  const auto stop_at_one = [](const VisitedRow& file) {
    return file.is_live() && IsClientFile(file.Text("path")) ? absl::CancelledError()
                                                             : absl::OkStatus();
  };
  return absl::IsCancelled(commit.ForEachWritten(kDataFile, stop_at_one)) ||
         absl::IsCancelled(commit.ForEachWritten(kDeleteFile, stop_at_one));
}

bool ChangesDefinitions(const RowTransaction& transaction) {
  return std::ranges::any_of(transaction.row_changes().relations(), [](const auto& entry) {
    return !entry.second.empty() && RoleOf(*entry.second.relation) == RowRole::kDefinition;
  });
}

bool OnlyAppends(const RowTransaction& transaction) {
  return !ChangesDefinitions(transaction) &&
         std::ranges::all_of(transaction.row_changes().relations(), [](const auto& entry) {
           const RowChanges::OfRelation& rows = entry.second;
           return rows.empty() || RoleOf(*rows.relation) != RowRole::kContent ||
                  (rows.removed.empty() && !HoldsDeletes(*rows.relation));
         });
}

bool ExpiresSnapshots(const RowTransaction& transaction) {
  const RowChanges::OfRelation* const snapshots = transaction.row_changes().Find(kSnapshot);
  return snapshots != nullptr && !snapshots->removed.empty();
}

bool EditsHistory(const RowTransaction& transaction) {
  return transaction.last_snapshot() == transaction.base().last_snapshot() ||
         ExpiresSnapshots(transaction);
}

absl::StatusOr<std::shared_ptr<const Dependents>> DependentsOf(const ReadView& view,
                                                               SnapshotId snapshot) {
  std::vector<RowEdit> edits;
  const auto keep = [&](RowEdit edit) {
    if (edit.has_row() && RoleOf(*edit.relation) != RowRole::kSnapshot) {
      edits.push_back(std::move(edit));
    }
    return absl::OkStatus();
  };
  const absl::StatusOr<Csn> csn = CsnOfSnapshot(view, snapshot);
  // A dropped table stands for its files.
  const absl::Status read =
      csn.ok() ? ForEachEdit(view, *csn - 1, *csn, keep, /*with_ranges=*/false) : csn.status();
  if (!absl::IsOutOfRange(read) && !absl::IsNotFound(read)) VARVE_RETURN_IF_ERROR(read);
  return std::make_shared<const Dependents>(EditsOfWhole(edits));
}

absl::StatusOr<bool> BuildsOn(const RowTransaction& transaction, Dependents dependents) {
  const CommitView commit(&transaction);
  for (const RelationRef& relation : commit.ChangedRelations()) {
    const absl::Status status =
        commit.ForEachChange(relation->id, [&](const VisitedRow* before, const VisitedRow* after) {
          return dependents.Add(PendingEdit(relation, before, after));
        });
    if (absl::IsAborted(status)) return false;  // its commit will fail for the same reason
    VARVE_RETURN_IF_ERROR(status);
  }
  return dependents.Newest().has_value();
}

}  // namespace varve
