#include "lake/guard/conflict_rules.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/conflict_history.h"
#include "catalog/snapshot_counters.h"
#include "lake/guard/client_commit.h"
#include "lake/guard/commit_effects.h"
#include "lake/guard/not_null_rules.h"
#include "lake/guard/violation.h"
#include "relations/inlined_names.h"
#include "store/version_cursor.h"
#include "store/version_seeker.h"

namespace varve {
namespace {

constexpr std::string_view kSameFileRule = "same-file";

// A flush moves deletes that the other commit has seen, so the two name no row twice. Refusing
// the pair would starve flushes in a table with frequent small deletes.
bool IsFlushBesideInlinedDelete(Operation a, Operation b) {
  return (a == Operation::kFlushInlined && b == Operation::kInlinedDelete) ||
         (b == Operation::kFlushInlined && a == Operation::kInlinedDelete);
}

// The data files that statements were to end or erase, and that were no longer live. Such a
// statement matches no row, so the commit would succeed without doing what it was meant to.
absl::StatusOr<std::vector<int64_t>> FindMissedFiles(const CommitView& commit) {
  std::vector<int64_t> missed;
  const std::vector<int64_t> named = commit.transaction().history().files_to_remove();
  if (named.empty()) return missed;
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                         ReadCounters(commit.before(), commit.before()->last_snapshot));
  const RelationRef files = commit.relations(CommitView::Side::kBefore).FindById(kDataFile);
  VersionSeeker ids(*commit.before());
  for (const int64_t file : named) {
    if (file >= counters.next_file_id) continue;  // only this commit can have added it
    VARVE_ASSIGN_OR_RETURN(const auto handle, ids.HandleOfId(kDataFile, file));
    if (handle.has_value()) {
      VersionCursor live(*commit.before(), files, VersionSet::kLive, std::string(*handle));
      VARVE_RETURN_IF_ERROR(live.Start());
      if (live.valid()) continue;
    }
    missed.push_back(file);
  }
  return missed;
}

// What a commit does to the definition of a table or view.
struct DefinitionChange {
  RelationId relation = 0;
  bool renames = false;
  bool drops = false;
  bool alters = false;

  // The other has found the object by a name that no longer means it. Asked both ways, so the order
  // of the two commits does not matter. Two renames are left to the invariants of names.
  bool ConflictsWith(const DefinitionChange& other) const {
    return renames && (other.drops || other.alters);
  }
};

class ConflictSearch {
 public:
  explicit ConflictSearch(const CommitView* commit) : commit_(*commit) {}

  absl::Status Run() {
    VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> missed, FindMissedFiles(commit_));
    if (IsOvertaken(commit_)) VARVE_RETURN_IF_ERROR(ReadBothSides(missed));
    for (const CommitEffects& rival : rivals_) {
      VARVE_RETURN_IF_ERROR(CheckDefinitions(rival));
      VARVE_RETURN_IF_ERROR(CheckFlushes(rival));
      for (const Action& mine : mine_.file_actions) VARVE_RETURN_IF_ERROR(CheckFiles(mine, rival));
    }
    for (const int64_t file : missed) {
      if (mine_.only_deletes && WasDeletedWhole(rivals_, file)) continue;
      return StaleCommit(
          kSameFileRule,
          StrCat("data file ", file,
                 " is to be removed, but another commit has compacted or removed it"));
    }
    return absl::OkStatus();
  }

 private:
  // Leaves `rivals_` empty if the commit does nothing that one could conflict with.
  absl::Status ReadBothSides(const std::vector<int64_t>& missed) {
    VARVE_ASSIGN_OR_RETURN(mine_, EffectsOf(commit_));
    VARVE_RETURN_IF_ERROR(CollectDefinitions());
    VARVE_RETURN_IF_ERROR(CollectNotNulls());
    const std::vector<int64_t> files = DataFilesOf(mine_, missed);
    const bool flushes = std::ranges::any_of(
        mine_.objects, [](const auto& entry) { return entry.second.is_flushed(); });
    if (files.empty() && !flushes && definitions_.empty() && without_nulls_.empty())
      return absl::OkStatus();
    absl::StatusOr<std::vector<CommitEffects>> rivals = EffectsOfRivals(commit_, files);
    if (IsMissingFromFeed(rivals.status())) {
      return StaleCommit(kHistoryRule, StrCat("the commits after snapshot ", ClientBase(commit_),
                                              " may have changed the same files or tables, and the "
                                              "change feed no longer has them"));
    }
    VARVE_ASSIGN_OR_RETURN(rivals_, std::move(rivals));
    return absl::OkStatus();
  }

  // The rename of an object that a rival has dropped ends no row, so any new version of an existing
  // object counts.
  absl::Status CollectDefinitions() {
    for (const auto& [id, effect] : mine_.objects) {
      DefinitionChange change = {
          .renames = effect.gains_name, .drops = effect.is_dropped(), .alters = effect.is_altered};
      if (!change.renames && !change.drops && !change.alters) continue;
      for (const RelationId relation : {kTable, kView}) {
        VARVE_ASSIGN_OR_RETURN(const bool exists, Exists(relation, id));
        change.relation = relation;
        if (exists) definitions_.emplace(id, change);
      }
    }
    return absl::OkStatus();
  }

  absl::Status CollectNotNulls() {
    return commit_.ForEachWritten(kColumn, [&](const VisitedRow& column) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(const bool is_at_risk, ForbidsPossibleNulls(commit_, column));
      if (!is_at_risk) return absl::OkStatus();
      VARVE_ASSIGN_OR_RETURN(const bool exists, Exists(kTable, column.Key(0)));
      if (exists) without_nulls_.insert(column.Key(0));
      return absl::OkStatus();
    });
  }

  absl::StatusOr<bool> Exists(RelationId relation, int64_t id) const {
    return commit_.AnyRow(CommitView::Side::kBefore, relation, {id}, VersionSet::kBoth,
                          [](const VisitedRow&) { return true; });
  }

  absl::Status CheckDefinitions(const CommitEffects& rival) const {
    for (const auto& [id, mine] : definitions_) {
      const ObjectEffect theirs = rival.Of(id);
      const DefinitionChange other = {.renames = theirs.loses_name && theirs.gains_name,
                                      .drops = theirs.is_dropped(),
                                      .alters = theirs.is_altered};
      if (!mine.ConflictsWith(other) && !other.ConflictsWith(mine)) continue;
      return StaleCommit("rename",
                         StrCat(BuiltinRelationById(mine.relation)->short_name(), " ", id, " was ",
                                other.drops                      ? "dropped"
                                : other.renames && !mine.renames ? "renamed"
                                                                 : "altered",
                                " by snapshot ", rival.snapshot));
    }
    for (const int64_t table : without_nulls_) {
      if (!rival.Of(table).gains_rows) continue;
      return StaleCommit("not-null",
                         StrCat("snapshot ", rival.snapshot, " inserted rows into table ", table,
                                " that were not checked for NULL"));
    }
    return absl::OkStatus();
  }

  // The new file would repeat rows that the rival has flushed, or bring back those it has deleted.
  absl::Status CheckFlushes(const CommitEffects& rival) const {
    for (const auto& [table, mine] : mine_.objects) {
      const ObjectEffect theirs = rival.Of(table);
      if (!mine.is_flushed() || !(theirs.is_flushed() || theirs.loses_inlined_rows)) continue;
      return StaleCommit(
          kSameFileRule,
          StrCat("snapshot ", rival.snapshot, " flushed or deleted inlined rows of table ", table));
    }
    return absl::OkStatus();
  }

  absl::Status CheckFiles(const Action& mine, const CommitEffects& rival) const {
    for (const Action& theirs : rival.file_actions) {
      if (theirs.id != mine.id || IsFlushBesideInlinedDelete(mine.operation, theirs.operation)) {
        continue;
      }
      const auto shared = std::ranges::find_if(
          theirs.files, [&](int64_t file) { return std::ranges::binary_search(mine.files, file); });
      // If both only delete, the rows of a file that this commit ends are gone either way.
      const bool agree = mine.operation == Operation::kCompactTable &&
                         theirs.operation == Operation::kInlinedDelete && mine_.only_deletes &&
                         rival.only_deletes;
      if (shared == theirs.files.end() || agree) continue;
      const bool is_gone = theirs.operation == Operation::kCompactTable;
      return StaleCommit(kSameFileRule,
                         StrCat("snapshot ", rival.snapshot,
                                is_gone ? " compacted or removed" : " changed the deletes of",
                                " data file ", *shared, " of table ", mine.id));
    }
    return absl::OkStatus();
  }

  const CommitView& commit_;
  CommitEffects mine_;
  std::vector<CommitEffects> rivals_;
  std::map<int64_t, DefinitionChange> definitions_;  // of existing tables and views
  std::set<int64_t> without_nulls_;                  // tables in which it sets NOT NULL
};

}  // namespace

absl::Status CheckConflictsSinceBase(const CommitView& commit) {
  return commit.adds_snapshot() ? ConflictSearch(&commit).Run() : absl::OkStatus();
}

}  // namespace varve
