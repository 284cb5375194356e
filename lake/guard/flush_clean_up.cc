#include "lake/guard/flush_clean_up.h"

#include <optional>
#include <vector>

#include "base/status.h"
#include "catalog/relation_edits.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

absl::StatusOr<bool> IsEmptyAndSuperseded(const CommitView& commit, const InlinedName& name) {
  if (!name.schema_version.has_value()) return false;
  const RelationRef rows = commit.relations(CommitView::Side::kBefore)
                               .FindByName(InlinedDataName(name.table_id, *name.schema_version));
  if (rows != nullptr) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows,
                           commit.AnyRow(CommitView::Side::kBefore, rows->id, {}, VersionSet::kLive,
                                         [](const VisitedRow&) { return true; }));
    if (has_rows) return false;
  }
  return commit.AnyRow(CommitView::Side::kAfter, kInlinedDataTables, {name.table_id},
                       VersionSet::kLive,
                       [&](const VisitedRow& row) { return row.Key(1) > *name.schema_version; });
}

}  // namespace

absl::StatusOr<bool> IsFlushCleanUp(const CommitView& commit) {
  const RelationEdits& edits = commit.transaction().relation_edits();
  if (commit.adds_snapshot() || !edits.created.empty() || !edits.described.empty() ||
      commit.Empties(kInlinedDataTables)) {
    return false;
  }
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (relation->id != kInlinedDataTables ||
        !commit.transaction().row_changes().Find(relation->id)->added.empty()) {
      return false;
    }
  }
  std::vector<InlinedName> removed;
  VARVE_RETURN_IF_ERROR(commit.ForEachRemovedKey(kInlinedDataTables, [&](const VisitedRow& row) {
    removed.push_back({.table_id = row.Key(0), .schema_version = row.Key(1)});
    return absl::OkStatus();
  }));
  for (const RelationRef& relation : edits.dropped) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value() || !name->schema_version.has_value()) return false;
    VARVE_ASSIGN_OR_RETURN(const bool is_listed,
                           commit.AnyRow(CommitView::Side::kAfter, kInlinedDataTables,
                                         {name->table_id, *name->schema_version}, VersionSet::kLive,
                                         [](const VisitedRow&) { return true; }));
    if (is_listed) return false;
    removed.push_back(*name);
  }
  for (const InlinedName& name : removed) {
    VARVE_ASSIGN_OR_RETURN(const bool is_unused, IsEmptyAndSuperseded(commit, name));
    if (!is_unused) return false;
  }
  return true;
}

}  // namespace varve
