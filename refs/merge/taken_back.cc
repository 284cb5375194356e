#include "refs/merge/taken_back.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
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

// The snapshot of each undrop of the table, by that of its drop.
using Gaps = std::map<int64_t, int64_t>;

Gaps FindGaps(const ChangedRelation& tables, int64_t table) {
  Gaps gaps;
  std::optional<int64_t> end;
  for (const ChangedVersion& version : tables.versions) {
    if (tables.OwnerOf(version.row()) != table) continue;
    const auto begin = static_cast<int64_t>(version.begin);
    if (end.has_value() && *end < begin) gaps.emplace(*end, begin);
    end = tables.Int(version.row(), "end_snapshot");
  }
  return gaps;
}

// Columns, partitioning and the like last until the undrop replaces them.
absl::Status FillGapsInDefinition(int64_t table, const Gaps& gaps, BranchChanges* changes) {
  for (ChangedRelation& relation : changes->relations) {
    if (!IsPartOfDefinition(*relation.schema) || !relation.schema->end_column) continue;
    for (ChangedVersion& version : relation.versions) {
      if (!version.after.has_value() || relation.OwnerOf(*version.after) != table) continue;
      const auto gap = gaps.find(relation.Int(*version.after, "end_snapshot").value_or(-1));
      if (gap != gaps.end()) {
        version.after->Set(*relation.schema->end_column, Datum::Int64(gap->second));
      }
    }
  }
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    if (std::ranges::count(gaps, snapshot, &Gaps::value_type::second) > 0) {
      actions->push_back({.operation = Operation::kAlterTable, .id = table});
    }
  });
}

// Each drop becomes a rename to NAME@BRANCH, since another table may have had the name meanwhile.
absl::Status FillGapsInNamings(const MergeSides& sides, int64_t table, const Gaps& gaps,
                               BranchChanges* changes) {
  if (gaps.empty()) return absl::OkStatus();  // a retraction leaves none
  ChangedRelation& tables = *changes->Find(kTable);
  std::map<int64_t, Action> renames;
  for (auto version = tables.versions.begin(); version != tables.versions.end(); ++version) {
    const auto gap = gaps.find(tables.Int(version->row(), "end_snapshot").value_or(-1));
    if (gap == gaps.end() || tables.OwnerOf(version->row()) != table) continue;
    Row row = version->row();
    VARVE_ASSIGN_OR_RETURN(NamePath path, NamesOfNaming(sides.branch, NamingOf(kTable, row)));
    const std::string name = StrCat(path.back(), "@", sides.ref->name);
    path.pop_back();
    renames[gap->first] = {.operation = Operation::kCreateTable, .schema_path = path, .name = name};
    SetColumn(*tables.schema, {"table_name", Datum::Bytes(name)}, &row);
    row.Set(*tables.schema->begin_column, Datum::Int64(gap->first));
    row.Set(*tables.schema->end_column, Datum::Int64(gap->second));
    version = tables.versions.insert(version + 1, {.handle = version->handle,
                                                   .begin = static_cast<SnapshotId>(gap->first),
                                                   .after = std::move(row)});
  }
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    for (Action& action : *actions) {
      if (action.operation == Operation::kDropTable && action.id == table &&
          renames.contains(snapshot)) {
        action = renames.at(snapshot);
      }
    }
  });
}

// Turns the drops and undrops of a live table into renames and ALTERs, so that main's rows have a
// table in every snapshot.
absl::Status RemoveDrops(const MergeSides& sides, int64_t table, BranchChanges* changes,
                         BranchChange* object) {
  assert(object->branch.contains(Act::kDrop));
  const Gaps gaps = FindGaps(changes->Of(kTable), table);
  VARVE_RETURN_IF_ERROR(FillGapsInDefinition(table, gaps, changes));
  VARVE_RETURN_IF_ERROR(FillGapsInNamings(sides, table, gaps, changes));
  object->branch.erase(Act::kDrop);
  object->branch.insert(Act::kAlter);
  object->sheds_steps = true;
  object->MergeByRows("it was dropped and restored");
  return absl::OkStatus();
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
    if (!main.exists() || !branch.exists()) continue;
    VARVE_ASSIGN_OR_RETURN(const Acts of_main, ActsSince(*sides.lake, table, sides.ref->base));
    const bool was_dropped = acts.contains(Act::kDrop);
    if (was_dropped) {
      if (of_main.empty() && main == fork) continue;
      VARVE_RETURN_IF_ERROR(RemoveDrops(sides, table, changes, &object));
    }
    if (branch.naming == fork.naming && (was_dropped || main.naming != fork.naming) &&
        acts.erase(Act::kRename) > 0) {
      VARVE_RETURN_IF_ERROR(RemoveNamings(table, changes));
    }
    const Columns columns = fork.Columns();
    if (branch.parts == fork.parts && (was_dropped || main.parts != fork.parts) &&
        acts.erase(Act::kAlter) > 0) {
      object.sheds_steps |= HasRetyped(*changes, table, columns);
      VARVE_RETURN_IF_ERROR(RemoveAlters(table, columns, changes));
      object.sheds_definition = true;
      object.MergeByRows("its files and inlined tables may have columns that it has dropped");
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
