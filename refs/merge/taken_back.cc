#include "refs/merge/taken_back.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "catalog/write_notes.h"
#include "lake/access/row_delta.h"
#include "lake/definitions.h"
#include "refs/merge/left_out.h"
#include "refs/merge/object_definition.h"

namespace varve {
namespace {

using Columns = std::map<int64_t, Row>;

// Whether a column of the fork has had another type on the branch.
bool HasRetyped(const BranchChanges& changes, int64_t table, const Columns& of_fork) {
  const ChangedRelation& columns = changes.Of(kColumn);
  return std::ranges::any_of(columns.versions, [&](const ChangedVersion& version) {
    const Row& row = version.row();
    const auto known = of_fork.find(columns.Int(row, "column_id").value_or(-1));
    return columns.OwnerOf(row) == table && known != of_fork.end() &&
           columns.Text(row, "column_type") != columns.Text(known->second, "column_type");
  });
}

absl::Status RemoveAlters(int64_t table, const Columns& of_fork, BranchChanges* changes) {
  for (ChangedRelation& relation : changes->relations) {
    const RelationId id = relation.schema->id;
    const bool is_definition =
        IsPartOfDefinition(*relation.schema) || id == kPartitionColumn || id == kSortExpression;
    if (!is_definition && id != kTableColumnStats) continue;
    std::erase_if(relation.versions, [&](const ChangedVersion& version) {
      const Row& row = version.row();
      return relation.OwnerOf(row) == table &&
             (is_definition || !of_fork.contains(relation.Int(row, "column_id").value_or(-1)));
    });
  }
  return EditActions(changes, [&](int64_t /*snapshot*/, std::vector<Action>* actions) {
    std::erase_if(*actions, [&](const Action& action) {
      return action.operation == Operation::kAlterTable && action.id == table;
    });
  });
}

absl::Status RemoveNamings(int64_t table, BranchChanges* changes) {
  std::set<std::pair<SnapshotId, std::string>> given;
  std::erase_if(changes->Find(kTable)->versions, [&](const ChangedVersion& version) {
    const Naming naming = NamingOf(kTable, version.row());
    if (naming.id == table) given.emplace(naming.begin, naming.name);
    return naming.id == table;
  });
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    std::erase_if(*actions, [&](const Action& action) {
      if (action.operation == Operation::kDropTable) return action.id == table;
      return action.operation == Operation::kCreateTable &&
             given.contains({static_cast<SnapshotId>(snapshot), action.name});
    });
  });
}

}  // namespace

absl::Status RemoveTakenBackDefinitions(const MergeSides& sides, BranchChanges* changes,
                                        ObjectChanges* objects) {
  for (auto& [table, object] : *objects) {
    Acts& acts = object.branch;
    // An undrop gives the table a new row, as a rename does.
    if (object.kind != "table" || (!acts.contains(Act::kAlter) && !acts.contains(Act::kRename))) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition fork, ReadDefinition(sides.fork, table));
    if (!fork.exists()) continue;
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition main, ReadDefinition(sides.main, table));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition branch, ReadDefinition(sides.branch, table));
    if (!main.exists()) continue;
    const bool was_dropped = acts.contains(Act::kDrop);
    if (was_dropped) {
      VARVE_ASSIGN_OR_RETURN(const Acts of_main, ActsSince(*sides.lake, table, sides.ref->base));
      if (branch != fork || of_main.empty()) continue;
      acts.erase(Act::kDrop);
      acts.insert(Act::kAlter);
    }
    if (branch.naming == fork.naming && (was_dropped || main.naming != fork.naming) &&
        acts.erase(Act::kRename) > 0) {
      VARVE_RETURN_IF_ERROR(RemoveNamings(table, changes));
    }
    const Columns columns = fork.Columns();
    if (branch.parts == fork.parts && (was_dropped || main.parts != fork.parts) &&
        acts.erase(Act::kAlter) > 0) {
      object.sheds_steps = was_dropped || HasRetyped(*changes, table, columns);
      VARVE_RETURN_IF_ERROR(RemoveAlters(table, columns, changes));
      object.sheds_definition = true;
      object.MergeByRows("its files and inlined tables may have columns that it has dropped");
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
