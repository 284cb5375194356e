#include "lake/guard/conflict_rules.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/footprint.h"
#include "lake/guard/client_commit.h"
#include "lake/guard/file_actions.h"
#include "lake/guard/violation.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

bool HoldsFalse(const Datum& value) {
  return value == Datum::Bool(false);
}

// Whether the row sets NOT NULL on a column whose statistics do not rule out a NULL.
absl::StatusOr<bool> ForbidsPossibleNulls(const CommitView& commit, const VisitedRow& column) {
  if (!column.is_live() || !HoldsFalse(column.Value("nulls_allowed"))) return false;
  const auto was_false = [&](RelationId relation, std::string_view flag) {
    return commit.AnyRow(CommitView::Side::kBefore, relation, {column.Key(0), column.Key(1)},
                         VersionSet::kLive,
                         [&](const VisitedRow& row) { return HoldsFalse(row.Value(flag)); });
  };
  VARVE_ASSIGN_OR_RETURN(const bool was_not_null, was_false(kColumn, "nulls_allowed"));
  VARVE_ASSIGN_OR_RETURN(const bool has_no_nulls, was_false(kTableColumnStats, "contains_null"));
  return !was_not_null && !has_no_nulls;
}

// A flush moves deletes that the other commit has seen, so the two name no row twice. The matrix
// refuses the pair, which would starve flushes in a table with frequent small deletes.
bool IsFlushBesideInlinedDelete(Operation a, Operation b) {
  return (a == Operation::kFlushInlined && b == Operation::kInlinedDelete) ||
         (b == Operation::kFlushInlined && a == Operation::kInlinedDelete);
}

absl::StatusOr<bool> ListsOnlyDeletes(const CommitView& commit, SnapshotId snapshot) {
  const auto is_delete = [](const Action& action) {
    return action.operation == Operation::kDelete || action.operation == Operation::kInlinedDelete;
  };
  return commit.AnyRow(
      CommitView::Side::kAfter, kSnapshotChanges, {static_cast<int64_t>(snapshot)},
      VersionSet::kLive, [&](const VisitedRow& row) {
        const Footprint listed =
            Footprint::FromChangesMade(row.Text("changes_made")).value_or(Footprint());
        return !listed.empty() && std::ranges::all_of(listed.actions(), is_delete);
      });
}

// Whether a commit after the client's base has ended the file by deleting all of its rows.
absl::StatusOr<bool> WasDeletedWhole(const CommitView& commit, int64_t table, int64_t file) {
  SnapshotId end = kNoEnd;
  VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kBefore, kDataFile, {table, file},
                                          VersionSet::kEnded, [&](const VisitedRow& row) {
                                            end = row.end();
                                            return absl::OkStatus();
                                          }));
  if (IsCurrent(end) || end <= ClientBase(commit)) return false;
  return ListsOnlyDeletes(commit, end);
}

Footprint FootprintOfAction(Action action) {
  Footprint footprint;
  footprint.Add(std::move(action));
  return footprint;
}

class ConflictSearch {
 public:
  explicit ConflictSearch(const CommitView* commit)
      : commit_(*commit), previous_(ClientBase(*commit)) {}

  absl::Status Run() {
    VARVE_ASSIGN_OR_RETURN(file_actions_, FileActionsOf(commit_));
    VARVE_RETURN_IF_ERROR(CollectRenames(kTable, Operation::kRenameTable));
    VARVE_RETURN_IF_ERROR(CollectRenames(kView, Operation::kRenameView));
    VARVE_RETURN_IF_ERROR(CollectNotNulls());
    if (file_actions_.empty() && definitions_.empty() && !sets_not_null_) return absl::OkStatus();
    // ConflictHistory has made sure that none of these rows has expired.
    std::string first;
    AppendIntHandle(static_cast<int64_t>(previous_ + 1), &first);
    return commit_.ForEachRowInRange(CommitView::Side::kBefore, kSnapshotChanges, first, "",
                                     VersionSet::kLive,
                                     [this](const VisitedRow& row) { return CheckRival(row); });
  }

 private:
  // The rename of a dropped object looks like a creation, so both count: no rival knows a new id.
  absl::Status CollectRenames(RelationId relation, Operation rename) {
    return commit_.ForEachWritten(relation, [&](const VisitedRow& row) {
      if (row.is_live()) {
        definitions_.Add({.operation = rename, .id = row.Key(0), .name = StrCat(row.Key(0))});
      }
      return absl::OkStatus();
    });
  }

  absl::Status CollectNotNulls() {
    return commit_.ForEachWritten(kColumn, [&](const VisitedRow& column) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(const bool is_at_risk, ForbidsPossibleNulls(commit_, column));
      if (is_at_risk) {
        definitions_.RelyOnNoInsert({.operation = Operation::kAlterTable, .id = column.Key(0)});
        sets_not_null_ = true;
      }
      return absl::OkStatus();
    });
  }

  absl::Status CheckRival(const VisitedRow& changes) {
    const SnapshotId rival = changes.begin();
    if (rival > commit_.before()->last_snapshot) return absl::OkStatus();  // written ahead
    const Footprint listed =
        Footprint::FromChangesMade(changes.Text("changes_made")).value_or(Footprint());
    VARVE_RETURN_IF_ERROR(CheckDefinitions(listed, rival));
    for (const Action& mine : file_actions_) {
      const auto may_meet = [&](const Action& theirs) {
        return theirs.id == mine.id && TouchesFiles(theirs.operation);
      };
      if (listed.empty() || std::ranges::any_of(listed.actions(), may_meet)) {
        VARVE_RETURN_IF_ERROR(CheckFiles(mine, rival));
      }
    }
    previous_ = rival;
    return absl::OkStatus();
  }

  absl::Status CheckDefinitions(const Footprint& listed, SnapshotId rival) const {
    Footprint by_id;  // names and schemas are checked by invariants
    for (const Action& theirs : listed.actions()) {
      if (!IsCreation(theirs.operation) && theirs.operation != Operation::kDropSchema) {
        by_id.Add(theirs);
      }
    }
    const std::optional<Conflict> conflict = definitions_.ConflictWith(by_id);
    if (!conflict.has_value()) return absl::OkStatus();
    const std::string object = ObjectText(conflict->theirs);
    if (IsRename(conflict->mine.operation)) {
      return StaleCommit(
          "rename",
          StrCat(object, " was ", IsDrop(conflict->theirs.operation) ? "dropped" : "altered",
                 " by snapshot ", rival));
    }
    return StaleCommit("not-null", StrCat("snapshot ", rival, " inserted rows into ", object,
                                          " that were not checked for NULL"));
  }

  absl::Status CheckFiles(const Action& mine, SnapshotId rival) const {
    const ReadView latest(commit_.before(), commit_.before()->last_snapshot);
    const absl::StatusOr<std::vector<Action>> actions =
        FileActionsBetween(latest, previous_, rival, mine);
    if (absl::IsOutOfRange(actions.status()) || absl::IsNotFound(actions.status())) {
      return StaleCommit(kHistoryRule,
                         StrCat("snapshot ", rival, " may have changed the same files of table ",
                                mine.id, ", and its list of files has expired"));
    }
    VARVE_RETURN_IF_ERROR(actions.status());
    for (const Action& theirs : *actions) {
      if (IsFlushBesideInlinedDelete(mine.operation, theirs.operation) ||
          !FootprintOfAction(mine).ConflictWith(FootprintOfAction(theirs)).has_value()) {
        continue;
      }
      if (mine.operation == Operation::kCompactTable &&
          theirs.operation == Operation::kInlinedDelete) {
        VARVE_ASSIGN_OR_RETURN(const bool agree, BothOnlyDelete(rival));
        if (agree) continue;
      }
      const bool is_gone = theirs.operation == Operation::kCompactTable;
      return StaleCommit(
          "same-file",
          StrCat("snapshot ", rival, is_gone ? " compacted or removed" : " changed the deletes of",
                 " data file ", theirs.files.front(), " of table ", mine.id));
    }
    return absl::OkStatus();
  }

  // Then ending a file agrees with the rival's inlined deletes: the rows are gone either way.
  absl::StatusOr<bool> BothOnlyDelete(SnapshotId rival) const {
    VARVE_ASSIGN_OR_RETURN(const bool theirs, ListsOnlyDeletes(commit_, rival));
    if (!theirs) return false;
    return ListsOnlyDeletes(commit_, commit_.last_snapshot(CommitView::Side::kAfter));
  }

  const CommitView& commit_;
  SnapshotId previous_;  // the last snapshot that is known not to conflict
  std::vector<Action> file_actions_;
  Footprint definitions_;
  bool sets_not_null_ = false;
};

}  // namespace

absl::Status DropRedundantDeletes(RowTransaction* transaction) {
  const CommitView commit(transaction);
  if (!IsOvertaken(commit)) return absl::OkStatus();
  const SnapshotId snapshot = commit.last_snapshot(CommitView::Side::kAfter);
  VARVE_ASSIGN_OR_RETURN(const bool only_deletes, ListsOnlyDeletes(commit, snapshot));
  if (!only_deletes) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value() || !name->has_deletes() || !relation->begin_column.has_value()) continue;
    std::vector<std::string> handles;
    VARVE_RETURN_IF_ERROR(
        commit.ForEachWritten(relation->id, [&](const VisitedRow& row) -> absl::Status {
          VARVE_ASSIGN_OR_RETURN(const bool is_gone,
                                 WasDeletedWhole(commit, name->table_id, row.Key(0)));
          if (is_gone && row.begin() == snapshot) handles.emplace_back(row.version().handle);
          return absl::OkStatus();
        }));
    for (const std::string& handle : handles) {
      VARVE_RETURN_IF_ERROR(transaction->Delete(relation, {.handle = handle, .begin = snapshot}));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckConflictsSinceBase(const CommitView& commit) {
  return IsOvertaken(commit) ? ConflictSearch(&commit).Run() : absl::OkStatus();
}

}  // namespace varve
