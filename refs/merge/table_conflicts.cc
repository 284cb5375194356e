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
#include "lake/column_rules.h"
#include "lake/definitions.h"
#include "lake/inlined_shape.h"
#include "refs/merge/object_definition.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

bool AreAmong(const Acts& acts, const Acts& allowed) {
  return std::ranges::includes(allowed, acts);
}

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

std::string TypeOf(const Row& column) {
  return AsciiStrToLower(TextOf(*BuiltinRelationById(kColumn), column, "column_type"));
}

// The bounds of a file that begins later are taken for those of doubles.
bool WidensFloat(const ObjectDefinition& fork, const ObjectDefinition& side) {
  const std::map<int64_t, Row> after = side.Columns();
  return std::ranges::any_of(fork.Columns(), [&](const auto& column) {
    return TypeOf(column.second) == "float32" && after.contains(column.first) &&
           TypeOf(after.at(column.first)) != "float32";
  });
}

// Clients only widen types, but a restore can bring back one that the other side's values exceed.
absl::StatusOr<bool> NarrowsType(const ReadView& at_fork, int64_t table,
                                 const ObjectDefinition& fork, const ObjectDefinition& side) {
  const std::map<int64_t, Row> before = fork.Columns();
  for (const auto& [id, column] : side.Columns()) {
    if (!before.contains(id)) continue;
    const std::string from = TypeOf(before.at(id));
    const std::string to = TypeOf(column);
    if (from == to || CheckPromotion("", from, to).ok()) continue;
    const std::array key = {Datum::Int64(table), Datum::Int64(id)};
    VARVE_ASSIGN_OR_RETURN(const std::vector<VersionedRow> earlier,
                           at_fork.Versions(*at_fork.relations().FindById(kColumn), key));
    for (const VersionedRow& version : earlier) {
      if (TypeOf(version.values) == to) return true;
    }
  }
  return false;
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
      has_inlined_rows_ = true;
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

  // The file of an update has the ids of its rows inside, where no shift reaches them.
  bool HasOwnRowIdsInFiles() const {
    return shifts_.OfRowIds(table_).by != 0 && first_own_delete_ <= last_new_file_;
  }

  bool adds_rows() const { return has_inlined_rows_ || last_new_file_ >= 0; }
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
  bool has_inlined_rows_ = false;
  int64_t last_new_file_ = -1;                                      // its begin
  int64_t first_own_delete_ = std::numeric_limits<int64_t>::max();  // the snapshot
};

// Empty if the definitions combine, with each other and with the rows of the other side.
absl::StatusOr<std::string> CompareDefinitions(const MergeSides& sides, int64_t table,
                                               const BranchChange& object, bool adds_rows) {
  using enum Act;
  const Acts defining = {kAlter, kRename, kDrop, kRestore};
  if (!HasAny(object.branch, defining) && !HasAny(object.main, defining)) return "";
  if (HasAny(object.branch, {kDrop, kRestore})) {
    return AreAmong(object.main, {kFlush, kCompact}) ? "" : "main's changes would be lost";
  }
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition fork, ReadDefinition(sides.fork, table));
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition main, ReadDefinition(sides.main, table));
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition branch, ReadDefinition(sides.branch, table));
  if (!main.exists()) return "main has dropped it";
  // Also where main has taken its change back, it has used column ids and ended the fork's rows.
  for (const Act act : {kAlter, kRename}) {
    if (object.branch.contains(act) && HasAny(object.main, {act, kDrop})) {
      return act == kAlter ? "both have changed its definition" : "both have renamed it";
    }
  }
  if (object.main.contains(kInsert) && SetsNotNull(fork, branch)) {
    return "the branch has set NOT NULL, and main has added rows";
  }
  VARVE_ASSIGN_OR_RETURN(const bool is_narrower, NarrowsType(sides.fork, table, fork, main));
  if (adds_rows && is_narrower) {
    return "main has restored an earlier type of a column, and the branch has added rows";
  }
  return adds_rows && SetsNotNull(fork, main)
             ? "main has set NOT NULL, and the branch has added rows"
             : "";
}

// Empty if the branch's files and inlined rows can follow main's as they are.
absl::StatusOr<std::string> CompareContents(const MergeSides& sides, int64_t table,
                                            const BranchChange& object,
                                            const TableComparison& comparison) {
  using enum Act;
  if (HasAny(object.branch, {kFlush, kCompact, kRestore, kRepair}) ||
      HasAny(object.main, {kRestore, kRepair, kDrop})) {
    return "rows have moved to other files";
  }
  if (comparison.HasOwnRowIdsInFiles()) {
    return "the branch may have updated rows that it has inserted, and main has taken their ids";
  }
  VARVE_ASSIGN_OR_RETURN(const bool may_keep_files, MayKeepFiles(sides, table, object));
  if (comparison.adds_files() && !may_keep_files) {
    return "main has changed a column from FLOAT to DOUBLE";
  }
  return comparison.CompareFiles();
}

}  // namespace

absl::Status CompareTable(const MergeSides& sides, const BranchChanges& changes,
                          const Shifts& shifts, int64_t table, BranchChange* object) {
  assert(!object->branch.empty() && !object->main.empty());
  const std::string both = StrCat("changed on both sides (branch: ", ActsText(object->branch),
                                  "; main: ", ActsText(object->main), ")");
  if (object->kind != "table") {
    object->Refuse(both);
    return absl::OkStatus();
  }
  TableComparison comparison(&sides, &shifts, table);
  for (const ChangedRelation& relation : changes.relations) {
    for (const ChangedVersion& version : relation.versions) {
      if (relation.OwnerOf(version.row()) == table) comparison.AddChange(relation, version);
    }
  }
  VARVE_ASSIGN_OR_RETURN(std::string reason,
                         CompareDefinitions(sides, table, *object, comparison.adds_rows()));
  if (!reason.empty()) {
    object->Refuse(StrCat(both, ": ", reason));
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(reason, CompareContents(sides, table, *object, comparison));
  VARVE_ASSIGN_OR_RETURN(const std::set<std::string> keepable,
                         FindKeepableInlined(sides, table, *object, /*is_squashed=*/false));
  if (reason.empty() && HasUnkeepableInlined(changes, table, keepable)) {
    reason = "the branch has inlined rows of columns that main has changed";
  }
  if (!reason.empty()) object->MergeByRows(StrCat(both, ": ", reason));
  return absl::OkStatus();
}

absl::StatusOr<bool> MayKeepFiles(const MergeSides& sides, int64_t table,
                                  const BranchChange& object) {
  if (object.sheds_definition || object.sheds_steps) return false;
  if (!object.main.contains(Act::kAlter)) return true;
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition fork, ReadDefinition(sides.fork, table));
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition main, ReadDefinition(sides.main, table));
  return !WidensFloat(fork, main);
}

absl::StatusOr<std::set<std::string>> FindKeepableInlined(const MergeSides& sides, int64_t table,
                                                          const BranchChange& object,
                                                          bool is_squashed) {
  const bool is_altered = HasAny(object.main, {Act::kAlter, Act::kDrop});
  const CommitView branch(sides.branch.state());
  std::set<std::string> keepable;
  const auto add = [&](const VisitedRow& listing) -> absl::Status {
    const std::string_view name = listing.Text("table_name");
    const bool is_of_fork = sides.fork.relations().FindByName(name) != nullptr;
    // Attached clients would not notice a table that a flush has dropped, and that is listed again.
    if (is_of_fork ? sides.main.relations().FindByName(name) == nullptr : is_altered) {
      return absl::OkStatus();
    }
    if (is_squashed && !is_of_fork) {
      VARVE_ASSIGN_OR_RETURN(const auto shape, FindInlinedShape(branch, table, listing.Key(1)));
      if (shape.made_at > sides.fork.last_snapshot() && shape.made_for != shape.current) {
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
