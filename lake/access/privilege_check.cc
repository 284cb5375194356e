// Attributes each changed row to an object, and compares what happened to it with the privileges.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/relation_edits.h"
#include "catalog/row_changes.h"
#include "lake/access/commit_check.h"
#include "lake/access/row_delta.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

absl::Status NeedsWriter(const RelationSchema& relation) {
  return absl::PermissionDeniedError(
      StrCat("permission denied for table ", relation.name, ": this change needs the role writer"));
}

class PrivilegeCheck {
 public:
  PrivilegeCheck(const RowTransaction& rows, const LakeRights& rights, const ObjectRights& objects)
      : rows_(rows), rights_(rights), objects_(objects) {}

  absl::Status Run() {
    VARVE_RETURN_IF_ERROR(NoteRelations());
    // They come in the order of the relations' ids, so snapshots and files precede the queue.
    VARVE_ASSIGN_OR_RETURN(const std::vector<RowDelta> deltas, RowDeltasOf(rows_, IsLakeRelation));
    for (const RowDelta& delta : deltas) VARVE_RETURN_IF_ERROR(Note(delta));
    for (const auto& [id, effect] : effects_) VARVE_RETURN_IF_ERROR(Check(id, effect));
    return absl::OkStatus();
  }

 private:
  // What happened to an object. With none of these set, only its bookkeeping has changed.
  struct Effect {
    bool is_named = false;  // created, or renamed if also ended
    bool is_ended = false;
    bool keeps_name = false;  // a merge can rename an object and then drop it
    bool is_altered = false;
    bool gains_rows = false;
    bool loses_rows = false;
    bool is_compacted = false;  // by a flush of deletes or a rewrite, which need not add a file
  };

  absl::Status Denied(int64_t id, std::string_view reason) const {
    return absl::PermissionDeniedError(
        StrCat("permission denied for ", objects_.Describe(id), ": ", reason));
  }

  absl::Status NoteRelations() {
    const RelationEdits& edits = rows_.relation_edits();
    if (!edits.described.empty()) return NeedsWriter(*edits.described.front().before);
    for (const RelationRef& relation : edits.dropped) {
      // CheckHistoryIsKept sees that it is empty. DuckDB drops those of all tables after a flush.
      const std::optional<InlinedName> name = ParseInlinedName(relation->name);
      if (!name.has_value() || name->has_deletes() ||
          objects_.IsNewestInlined(name->table_id, *name->schema_version)) {
        return NeedsWriter(*relation);
      }
    }
    for (const RelationRef& relation : edits.created) {
      if (const std::optional<InlinedName> name = ParseInlinedName(relation->name)) {
        effects_.try_emplace(name->table_id);
      } else if ((rights_.everywhere & privilege::kCreate) == 0) {
        return NeedsWriter(*relation);
      }
    }
    for (const auto& [id, changes] : rows_.row_changes().relations()) {
      if (IsLakeRelation(*changes.relation)) continue;
      const Effect effect = {
          .gains_rows = !changes.added.empty(),
          .loses_rows = !changes.removed.empty() || changes.emptied != RowChanges::kNever};
      if (!MissingForRows(effect, rights_.everywhere).empty()) {
        return NeedsWriter(*changes.relation);
      }
    }
    return absl::OkStatus();
  }

  absl::Status Note(const RowDelta& delta) {
    const RelationSchema& relation = *delta.relation;
    const bool is_added = delta.kind == RowDelta::Kind::kAdded;
    if (HoldsTableContents(relation)) {
      NoteContents(delta);
      return absl::OkStatus();
    }
    switch (relation.id) {
      case kSnapshot: return is_added ? CheckSnapshot(delta) : absl::OkStatus();
      case kSnapshotChanges:
        if (is_added) NoteRewrites(delta.Text("changes_made"));
        return absl::OkStatus();
      case kSchema: return NeedsWriter(relation);
      case kFilesScheduledForDeletion: return CheckScheduled(delta);
      case kNameMapping: return absl::OkStatus();  // CheckHistoryIsKept ties it to a new mapping
      default: break;
    }
    const int64_t id = delta.Int(*OwnerColumnOf(relation));
    if (id < 0) return relation.id == kSchemaVersions ? absl::OkStatus() : NeedsWriter(relation);
    if (relation.id == kMetadata && delta.Text("scope").empty()) return NeedsWriter(relation);
    if (relation.id == kInlinedDataTables && !is_added) {  // see NoteRelations
      return objects_.IsNewestInlined(id, delta.Int("schema_version")) ? NeedsWriter(relation)
                                                                       : absl::OkStatus();
    }
    Effect& effect = effects_[id];
    switch (relation.id) {
      case kTable:
      case kView:
      case kMacro:
        (is_added ? effect.is_named : effect.is_ended) = true;
        effect.keeps_name |= is_added && delta.end() < 0;
        return is_added ? CheckNaming(id, delta) : absl::OkStatus();
      case kTableStats:
      case kTableColumnStats:
      case kInlinedDataTables:
      case kColumnMapping:
      case kSchemaVersions: break;
      default: effect.is_altered = true;
    }
    return absl::OkStatus();
  }

  void NoteContents(const RowDelta& delta) {
    const RelationSchema& relation = *delta.relation;
    const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
    Effect& effect = effects_[inlined.has_value() ? inlined->table_id : delta.Int("table_id")];
    const bool holds_deletes =
        inlined.has_value() ? inlined->has_deletes() : relation.id == kDeleteFile;
    (delta.kind == RowDelta::Kind::kAdded && !holds_deletes ? effect.gains_rows
                                                            : effect.loses_rows) = true;
    effect.is_compacted |=
        inlined.has_value() && holds_deletes && delta.kind == RowDelta::Kind::kErased;
    if (delta.kind == RowDelta::Kind::kErased && relation.unique_column.has_value()) {
      const std::string_view path = delta.Text("path");
      erased_files_[delta.Int(*relation.unique_column)] = path.substr(path.rfind('/') + 1);
    }
  }

  void NoteRewrites(std::string_view changes_made) {
    for (const Action& action : ParseChangesMade(changes_made).value_or(std::vector<Action>())) {
      if (action.operation == Operation::kRewriteDelete) effects_[action.id].is_compacted = true;
    }
  }

  // Only a file that this commit replaces may be scheduled for deletion.
  absl::Status CheckScheduled(const RowDelta& delta) const {
    const auto file = erased_files_.find(delta.Int("data_file_id"));
    const bool is_replaced = delta.kind == RowDelta::Kind::kAdded && file != erased_files_.end() &&
                             delta.Text("path").ends_with(file->second);
    return is_replaced ? absl::OkStatus() : NeedsWriter(*delta.relation);
  }

  // Everybody's next commit takes its ids from the new snapshot. A merge adds several, in order.
  absl::Status CheckSnapshot(const RowDelta& delta) {
    constexpr int64_t kLargestStep = int64_t{1} << 32;
    const auto last = static_cast<int64_t>(rows_.base().last_snapshot());
    bool follows = delta.begin() == last + ++new_snapshots_;
    for (const std::string_view counter : {"schema_version", "next_catalog_id", "next_file_id"}) {
      VARVE_RETURN_IF_ERROR(
          ForEachRow(rows_.base(), kSnapshot, {counter}, {.key_prefix = {Datum::Int64(last)}},
                     [&](const RowReader& before) {
                       follows &= delta.Int(counter) >= before.Int(0) &&
                                  delta.Int(counter) - before.Int(0) < kLargestStep;
                     }));
    }
    next_id_ = delta.Int("next_catalog_id");
    return follows ? absl::OkStatus() : NeedsWriter(*delta.relation);
  }

  absl::Status CheckNaming(int64_t id, const RowDelta& delta) const {
    const int64_t schema = delta.Int("schema_id");
    if (!objects_.IsUnused(id)) {
      if (objects_.SchemaOf(id) != schema) return NeedsWriter(*delta.relation);
    } else if ((objects_.Of(schema) & privilege::kCreate) == 0) {
      return Denied(schema, "this needs CREATE");
    }
    if (id >= next_id_) return NeedsWriter(*delta.relation);
    // The client cannot know that a hidden object has the name.
    const RelationId kind = delta.relation->id;
    const std::string_view name = delta.Text(ObjectColumnsOf(kind).name);
    bool is_taken = false;
    for (const ObjectColumns& of : ObjectRelations()) {
      const RelationRef relation = rows_.directory()->FindById(of.relation);
      if (relation->absent || of.relation == kSchema ||
          (of.relation == kMacro) != (kind == kMacro)) {
        continue;
      }
      VARVE_RETURN_IF_ERROR(
          ForEachRow(rows_, relation, {of.id, of.schema, of.name}, {}, [&](const RowReader& row) {
            is_taken |=
                row.Int(0) != id && row.Int(1) == schema && EqualsIgnoreCase(row.Text(2), name);
          }));
    }
    return is_taken ? Denied(schema, "the name is already in use") : absl::OkStatus();
  }

  // In a lake, an update is a delete and an insert.
  static std::string_view MissingForRows(const Effect& effect, Privileges held) {
    if (effect.is_compacted && effect.loses_rows && (held & privilege::kUpdate) != 0) return "";
    if (effect.gains_rows && effect.loses_rows) {
      constexpr Privileges kBoth = privilege::kInsert | privilege::kDelete;
      return (held & privilege::kUpdate) != 0 || (held & kBoth) == kBoth ? "" : "UPDATE";
    }
    if (effect.gains_rows && (held & privilege::kInsert) == 0) return "INSERT";
    return effect.loses_rows && (held & privilege::kDelete) == 0 ? "DELETE" : "";
  }

  absl::Status Check(int64_t id, const Effect& effect) const {
    if (objects_.IsUnused(id)) {
      return effect.is_named ? absl::OkStatus() : Denied(id, "it does not exist");
    }
    const Privileges held = objects_.Of(id);
    std::string_view missing = MissingForRows(effect, held);
    if (effect.is_ended && !effect.keeps_name) {
      missing = (held & privilege::kDrop) == 0 ? "DROP" : "";
    } else if ((effect.is_named || effect.is_altered) && (held & privilege::kAlter) == 0) {
      missing = "ALTER";
    } else if (missing.empty() && (held & privilege::kWriting) == 0) {
      missing = "a privilege to write";
    }
    return missing.empty() ? absl::OkStatus() : Denied(id, StrCat("this needs ", missing));
  }

  const RowTransaction& rows_;
  const LakeRights& rights_;
  const ObjectRights& objects_;
  int64_t new_snapshots_ = 0;
  int64_t next_id_ = 0;  // of the last of them
  std::map<int64_t, Effect> effects_;
  std::map<int64_t, std::string> erased_files_;  // file names by id
};

}  // namespace

absl::Status CheckPrivileges(const RowTransaction& rows, const PermittedRows& permitted) {
  const LakeRights& rights = permitted.rights();
  if (rights.writes_all()) return absl::OkStatus();
  if ((rights.anywhere() & privilege::kWriting) == 0) {
    return absl::PermissionDeniedError("permission denied: you may not write to this lake");
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const ObjectRights> objects, permitted.Objects());
  return PrivilegeCheck(rows, rights, *objects).Run();
}

}  // namespace varve
