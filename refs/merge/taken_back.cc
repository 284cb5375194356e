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

// `columns`: those that stay.
void RemoveLayouts(int64_t table, const Columns& columns, BranchChanges* changes) {
  for (ChangedRelation& relation : changes->relations) {
    const RelationId id = relation.schema->id;
    const bool is_layout = HoldsLayout(*relation.schema);
    if (!is_layout && id != kTableColumnStats && id != kColumnTag) continue;
    std::erase_if(relation.versions, [&](const ChangedVersion& version) {
      const Row& row = version.row();
      return relation.OwnerOf(row) == table &&
             (is_layout || !columns.contains(relation.Int(row, "column_id").value_or(-1)));
    });
  }
}

// Also those of columns that main has dropped.
void RemoveMootComments(int64_t table, const ObjectStates& states, bool was_dropped,
                        BranchChanges* changes) {
  const Columns of_base = states.base.Columns();
  const Columns of_main = states.main.Columns();
  for (ChangedRelation& relation : changes->relations) {
    if (!HoldsComments(relation.schema->id)) continue;
    std::erase_if(relation.versions, [&](const ChangedVersion& version) {
      if (relation.OwnerOf(version.row()) != table) return false;
      const int64_t column = relation.schema->id == kColumnTag
                                 ? relation.Int(version.row(), "column_id").value_or(-1)
                                 : -1;
      const std::string key = KeyOfComment(*relation.schema, version.row());
      const std::optional<Row> base = states.base.Comment(key);
      const std::optional<Row> branch = states.branch.Comment(key);
      const std::optional<Row> main = states.main.Comment(key);
      return (of_base.contains(column) && !of_main.contains(column)) ||
             ((was_dropped || main != base) && (branch == base || branch == main));
    });
  }
}

absl::Status RemoveAlters(int64_t table, const ObjectStates& states, bool was_dropped,
                          BranchChanges* changes, BranchChange* object) {
  const auto& [base, branch, main, rows_of_branch, rows_of_main] = states;
  RemoveMootComments(table, states, was_dropped, changes);
  if (ChangesPartOf(*changes, table, HoldsLayout) && (was_dropped || main.layout != base.layout) &&
      (branch.layout == base.layout || branch.layout == main.layout)) {
    object->sheds_steps |=
        branch.layout != base.layout || HasRetyped(*changes, table, base.Columns());
    RemoveLayouts(table, branch.Columns(), changes);
    object->sheds_definition = true;
    object->MergeByRows("its files and inlined tables may have columns that it has dropped");
  }
  if (ChangesPartOf(*changes, table, IsPartOfDefinition)) return absl::OkStatus();
  object->branch.erase(Act::kAlter);
  return EditActions(changes, [&](int64_t /*snapshot*/, std::vector<Action>* actions) {
    std::erase_if(*actions, [&](const Action& action) {
      return action.id == table && (action.operation == Operation::kAlterTable ||
                                    action.operation == Operation::kAlterView);
    });
  });
}

absl::Status RemoveNamings(const NamedObject& object, BranchChanges* changes) {
  assert(object.relation == kTable || object.relation == kView);
  std::set<std::pair<SnapshotId, std::string>> given;
  std::erase_if(changes->Find(object.relation)->versions, [&](const ChangedVersion& version) {
    const Naming naming = NamingOf(object.relation, version.row());
    if (naming.id == object.id) given.emplace(naming.begin, naming.name);
    return naming.id == object.id;
  });
  const bool is_table = object.relation == kTable;
  const Operation create = is_table ? Operation::kCreateTable : Operation::kCreateView;
  const Operation drop = is_table ? Operation::kDropTable : Operation::kDropView;
  return EditActions(changes, [&](int64_t snapshot, std::vector<Action>* actions) {
    std::erase_if(*actions, [&](const Action& action) {
      if (action.operation == drop) return action.id == object.id;
      return action.operation == create &&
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

// From the first to the last snapshot after `base` that changes the table's definition, as its drop
// and its undrop do.
std::optional<SnapshotInterval> FindRedefinitions(const BranchChanges& changes, int64_t table,
                                                  SnapshotId base) {
  std::set<SnapshotId> snapshots;
  for (const ChangedRelation& relation : changes.relations) {
    const RelationSchema& schema = *relation.schema;
    if ((!IsPartOfDefinition(schema) && schema.id != kTable) || !schema.end_column) continue;
    for (const ChangedVersion& version : relation.versions) {
      if (relation.OwnerOf(version.row()) != table) continue;
      const auto end =
          static_cast<SnapshotId>(relation.Int(version.row(), "end_snapshot").value_or(0));
      for (const SnapshotId change : {version.begin, end}) {
        if (change > base) snapshots.insert(change);
      }
    }
  }
  if (snapshots.empty()) return std::nullopt;
  return SnapshotInterval{*snapshots.begin(), *snapshots.rbegin() + 1};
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

absl::Status RemoveTakenBackDefinitions(MergeStates* all, BranchChanges* changes,
                                        ObjectChanges* objects) {
  for (auto& [id, object] : *objects) {
    Acts& acts = object.branch;
    // An undrop gives the table a new row, as a rename does.
    const bool has_parts =
        object.kind == "table" || (object.kind == "view" && !acts.contains(Act::kDrop));
    if (!has_parts || (!acts.contains(Act::kAlter) && !acts.contains(Act::kRename))) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const bool may_have_changed, all->MayHaveChangedOnMain(id));
    if (!may_have_changed) continue;
    VARVE_ASSIGN_OR_RETURN(ObjectStates* const states, all->Of(id, acts));
    const auto& [base, branch, main, rows_of_branch, rows_of_main] = *states;
    if (!base.exists() || !main.exists() || !branch.exists()) continue;
    const bool was_dropped = acts.contains(Act::kDrop);
    if (was_dropped) {
      VARVE_ASSIGN_OR_RETURN(const bool is_stored_alike, states->rows_of_main.IsStoredAlike());
      if (is_stored_alike && main == base && !all->sides().published.contains(id)) continue;
      if (all->sides().keeps_steps && branch.layout == base.layout &&
          !HasRetyped(*changes, id, base.Columns())) {
        object.joined_steps = FindRedefinitions(*changes, id, all->sides().BaseOf(id).snapshot());
      }
      VARVE_RETURN_IF_ERROR(RemoveDrops(all->sides(), id, changes, &object));
    }
    VARVE_ASSIGN_OR_RETURN(const auto then, LastNaming(all->sides().BaseOf(id), id));
    VARVE_ASSIGN_OR_RETURN(const auto now, LastNaming(all->sides().branch, id));
    const bool is_in_new_schema = was_dropped && then->schema != now->schema;
    if (!is_in_new_schema && (branch.HasNameOf(base) || branch.HasNameOf(main)) &&
        (was_dropped || !main.HasNameOf(base)) && acts.erase(Act::kRename) > 0) {
      VARVE_RETURN_IF_ERROR(RemoveNamings({base.relation, id}, changes));
    }
    if (acts.contains(Act::kAlter)) {
      VARVE_RETURN_IF_ERROR(RemoveAlters(id, *states, was_dropped, changes, &object));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
