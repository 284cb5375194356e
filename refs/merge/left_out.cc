#include "refs/merge/left_out.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "catalog/changes_made.h"
#include "lake/access/row_delta.h"
#include "lake/definitions.h"
#include "refs/merge/object_changes.h"
#include "relations/ownership.h"

namespace varve {
namespace {

using IsLeftOut = absl::FunctionRef<bool(const ChangedRelation&, const ChangedVersion&)>;

// Main keeps the files whose rows the branch has erased, and deletes those that it has revived.
void EraseVersions(BranchChanges* changes, IsLeftOut is_left_out) {
  std::set<std::string> files;  // by name
  for (ChangedRelation& relation : changes->relations) {
    const bool has_files = relation.schema->id == kDataFile || relation.schema->id == kDeleteFile;
    std::erase_if(relation.versions, [&](const ChangedVersion& version) {
      if (!is_left_out(relation, version)) return false;
      if (has_files) files.emplace(relation.FileName(version.row()));
      return true;
    });
  }
  if (ChangedRelation* const queue = changes->Find(kFilesScheduledForDeletion)) {
    std::erase_if(queue->versions, [&](const ChangedVersion& version) {
      return files.contains(std::string(queue->FileName(version.row())));
    });
  }
  changes->discards_files = true;
}

// The names that objects get, with their snapshots.
std::set<std::pair<SnapshotId, std::string>> GivenNames(const BranchChanges& changes) {
  std::set<std::pair<SnapshotId, std::string>> names;
  for (const ObjectColumns& of : ObjectRelations()) {
    for (const ChangedVersion& version : changes.Of(of.relation).versions) {
      if (version.before.has_value()) continue;
      Naming naming = NamingOf(of.relation, version.row());
      names.emplace(naming.begin, std::move(naming.name));
    }
  }
  return names;
}

// Removes creations by their names, which were among `given_before` and are given no longer.
absl::Status RemoveActions(const std::set<std::pair<SnapshotId, std::string>>& given_before,
                           absl::FunctionRef<bool(int64_t snapshot, int64_t object)> is_left_out,
                           BranchChanges* changes) {
  const auto given = GivenNames(*changes);
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    std::erase_if(*actions, [&](const Action& action) {
      if (!IsCreation(action.operation)) return is_left_out(snapshot, action.id);
      const std::pair name(static_cast<SnapshotId>(snapshot), action.name);
      return given_before.contains(name) && !given.contains(name);
    });
  });
}

bool ChangesContents(Operation operation) {
  using enum Operation;
  return operation == kInsert || operation == kDelete || operation >= kInlinedInsert;
}

// Gives the rows that stay the ends that they have in the merge.
void KeepOnlyInlinedRows(const RowMergeResult& merged, int64_t shift, ChangedRelation* relation) {
  std::map<std::pair<std::string_view, SnapshotId>, std::optional<int64_t>> ends;
  for (const RowMergeResult::InlinedEnd& row : merged.kept_rows) {
    if (row.relation == relation->schema->name) ends[{row.handle, row.begin}] = row.end;
  }
  std::erase_if(relation->versions, [&](const ChangedVersion& version) {
    return !ends.contains({version.handle, version.begin});
  });
  for (ChangedVersion& version : relation->versions) {
    const std::optional<int64_t> end = ends.at({version.handle, version.begin});
    version.after->Set(*relation->schema->end_column,
                       end.has_value() ? Datum::Int64(*end - shift) : Datum());
  }
}

}  // namespace

absl::Status EditActions(BranchChanges* changes,
                         absl::FunctionRef<void(int64_t snapshot, std::vector<Action>*)> edit) {
  ChangedRelation* const listed = changes->Find(kSnapshotChanges);
  if (listed == nullptr) return absl::OkStatus();
  for (ChangedVersion& version : listed->versions) {
    if (!version.after.has_value()) continue;
    Row& row = *version.after;
    VARVE_ASSIGN_OR_RETURN(std::vector<Action> actions,
                           ParseChangesMade(listed->Text(row, "changes_made")));
    edit(listed->Int(row, "snapshot_id").value_or(0), &actions);
    SetColumn(*listed->schema, {"changes_made", Datum::Bytes(WriteChangesMade(actions))}, &row);
  }
  return absl::OkStatus();
}

absl::Status LeaveOut(const std::set<int64_t>& objects, BranchChanges* changes,
                      OptionsOfObjects options) {
  if (objects.empty()) return absl::OkStatus();
  const auto given_before = GivenNames(*changes);
  std::set<std::optional<int64_t>> mappings;
  const ChangedRelation& mapped = changes->Of(kColumnMapping);
  for (const ChangedVersion& version : mapped.versions) {
    if (objects.contains(mapped.OwnerOf(version.row()).value_or(-1))) {
      mappings.insert(mapped.Int(version.row(), "mapping_id"));
    }
  }
  EraseVersions(changes, [&](const ChangedRelation& relation, const ChangedVersion& version) {
    if (relation.schema->id == kMetadata && options == OptionsOfObjects::kKept) return false;
    return relation.schema->id == kNameMapping
               ? mappings.contains(relation.Int(version.row(), "mapping_id"))
               : objects.contains(relation.OwnerOf(version.row()).value_or(-1));
  });
  std::erase_if(changes->relations, [&](const ChangedRelation& relation) {
    return relation.inlined.has_value() && objects.contains(relation.inlined->table_id);
  });
  for (const int64_t object : objects) changes->dropped_tables.erase(object);
  return RemoveActions(
      given_before, [&](int64_t, int64_t object) { return objects.contains(object); }, changes);
}

absl::Status LeaveOutEarlierDefinitions(const std::map<int64_t, SnapshotId>& objects,
                                        BranchChanges* changes) {
  const auto given_before = GivenNames(*changes);
  const auto is_earlier = [&](int64_t snapshot, std::optional<int64_t> object) {
    const auto found = objects.find(object.value_or(-1));
    return found != objects.end() && snapshot <= static_cast<int64_t>(found->second);
  };
  std::set<std::optional<int64_t>> later_layouts;
  for (ChangedRelation& relation : changes->relations) {
    const RelationSchema& schema = *relation.schema;
    if (!schema.begin_column.has_value() || HoldsTableContents(schema)) continue;
    for (ChangedVersion& version : relation.versions) {
      if (!version.after.has_value()) continue;
      if (!is_earlier(static_cast<int64_t>(version.begin), relation.OwnerOf(*version.after))) {
        if (schema.id == kPartitionInfo)
          later_layouts.insert(relation.Int(*version.after, "partition_id"));
        if (schema.id == kSortInfo) later_layouts.insert(relation.Int(*version.after, "sort_id"));
        continue;
      }
      version.before = version.after;
      if (!relation.IsLive(version.after) &&
          !is_earlier(*relation.Int(*version.after, "end_snapshot"),
                      relation.OwnerOf(*version.after))) {
        version.before->Set(*schema.end_column, Datum());
      }
    }
  }
  EraseVersions(changes, [&](const ChangedRelation& relation, const ChangedVersion& version) {
    if (!objects.contains(relation.OwnerOf(version.row()).value_or(-1))) return false;
    switch (relation.schema->id) {
      case kPartitionColumn:
        return !later_layouts.contains(relation.Int(version.row(), "partition_id"));
      case kSortExpression: return !later_layouts.contains(relation.Int(version.row(), "sort_id"));
      case kMacroImpl:
      case kMacroParameters: return true;
      default: return version.before == version.after;
    }
  });
  return RemoveActions(given_before, is_earlier, changes);
}

absl::Status KeepOnlyMergedRows(const RowMergeRequest& request, const RowMergeResult& merged,
                                BranchChanges* changes) {
  const int64_t table = request.table;
  std::erase_if(changes->relations, [&](const ChangedRelation& relation) {
    return relation.inlined.has_value() && relation.inlined->table_id == table &&
           !request.keepable_inlined.contains(relation.schema->name);
  });
  EraseVersions(changes, [&](const ChangedRelation& relation, const ChangedVersion& version) {
    const Row& row = version.row();
    if (relation.inlined.has_value() || relation.OwnerOf(row) != table) return false;
    if (relation.schema->id == kInlinedDataTables) {
      return !request.keepable_inlined.contains(std::string(relation.Text(row, "table_name")));
    }
    return HoldsTableContents(*relation.schema) &&
           (relation.schema->id == kDeleteFile ||
            !merged.kept_files.contains(relation.Int(row, "data_file_id").value_or(-1)));
  });
  for (ChangedRelation& relation : changes->relations) {
    if (relation.inlined.has_value() && relation.inlined->table_id == table) {
      KeepOnlyInlinedRows(merged, request.snapshot_shift, &relation);
    }
    if (relation.schema->id != kDataFile) continue;
    for (ChangedVersion& file : relation.versions) {
      if (relation.OwnerOf(file.row()) == table) file.after->Set(*relation.schema->end_column, {});
    }
  }
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    std::erase_if(*actions, [&](const Action& action) {
      return action.id == table && ChangesContents(action.operation);
    });
    const auto done = merged.operations.find(snapshot + request.snapshot_shift);
    if (done == merged.operations.end()) return;
    for (const Operation operation : done->second) {
      actions->push_back({.operation = operation, .id = table});
    }
  });
}

}  // namespace varve
