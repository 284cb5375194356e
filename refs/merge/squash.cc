#include "refs/merge/squash.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "lake/access/row_delta.h"
#include "lake/definitions.h"
#include "lake/restore_marker.h"
#include "refs/merge/left_out.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// One that ends where it begins stays, since files may have its column id or partition id.
void KeepLastVersions(ChangedRelation* relation) {
  std::map<std::string, SnapshotId> last;  // by handle
  for (const ChangedVersion& version : relation->versions) {
    if (!version.before.has_value()) last[version.handle] = version.begin;
  }
  std::erase_if(relation->versions, [&](const ChangedVersion& version) {
    return !version.before.has_value() && last.at(version.handle) != version.begin;
  });
}

// ducklakepy tells by a word of commit_extra_info whether a write is a repetition, and the server
// whether table_changes can list it.
void KeepOperationKeys(ChangedRelation* listed) {
  std::vector<std::string> kept;
  for (const ChangedVersion& version : listed->versions) {
    std::string info(listed->Text(version.row(), "commit_extra_info"));
    const bool has_key = info.find("ducklakepy:operation=") != std::string::npos ||
                         info.find(kMetadataRestoreMarker) != std::string::npos;
    if (has_key || (!info.empty() && &version == &listed->versions.back()))
      kept.push_back(std::move(info));
  }
  if (kept.empty()) return;
  SetColumn(*listed->schema, {"commit_extra_info", Datum::Bytes(StrJoin(kept, " "))},
            &*listed->versions.back().after);
}

absl::Status JoinSnapshots(BranchChanges* changes) {
  std::set<std::string> names;
  for (const ObjectColumns& of : ObjectRelations()) {
    for (const ChangedVersion& version : changes->Of(of.relation).versions) {
      if (!version.before.has_value()) names.insert(NamingOf(of.relation, version.row()).name);
    }
  }
  std::vector<Action> all;
  VARVE_RETURN_IF_ERROR(EditActions(changes, [&](int64_t, std::vector<Action>* actions) {
    for (const Action& action : *actions) {
      const bool is_final = !IsCreation(action.operation) || names.contains(action.name);
      if (is_final && std::ranges::count(all, action) == 0) all.push_back(action);
    }
  }));
  if (ChangedRelation* const listed = changes->Find(kSnapshotChanges)) {
    std::vector<std::string> messages;
    for (const ChangedVersion& version : listed->versions) {
      std::string message(listed->Text(version.row(), "commit_message"));
      if (!message.empty() && std::ranges::count(messages, message) == 0) {
        messages.push_back(std::move(message));
      }
    }
    KeepOperationKeys(listed);
    Row& last = *listed->versions.back().after;
    SetColumn(*listed->schema, {"changes_made", Datum::Bytes(WriteChangesMade(all))}, &last);
    if (!messages.empty()) {
      SetColumn(*listed->schema, {"commit_message", Datum::Bytes(StrJoin(messages, "; "))}, &last);
    }
  }
  for (const RelationId id : {kSnapshot, kSnapshotChanges}) {
    if (ChangedRelation* const rows = changes->Find(id)) {
      rows->versions.erase(rows->versions.begin(), rows->versions.end() - 1);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::set<int64_t>> FindTransientObjects(const MergeSides& sides,
                                                       const ObjectChanges& objects) {
  std::set<int64_t> transient;
  for (const auto& [id, object] : objects) {
    if (!object.branch.contains(Act::kDrop)) continue;
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> then, LastNaming(sides.BaseOf(id), id));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> now, LastNaming(sides.branch, id));
    if (!(then.has_value() && then->is_live) && !(now.has_value() && now->is_live)) {
      transient.insert(id);
    }
  }
  return transient;
}

std::set<int64_t> FindTablesWithSteps(const BranchChanges& changes) {
  std::set<std::optional<int64_t>> changed_files;
  const ChangedRelation& files = changes.Of(kDataFile);
  for (const ChangedVersion& file : files.versions) {
    changed_files.insert(files.Int(file.row(), "data_file_id"));
  }
  const auto is_step = [&](const ChangedRelation& relation, const ChangedVersion& version) {
    if (!version.after.has_value()) return true;
    if (version.before.has_value()) return false;
    const Row& row = *version.after;
    const RelationId id = relation.schema->id;
    const bool has_inlined_deletes = relation.inlined && relation.inlined->has_deletes();
    return !relation.IsLive(row) ||
           ((id == kDataFile || id == kDeleteFile) && relation.Int(row, "partial_max")) ||
           (id == kDeleteFile && changed_files.contains(relation.Int(row, "data_file_id"))) ||
           (has_inlined_deletes && changed_files.contains(relation.Int(row, "file_id")));
  };
  std::set<int64_t> tables;
  for (const ChangedRelation& relation : changes.relations) {
    if (!HoldsTableContents(*relation.schema)) continue;
    for (const ChangedVersion& version : relation.versions) {
      if (is_step(relation, version)) tables.insert(relation.OwnerOf(version.row()).value_or(-1));
    }
  }
  return tables;
}

absl::Status Squash(const MergeSides& sides, BranchChanges* changes) {
  if (sides.branch.last_snapshot() == sides.start) return absl::OkStatus();
  const auto first = static_cast<int64_t>(sides.start + 1);
  for (ChangedRelation& relation : changes->relations) {
    if (relation.schema->end_column.has_value()) KeepLastVersions(&relation);
  }
  VARVE_RETURN_IF_ERROR(JoinSnapshots(changes));
  for (auto& [table, drop] : changes->dropped_tables) drop = first;
  for (ChangedRelation& relation : changes->relations) {
    for (ChangedVersion& version : relation.versions) {
      for (const auto column : {relation.schema->begin_column, relation.schema->end_column}) {
        if (!column.has_value() || !version.after.has_value()) continue;
        const Datum& snapshot = (*version.after)[*column];
        if (!snapshot.is_null() && snapshot.int64_value() > first) {
          version.after->Set(*column, Datum::Int64(first));
        }
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
