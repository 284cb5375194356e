#include "refs/merge/taken_back.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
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

// The snapshots without a table, and its versions around them.
struct DropGap {
  int64_t drop = 0;
  int64_t undrop = 0;
  ChangedVersion before;
  ChangedVersion after;
};

// A drop that was retracted leaves none.
std::vector<DropGap> FindGaps(const ChangedRelation& tables, int64_t table) {
  std::vector<DropGap> gaps;
  const ChangedVersion* last = nullptr;
  for (const ChangedVersion& version : tables.versions) {
    if (tables.OwnerOf(version.row()) != table) continue;
    const auto begin = static_cast<int64_t>(version.begin);
    const int64_t end =
        last == nullptr ? begin : tables.Int(last->row(), "end_snapshot").value_or(begin);
    if (end < begin) gaps.push_back({end, begin, *last, version});
    last = &version;
  }
  return gaps;
}

// Columns, partitioning and the like last until the undrop replaces them.
absl::Status FillGapInDefinition(int64_t table, const DropGap& gap, BranchChanges* changes) {
  for (ChangedRelation& relation : changes->relations) {
    if (!IsPartOfDefinition(*relation.schema) || !relation.schema->end_column) continue;
    for (ChangedVersion& version : relation.versions) {
      if (!version.after.has_value() || relation.OwnerOf(*version.after) != table) continue;
      if (relation.Int(*version.after, "end_snapshot") == gap.drop) {
        version.after->Set(*relation.schema->end_column, Datum::Int64(gap.undrop));
      }
    }
  }
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    if (snapshot == gap.undrop) {
      actions->push_back({.operation = Operation::kAlterTable, .id = table});
    }
  });
}

// Lets a schema and those around it last until a snapshot, if the branch has dropped them before.
absl::Status KeepSchemaUntil(int64_t schema, int64_t until, BranchChanges* changes) {
  ChangedRelation* const schemas = changes->Find(kSchema);
  if (schemas == nullptr) return absl::OkStatus();
  const auto dropped = std::ranges::find_if(schemas->versions, [&](const ChangedVersion& version) {
    return version.after.has_value() && schemas->OwnerOf(*version.after) == schema &&
           schemas->Int(*version.after, "end_snapshot").value_or(until) < until;
  });
  if (dropped == schemas->versions.end()) return absl::OkStatus();
  dropped->after->Set(*schemas->schema->end_column, Datum::Int64(until));
  VARVE_RETURN_IF_ERROR(EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    std::erase_if(*actions, [&](const Action& action) {
      return action.operation == Operation::kDropSchema && action.id == schema;
    });
    if (snapshot == until) actions->push_back({.operation = Operation::kDropSchema, .id = schema});
  }));
  return KeepSchemaUntil(NamingOf(kSchema, *dropped->after).schema, until, changes);
}

// Adds a version like `like` that is called NAME@BRANCH, since another table may have had the name.
absl::Status AddInterimNaming(const MergeSides& sides, const ChangedVersion& like, int64_t begin,
                              int64_t end, BranchChanges* changes) {
  if (begin == end) return absl::OkStatus();
  ChangedRelation& tables = *changes->Find(kTable);
  Row row = like.row();
  const Naming naming = NamingOf(kTable, row);
  Action rename{.operation = Operation::kCreateTable,
                .name = StrCat(naming.name, "@", sides.ref->name)};
  VARVE_ASSIGN_OR_RETURN(rename.schema_path, NamesOfNaming(sides.branch, naming));
  rename.schema_path.pop_back();
  SetColumn(*tables.schema, {"table_name", Datum::Bytes(rename.name)}, &row);
  row.Set(*tables.schema->begin_column, Datum::Int64(begin));
  row.Set(*tables.schema->end_column, Datum::Int64(end));
  tables.versions.push_back(
      {.handle = like.handle, .begin = static_cast<SnapshotId>(begin), .after = std::move(row)});
  std::ranges::sort(tables.versions, {}, [](const ChangedVersion& version) {
    return std::tie(version.handle, version.begin);
  });
  VARVE_RETURN_IF_ERROR(KeepSchemaUntil(naming.schema, end, changes));
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    if (snapshot != begin) return;
    std::erase_if(*actions, [&](const Action& action) {
      return action.operation == Operation::kDropTable && action.id == naming.id;
    });
    actions->push_back(rename);
  });
}

// The drop becomes a rename. A schema comes back under a new id, and the table then moves into it.
absl::Status FillGapInNamings(const MergeSides& sides, const DropGap& gap, BranchChanges* changes) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> schema,
                         LastNaming(sides.branch, NamingOf(kTable, gap.after.row()).schema));
  const int64_t moved =
      std::clamp(static_cast<int64_t>(schema.value_or(Naming()).begin), gap.drop, gap.undrop);
  VARVE_RETURN_IF_ERROR(AddInterimNaming(sides, gap.before, gap.drop, moved, changes));
  return AddInterimNaming(sides, gap.after, moved, gap.undrop, changes);
}

// Turns the drops and undrops of a live table into renames and ALTERs, so that main's rows have a
// table in every snapshot.
absl::Status RemoveDrops(const MergeSides& sides, int64_t table, BranchChanges* changes,
                         BranchChange* object) {
  assert(object->branch.contains(Act::kDrop));
  for (const DropGap& gap : FindGaps(changes->Of(kTable), table)) {
    VARVE_RETURN_IF_ERROR(FillGapInDefinition(table, gap, changes));
    VARVE_RETURN_IF_ERROR(FillGapInNamings(sides, gap, changes));
  }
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
