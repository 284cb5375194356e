#include "refs/merge/table_conflicts.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/restore_guard.h"
#include "catalog/snapshot_counters.h"
#include "lake/definitions.h"
#include "lake/inlined_shape.h"
#include "refs/merge/last_merge.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/type_changes.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

bool HasAny(const Acts& acts, const Acts& wanted) {
  return std::ranges::any_of(wanted, [&](Act act) { return acts.contains(act); });
}

// What one side has of a data file of the fork.
struct FileDeletes {
  std::optional<int64_t> delete_file;  // the live one
  std::set<int64_t> inlined;           // positions

  bool operator==(const FileDeletes&) const = default;
};
using DeletesOfFiles = std::map<int64_t, FileDeletes>;

// Of the files in `files`.
absl::Status ReadFileDeletes(const ReadView& view, int64_t table, DeletesOfFiles* files) {
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDeleteFile, {"data_file_id", "delete_file_id"},
                                   {.key_prefix = {Datum::Int64(table)}},
                                   [&](const RowReader& row) {
                                     const auto file = files->find(row.Int(0));
                                     if (file != files->end())
                                       file->second.delete_file = row.Int(1);
                                   }));
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  if (inlined == nullptr) return absl::OkStatus();
  return ForEachRow(view, inlined, {"file_id", "row_id"}, {}, [&](const RowReader& row) {
    const auto file = files->find(row.Int(0));
    if (file != files->end()) file->second.inlined.insert(row.Int(1));
  });
}

// The rows of the other side were not checked against the constraint.
bool SetsNotNull(const ObjectDefinition& fork, const ObjectDefinition& side) {
  return !std::ranges::includes(fork.NotNullColumns(), side.NotNullColumns());
}

class TableComparison {
 public:
  TableComparison(const MergeSides* sides, const Shifts* shifts, int64_t table)
      : sides_(*sides), shifts_(*shifts), table_(table) {}

  void AddChange(const ChangedRelation& relation, const ChangedVersion& version) {
    const Row& row = version.row();
    const auto number = [&](std::string_view column) { return relation.Int(row, column); };
    if (relation.schema->id == kDataFile) {
      if (version.before.has_value()) {
        replaced_.insert(number("data_file_id").value_or(-1));
        return;
      }
      last_new_file_ = std::max(last_new_file_, number("begin_snapshot").value_or(0));
      has_rewritten_file_ |= !number("row_id_start").has_value();
      NoteOwnDelete(number("end_snapshot"));
    } else if (relation.schema->id == kDeleteFile) {
      const int64_t file = number("data_file_id").value_or(-1);
      if (IsOwnFile(file)) {
        NoteOwnDelete(number("begin_snapshot"));
      } else {
        replaced_.insert(file);
      }
    } else if (relation.inlined.has_value() && relation.inlined->has_deletes()) {
      const int64_t file = number("file_id").value_or(-1);
      if (IsOwnFile(file)) {
        NoteOwnDelete(number("begin_snapshot"));
      } else if (version.before.has_value()) {
        replaced_.insert(file);
      } else {
        inlined_deletes_[file].insert(number("row_id").value_or(-1));
      }
    } else if (relation.inlined.has_value() && !version.before.has_value()) {
      // DuckLake 1.1 gives the column another name.
      NoteOwnDelete(number(relation.schema->columns.column(*relation.schema->end_column).name));
    }
  }

  absl::StatusOr<std::string> CompareFiles() const {
    DeletesOfFiles at_fork;
    for (const int64_t file : replaced_) at_fork[file];
    for (const auto& [file, positions] : inlined_deletes_) at_fork[file];
    if (at_fork.empty()) return "";
    DeletesOfFiles on_main = at_fork;
    VARVE_RETURN_IF_ERROR(ReadFileDeletes(sides_.fork, table_, &at_fork));
    VARVE_RETURN_IF_ERROR(ReadFileDeletes(sides_.main, table_, &on_main));
    for (const auto& [file, deletes] : on_main) {
      const std::array key = {Datum::Int64(table_), Datum::Int64(file)};
      const RelationSchema& files = *BuiltinRelationById(kDataFile);
      VARVE_ASSIGN_OR_RETURN(const auto then, sides_.fork.Get(files, key));
      VARVE_ASSIGN_OR_RETURN(const auto now, sides_.main.Get(files, key));
      if (!then.has_value()) continue;  // the branch has only ended a leftover delete file
      if (!now.has_value()) {
        return "main has compacted or emptied a data file that the branch has deleted from";
      }
      if (deletes == at_fork.at(file)) continue;
      if (replaced_.contains(file) || deletes.delete_file != at_fork.at(file).delete_file) {
        return "both sides have deleted from the same data file";
      }
      const auto is_deleted = [&inlined = deletes.inlined](int64_t position) {
        return inlined.contains(position);
      };
      if (std::ranges::any_of(inlined_deletes_.at(file), is_deleted)) {
        return "both sides have deleted or updated the same row of a file";
      }
    }
    return "";
  }

  // The file of an UPDATE has the ids of its rows inside, where no shift reaches them. So has each
  // that the server has written, as in an update of the branch.
  bool HasOwnRowIdsInFiles() const {
    return shifts_.OfRowIds(table_).by != 0 &&
           (has_rewritten_file_ || first_own_delete_ <= last_new_file_);
  }

  bool ends_own_rows() const { return first_own_delete_ < std::numeric_limits<int64_t>::max(); }
  bool adds_files() const { return last_new_file_ >= 0; }

 private:
  bool IsOwnFile(int64_t file) const { return file >= shifts_.Of(Counter::kFileId).first; }
  void NoteOwnDelete(std::optional<int64_t> snapshot) {
    first_own_delete_ = std::min(first_own_delete_, snapshot.value_or(first_own_delete_));
  }

  const MergeSides& sides_;
  const Shifts& shifts_;
  const int64_t table_;
  // Files of the fork: those that the branch has ended or given another delete file, and its
  // inlined deletes.
  std::set<int64_t> replaced_;
  std::map<int64_t, std::set<int64_t>> inlined_deletes_;
  // The rows that the branch has added.
  bool has_rewritten_file_ = false;
  int64_t last_new_file_ = -1;                                      // its begin
  int64_t first_own_delete_ = std::numeric_limits<int64_t>::max();  // the snapshot
};

// Files have the ids of columns inside, also of dropped ones.
absl::StatusOr<int64_t> HighestColumnId(const ReadView& view, int64_t table) {
  int64_t highest = 0;
  VARVE_RETURN_IF_ERROR(CommitView(view.state())
                            .ForEachRow(CommitView::Side::kBefore, kColumn, {table},
                                        VersionSet::kBoth, [&](const VisitedRow& column) {
                                          if (column.begin() <= view.snapshot())
                                            highest = std::max(highest, column.Key(1));
                                          return absl::OkStatus();
                                        }));
  return highest;
}

absl::StatusOr<bool> HaveBothAddedColumns(const MergeSides& sides, int64_t table) {
  VARVE_ASSIGN_OR_RETURN(const int64_t base, HighestColumnId(sides.BaseOf(table), table));
  VARVE_ASSIGN_OR_RETURN(const int64_t branch, HighestColumnId(sides.branch, table));
  VARVE_ASSIGN_OR_RETURN(const int64_t main, HighestColumnId(sides.main, *sides.IdOnMain(table)));
  return branch > base && main > base;
}

// Whether a restore has brought back a column that the base has dropped.
absl::StatusOr<bool> RevivesColumn(const TableState& at_base, const ObjectDefinition& base,
                                   const ObjectDefinition& side) {
  VARVE_ASSIGN_OR_RETURN(const int64_t highest, HighestColumnId(at_base.view, at_base.table));
  const std::map<int64_t, Row> before = base.Columns();
  return std::ranges::any_of(side.Columns(), [&](const auto& column) {
    return column.first <= highest && !before.contains(column.first);
  });
}

// Whether rows may have been stored again, which leaves out dropped columns. No note tells of an
// erasure.
absl::StatusOr<bool> MayRewriteRows(const TableState& from, const TableState& to) {
  VARVE_ASSIGN_OR_RETURN(const StoredDifference stored, CompareStoredRows(from, to));
  return !(stored.begun.empty() && stored.begun_rows.empty()) &&
         !(stored.ended.empty() && stored.changed.empty() && stored.ended_rows.empty());
}

// Empty if a restored column keeps its values.
absl::StatusOr<std::string> CompareRevivedColumns(const MergeSides& sides, int64_t table,
                                                  const ObjectStates& states) {
  if (states.branch.layout == states.main.layout) return "";
  const TableState base{sides.BaseOf(table), table};
  for (const bool by_main : {false, true}) {
    VARVE_ASSIGN_OR_RETURN(const bool revives,
                           RevivesColumn(base, states.base, by_main ? states.main : states.branch));
    if (!revives) continue;
    const TableState other =
        by_main ? TableState{sides.branch, table} : TableState{sides.main, *sides.IdOnMain(table)};
    VARVE_ASSIGN_OR_RETURN(const bool loses_values, MayRewriteRows(base, other));
    if (loses_values) {
      return StrCat(by_main ? "main" : "the branch", " has restored a dropped column, and ",
                    by_main ? "the branch" : "main", " has rewritten rows without it");
    }
  }
  return "";
}

// Empty if the definitions combine with each other. Requires: all three states have the table.
absl::StatusOr<std::string> CompareDefinitions(const MergeSides& sides,
                                               const BranchChanges& changes, int64_t table,
                                               const ObjectStates& states,
                                               const BranchChange& object) {
  const auto& [base, branch, main, rows_of_branch, rows_of_main] = states;
  if (ChangesPartOf(changes, table, HoldsLayout)) {
    VARVE_ASSIGN_OR_RETURN(const bool share_ids, HaveBothAddedColumns(sides, table));
    if (share_ids || main.layout != base.layout) return "both have changed its definition";
  }
  return CompareNamesAndComments(states, object);
}

// One side of a merge, as messages call it.
struct Party {
  std::string_view name;
  const ObjectDefinition& definition;
  RowDifference& rows;
  TableState state;
  SnapshotId after = 0;  // its own snapshots follow this one
};

// Also rows that it has ended again, or only moved: readers convert all that a file holds.
absl::StatusOr<bool> MayHaveStoredRows(const Party& side) {
  VARVE_ASSIGN_OR_RETURN(const bool stores_rows, side.rows.StoresRows());
  if (stores_rows) return true;
  VARVE_ASSIGN_OR_RETURN(const LaterCommits commits,
                         LaterCommits::Read(side.state.view, side.after));
  return commits.MayHaveInserted(side.state.table);
}

// Empty if what `writer` has done to the table is still there under its names after the changes of
// `other`. `is_replaced`: that has another object where the base has the table.
absl::StatusOr<std::string> CompareWrites(const ObjectDefinition& base, const Party& writer,
                                          const Party& other, bool is_replaced) {
  if (is_replaced && writer.definition.HasNameOf(base)) {
    VARVE_ASSIGN_OR_RETURN(const bool changes_rows, writer.rows.ChangesRows());
    if (changes_rows || writer.definition != base) {
      return StrCat(other.name, " has replaced it: ", PathText(base.path),
                    " is another object now");
    }
  }
  if (other.definition.layout == base.layout || other.definition.layout == writer.definition.layout)
    return "";
  if (const std::string narrowed = FindNarrowedColumn(base, other.definition); !narrowed.empty()) {
    VARVE_ASSIGN_OR_RETURN(const bool may_exceed, MayHaveStoredRows(writer));
    if (may_exceed) {
      return StrCat(other.name, " has restored an earlier type of the column ", narrowed,
                    " or narrowed it, and ", writer.name, " has added rows or rewritten them");
    }
  }
  const std::string column = FindReplacedColumn(base, other.definition);
  const std::string change = !column.empty() ? StrCat("replaced the column ", column)
                             : SetsNotNull(base, other.definition) ? "set NOT NULL"
                                                                   : "";
  if (change.empty()) return "";
  VARVE_ASSIGN_OR_RETURN(const bool adds_rows, writer.rows.AddsRows());
  return adds_rows ? StrCat(other.name, " has ", change, ", and ", writer.name, " has added rows")
                   : "";
}

absl::StatusOr<std::string> CompareWrites(MergeStates* all, const BranchChanges& changes,
                                          int64_t table, ObjectStates* states) {
  const MergeSides& sides = all->sides();
  const ObjectDefinition& base = states->base;
  bool has_main_replaced = false;
  bool has_branch_replaced = false;
  if (!states->main.HasNameOf(base)) {
    VARVE_ASSIGN_OR_RETURN(const NameIndex* const names, all->NamesOfMain());
    const std::optional<NamedObject> holder = names->FindByPath(NameSpace::kTableOrView, base.path);
    has_main_replaced = holder.has_value() && holder->id != sides.IdOnMain(table);
  }
  if (!states->branch.HasNameOf(base)) {
    VARVE_ASSIGN_OR_RETURN(const NameIndex* const names, all->NamesOfBranch());
    const std::optional<NamedObject> holder = names->FindByPath(NameSpace::kTableOrView, base.path);
    has_branch_replaced =
        holder.has_value() && holder->id != table &&
        ChangesPartOf(changes, holder->id, [](const RelationSchema&) { return true; });
  }
  const Party branch{"the branch",
                     states->branch,
                     states->rows_of_branch,
                     {sides.branch, table},
                     std::max(sides.BaseOf(table).snapshot(), sides.start)};
  const Party main{"main",
                   states->main,
                   states->rows_of_main,
                   {sides.main, *sides.IdOnMain(table)},
                   std::min(sides.fork.snapshot(), sides.main.last_snapshot())};
  VARVE_ASSIGN_OR_RETURN(std::string reason, CompareWrites(base, branch, main, has_main_replaced));
  if (!reason.empty()) return reason;
  return CompareWrites(base, main, branch, has_branch_replaced);
}

// For a table that one of the three states lacks.
absl::StatusOr<std::string> CompareExistence(ObjectStates* states, const BranchChange& object) {
  constexpr const char* kLost = "main's changes would be lost";
  if (!states->base.exists()) return object.main.contains(Act::kRestore) ? kLost : "";
  if (!states->main.exists()) return "main has dropped it";
  if (states->main != states->base) return kLost;
  VARVE_ASSIGN_OR_RETURN(const bool changes_rows, states->rows_of_main.ChangesRows());
  return changes_rows ? kLost : "";
}

// A restored row has its old id, unless DuckDB has given it another one since.
absl::StatusOr<bool> MayRestoreRows(const MergeSides& sides, const ReadView& side,
                                    int64_t first_new_id, RowDifference* rows) {
  VARVE_ASSIGN_OR_RETURN(const bool has_restored,
                         HasRestoredSince(*side.state(), *sides.fork.state()));
  VARVE_ASSIGN_OR_RETURN(const bool adds_old_rows, rows->MayAddOldRows(first_new_id));
  if (adds_old_rows || !has_restored) return adds_old_rows;
  return rows->StoresRows();
}

// Only the files tell an update from a restore. Where they cannot be read, a restore has brought
// back the same files or inlined rows, which the commit guard refuses twice.
// `ends_own_rows`: the branch may have restored a row that it no longer has.
absl::StatusOr<bool> MayBothRestoreRows(const MergeSides& sides, int64_t table, bool ends_own_rows,
                                        ObjectStates* states) {
  VARVE_ASSIGN_OR_RETURN(const int64_t first_new_id, ReadNextRowId(sides.BaseOf(table), table));
  VARVE_ASSIGN_OR_RETURN(const bool by_main,
                         MayRestoreRows(sides, sides.main, first_new_id, &states->rows_of_main));
  if (!by_main) return false;
  VARVE_ASSIGN_OR_RETURN(const bool by_branch, MayRestoreRows(sides, sides.branch, first_new_id,
                                                              &states->rows_of_branch));
  if (!by_branch && !ends_own_rows) return false;
  VARVE_ASSIGN_OR_RETURN(const auto counts, states->rows_of_branch.Count());
  return counts.has_value();
}

// Empty if the branch's files and inlined rows can follow main's as they are.
absl::StatusOr<std::string> CompareContents(const MergeSides& sides, const BranchChanges& changes,
                                            const Shifts& shifts, int64_t table,
                                            ObjectStates* states, const BranchChange& object) {
  using enum Act;
  if (HasAny(object.branch, {kFlush, kCompact, kRestore, kRepair})) {
    VARVE_ASSIGN_OR_RETURN(const bool is_stored_alike, states->rows_of_main.IsStoredAlike());
    if (!is_stored_alike || states->main.layout != states->base.layout)
      return "rows have moved to other files";
  }
  TableComparison comparison(&sides, &shifts, table);
  for (const ChangedRelation& relation : changes.relations) {
    for (const ChangedVersion& version : relation.versions) {
      if (relation.OwnerOf(version.row()) == table) comparison.AddChange(relation, version);
    }
  }
  if (comparison.HasOwnRowIdsInFiles()) {
    return "the branch may have updated rows that it has inserted, and main has taken their ids";
  }
  if (comparison.adds_files() && !MayKeepFiles(*states, object)) {
    return "main has changed the type of a column, for which the bounds of its files do not hold";
  }
  VARVE_ASSIGN_OR_RETURN(std::string reason, comparison.CompareFiles());
  if (!reason.empty()) return reason;
  VARVE_ASSIGN_OR_RETURN(const bool may_repeat,
                         MayBothRestoreRows(sides, table, comparison.ends_own_rows(), states));
  if (may_repeat) return "both sides may have restored the same rows";
  VARVE_ASSIGN_OR_RETURN(const std::set<std::string> keepable,
                         FindKeepableInlined(sides, *states, table, /*is_squashed=*/false));
  return HasUnkeepableInlined(changes, table, keepable)
             ? "the branch has inlined rows of columns that main has changed"
             : "";
}

}  // namespace

absl::StatusOr<std::string> CompareTable(MergeStates* all, const BranchChanges& changes,
                                         const Shifts& shifts, int64_t table,
                                         BranchChange* object) {
  assert(object->kind == "table");
  const MergeSides& sides = all->sides();
  VARVE_ASSIGN_OR_RETURN(ObjectStates* const states, all->Of(table, object->branch));
  std::string reason;
  if (states->base.exists() && states->branch.exists() && states->main.exists()) {
    VARVE_ASSIGN_OR_RETURN(reason, CompareDefinitions(sides, changes, table, *states, *object));
    if (!reason.empty()) return reason;
    VARVE_ASSIGN_OR_RETURN(reason, CompareRevivedColumns(sides, table, *states));
    object->may_hide_changes = !reason.empty();
    if (!reason.empty()) return reason;
    VARVE_ASSIGN_OR_RETURN(reason, CompareWrites(all, changes, table, states));
  } else {
    VARVE_ASSIGN_OR_RETURN(reason, CompareExistence(states, *object));
  }
  if (!reason.empty() || !object->by_rows.empty()) return reason;
  VARVE_ASSIGN_OR_RETURN(reason, CompareContents(sides, changes, shifts, table, states, *object));
  if (!reason.empty()) object->MergeByRows(object->OnBothSides(reason));
  return "";
}

std::string CompareNamesAndComments(const ObjectStates& states, const BranchChange& object) {
  const auto& [base, branch, main, rows_of_branch, rows_of_main] = states;
  assert(base.exists() && branch.exists() && main.exists());
  if (object.branch.contains(Act::kRename) && !main.HasNameOf(base)) return "both have renamed it";
  for (const ObjectDefinition* const side : {&base, &branch}) {
    for (const auto& [key, row] : side->comments) {
      const std::optional<Row> then = base.Comment(key);
      if (branch.Comment(key) != then && main.Comment(key) != then &&
          main.Comment(key) != branch.Comment(key)) {
        return "both have changed the same comment";
      }
    }
  }
  return "";
}

bool MayKeepFiles(const ObjectStates& states, const BranchChange& object) {
  return !object.sheds_definition && !object.sheds_steps &&
         !ChangesBounds(states.base, states.main);
}

absl::StatusOr<std::set<std::string>> FindKeepableInlined(const MergeSides& sides,
                                                          const ObjectStates& states, int64_t table,
                                                          bool is_squashed) {
  const bool is_altered = states.base.exists() && states.main.layout != states.base.layout;
  const ReadView base = sides.BaseOf(table);
  int64_t published_version = -1;  // main has the inlined tables up to this one under other names
  if (sides.published.contains(table)) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(base.state(), base.snapshot()));
    published_version = counters.schema_version;
  }
  const CommitView branch(sides.branch.state());
  std::set<std::string> keepable;
  const auto add = [&](const VisitedRow& listing) -> absl::Status {
    const std::string_view name = listing.Text("table_name");
    const bool is_of_fork = sides.fork.relations().FindByName(name) != nullptr;
    // Attached clients would not notice a table that a flush has dropped, and that is listed again.
    if (is_of_fork ? sides.main.relations().FindByName(name) == nullptr
                   : is_altered || listing.Key(1) <= published_version) {
      return absl::OkStatus();
    }
    if (is_squashed && !is_of_fork) {
      VARVE_ASSIGN_OR_RETURN(const auto shape, FindInlinedShape(branch, table, listing.Key(1)));
      if (shape.made_at > base.snapshot() && shape.made_for != shape.current) {
        return absl::OkStatus();
      }
    }
    keepable.emplace(name);
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(branch.ForEachRow(CommitView::Side::kBefore, kInlinedDataTables, {table},
                                          VersionSet::kLive, add));
  return keepable;
}

bool HasUnkeepableInlined(const BranchChanges& changes, int64_t table,
                          const std::set<std::string>& keepable) {
  return std::ranges::any_of(changes.relations, [&](const ChangedRelation& relation) {
    const auto is_added = [](const ChangedVersion& row) { return !row.before.has_value(); };
    return relation.inlined.has_value() && relation.inlined->table_id == table &&
           !relation.inlined->has_deletes() && !keepable.contains(relation.schema->name) &&
           (relation.is_created || std::ranges::any_of(relation.versions, is_added));
  });
}

}  // namespace varve
