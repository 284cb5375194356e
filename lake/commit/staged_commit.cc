#include "lake/commit/staged_commit.h"

#include <algorithm>
#include <cassert>
#include <string>
#include <vector>

#include "base/status.h"
#include "catalog/row_changes.h"
#include "relations/handle.h"

namespace varve {
namespace {

absl::Status MirrorRelations(const Commit& commit, RowTransaction* rows) {
  const RelationDirectory& before = *commit.base().directory;
  if (&before == &commit.directory()) return absl::OkStatus();
  for (const RelationRef& relation : before.relations()) {
    if (commit.directory().FindById(relation->id) == nullptr) {
      VARVE_RETURN_IF_ERROR(rows->DropRelation(relation));
    }
  }
  for (const RelationRef& relation : commit.directory().relations()) {
    if (before.FindById(relation->id) == nullptr) {
      VARVE_RETURN_IF_ERROR(
          rows->CreateRelation(relation->name, relation->columns.columns(), {}).status());
    }
  }
  return absl::OkStatus();
}

absl::Status MirrorGroup(const VersionGroup& group, RowTransaction* rows) {
  const RelationRef relation = rows->FindRelation(group.relation()->name);
  if (relation == nullptr) return absl::OkStatus();
  for (const GroupVersion& version : group.versions()) {
    if (version.stored && (version.erased || version.changed)) {
      const std::string handle = group.HandleOf(version);
      VARVE_RETURN_IF_ERROR(rows->Delete(relation, {.handle = handle, .begin = version.begin}));
    }
  }
  for (const GroupVersion& version : group.versions()) {
    if (!version.erased && (version.changed || !version.stored)) {
      VARVE_ASSIGN_OR_RETURN(const Row row, group.RowOf(version));
      VARVE_RETURN_IF_ERROR(rows->Insert(relation, row.values()));
    }
  }
  return absl::OkStatus();
}

absl::Status CopyNewRelations(const RowTransaction& rows, Commit* commit) {
  if (rows.directory() == rows.base().state()->directory) return absl::OkStatus();
  for (const RelationRef& relation : rows.directory()->relations()) {
    if (relation->dynamic && commit->directory().FindByName(relation->name) == nullptr) {
      VARVE_RETURN_IF_ERROR(commit->CreateRelation(*relation).status());
    }
  }
  return absl::OkStatus();
}

absl::Status CopyRow(const RelationRef& relation, std::string_view name,
                     const RowChanges::AddedRow& row, Commit* commit) {
  VARVE_ASSIGN_OR_RETURN(
      VersionGroup* const group,
      commit->Group(relation, std::string(HandleWithoutOrdinal(*relation, name)), 0));
  std::vector<GroupVersion>& versions = *group->mutable_versions();
  const auto same = std::ranges::find_if(versions, [&](const GroupVersion& version) {
    return !version.erased && version.begin == row.interval.begin;
  });
  if (same == versions.end()) {
    group->Insert(row.interval, std::string(row.payload));
  } else {
    assert(same->end == row.interval.end);
    same->changed = true;
    same->SetPayload(std::string(row.payload));
  }
  return absl::OkStatus();
}

// An update is a removal too, but leaves a row with the handle.
absl::Status CopyRemoval(const RowChanges::OfRelation& changes, const RelationRef& relation,
                         std::string_view name, SnapshotId begin, Commit* commit) {
  const std::string_view handle = HandleWithoutOrdinal(*relation, name);
  if (changes.HasRow(handle)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(VersionGroup* const group,
                         commit->Group(relation, std::string(handle), 0));
  return group->Erase(begin);
}

}  // namespace

absl::Status MirrorCommit(const Commit& commit, RowTransaction* rows) {
  assert(commit.is_first() && rows->base().csn() == commit.base().csn && !rows->has_changes());
  VARVE_RETURN_IF_ERROR(MirrorRelations(commit, rows));
  for (const auto& group : commit.groups()) VARVE_RETURN_IF_ERROR(MirrorGroup(*group, rows));
  return absl::OkStatus();
}

absl::Status CopyCorrections(const RowTransaction& rows, uint64_t savepoint, Commit* commit) {
  VARVE_RETURN_IF_ERROR(CopyNewRelations(rows, commit));
  for (const auto& [id, changes] : rows.row_changes().relations()) {
    const RelationRef relation = commit->directory().FindByName(changes.relation->name);
    for (const auto& [name, row] : changes.added) {
      if (row.is_there() && row.added >= savepoint) {
        VARVE_RETURN_IF_ERROR(CopyRow(relation, name, row, commit));
      } else if (row.IsThere(savepoint) && !row.is_there()) {
        VARVE_RETURN_IF_ERROR(CopyRemoval(changes, relation, name, row.interval.begin, commit));
      }
    }
    for (const auto& [key, version] : changes.removed) {
      if (version.removed < savepoint) continue;
      VARVE_RETURN_IF_ERROR(
          CopyRemoval(changes, relation, HandleOfVersionKey(key), BeginOfVersionKey(key), commit));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
