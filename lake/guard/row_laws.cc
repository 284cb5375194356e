#include "lake/guard/row_laws.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/relation_edits.h"
#include "lake/guard/moved_tables.h"
#include "lake/guard/violation.h"
#include "lake/statistics/inlined_values.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// The rows of a data file, or the deletes of a delete file.
struct CountedFile {
  static CountedFile Of(const VisitedRow& file, std::string_view count) {
    return {.interval = {.begin = file.begin(), .end = file.end()},
            .count = file.Int(count),
            .partial_max = file.Int("partial_max")};
  }
  CountRange At(SnapshotId snapshot) const {
    if (!IsVisible(interval, snapshot)) return {};
    if (count < 0) return {.most = INT64_MAX};
    return {.least = partial_max > static_cast<int64_t>(snapshot) ? 0 : count, .most = count};
  }

  SnapshotInterval interval;
  int64_t count = -1;
  int64_t partial_max = -1;
};

// The rows that a snapshot shows of the changed data files and inlined rows of one table.
class ChangedRowCounter {
 public:
  using Side = CommitView::Side;
  struct Counts {
    CountRange before;           // at the last snapshot before the commit
    CountRange after;            // at that snapshot, after the commit
    CountRange latest;           // at the commit's last snapshot
    bool has_new_files = false;  // that begin with the commit
    bool erases_inlined_rows = false;
  };

  ChangedRowCounter(const CommitView* commit, int64_t table) : commit_(*commit), table_(table) {}

  void AddFile(const VisitedRow* before, const VisitedRow* after) {
    if (before != nullptr) files_before_[before->Key(1)] = CountedFile::Of(*before, "record_count");
    if (after != nullptr) files_after_[after->Key(1)] = CountedFile::Of(*after, "record_count");
  }

  // One that has other deletes, whether or not its own row changes.
  absl::Status AddFile(int64_t file) {
    for (const Side side : {Side::kBefore, Side::kAfter}) {
      VARVE_RETURN_IF_ERROR(commit_.ForEachRow(
          side, kDataFile, {table_, file}, VersionSet::kBoth, [&](const VisitedRow& row) {
            AddFile(side == Side::kBefore ? &row : nullptr, side == Side::kAfter ? &row : nullptr);
            return absl::OkStatus();
          }));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Counts> Count() const {
    const SnapshotId previous = commit_.last_snapshot(Side::kBefore);
    Counts counts;
    VARVE_ASSIGN_OR_RETURN(counts.before, CountFiles(Side::kBefore, previous));
    VARVE_ASSIGN_OR_RETURN(counts.after, CountFiles(Side::kAfter, previous));
    VARVE_ASSIGN_OR_RETURN(counts.latest,
                           CountFiles(Side::kAfter, commit_.last_snapshot(Side::kAfter)));
    counts.has_new_files = std::ranges::any_of(
        files_after_, [&](const auto& file) { return file.second.interval.begin > previous; });
    VARVE_RETURN_IF_ERROR(CountInlinedRows(&counts));
    return counts;
  }

 private:
  absl::StatusOr<CountRange> CountFiles(Side side, SnapshotId snapshot) const {
    const std::map<int64_t, CountedFile>& files =
        side == Side::kBefore ? files_before_ : files_after_;
    CountRange rows;
    if (files.empty()) return rows;
    // A row may be in more than one delete file, and be inlined as well.
    std::map<int64_t, CountRange> deletes;
    const auto add_deletes = [&](int64_t file, const CountRange& more) {
      CountRange& known = deletes[file];
      known = {std::max(known.least, more.least), SaturatingSum(known.most, more.most)};
    };
    VARVE_RETURN_IF_ERROR(commit_.ForEachRow(
        side, kDeleteFile, {table_}, VersionSet::kBoth, [&](const VisitedRow& row) {
          const auto file = files.find(row.Int("data_file_id"));
          if (file == files.end()) return absl::OkStatus();
          CountedFile deleted = CountedFile::Of(row, "delete_count");
          // A flush leaves it out (lake/flushed_deletes.h), and a merge brings several snapshots.
          if (deleted.partial_max < 0 && file->second.partial_max >= 0)
            deleted.partial_max = static_cast<int64_t>(commit_.last_snapshot(side)) - 1;
          add_deletes(file->first, deleted.At(snapshot));
          return absl::OkStatus();
        }));
    for (const auto& [id, file] : files) {
      VARVE_ASSIGN_OR_RETURN(const int64_t inlined, CountInlinedDeletes(side, id, snapshot));
      add_deletes(id, {inlined, inlined});
      const CountRange stored = file.At(snapshot);
      rows.Add({std::max<int64_t>(stored.least - deletes[id].most, 0),
                std::max<int64_t>(stored.most - deletes[id].least, 0)});
    }
    return rows;
  }

  absl::StatusOr<int64_t> CountInlinedDeletes(Side side, int64_t file, SnapshotId snapshot) const {
    const RelationRef inlined = commit_.relations(side).FindByName(InlinedDeleteName(table_));
    if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return 0;
    absl::flat_hash_set<int64_t> positions;
    VARVE_RETURN_IF_ERROR(commit_.ForEachRow(side, inlined->id, {file}, VersionSet::kLive,
                                             [&](const VisitedRow& row) {
                                               if (row.begin() <= snapshot)
                                                 positions.insert(row.Key(1));
                                               return absl::OkStatus();
                                             }));
    return static_cast<int64_t>(positions.size());
  }

  absl::Status CountInlinedRows(Counts* counts) const {
    const auto count = [&](const VisitedRow* row, Side at, CountRange* rows) {
      if (row != nullptr &&
          IsVisible(SnapshotInterval{row->begin(), row->end()}, commit_.last_snapshot(at))) {
        rows->Add({1, 1});
      }
    };
    const auto add = [&](const VisitedRow* before, const VisitedRow* after) {
      counts->erases_inlined_rows |= after == nullptr;
      count(before, Side::kBefore, &counts->before);
      count(after, Side::kBefore, &counts->after);
      count(after, Side::kAfter, &counts->latest);
      return absl::OkStatus();
    };
    const auto is_of_table = [&](const RelationRef& relation) {
      return IsInlinedRowsRelation(*relation) &&
             ParseInlinedName(relation->name)->table_id == table_;
    };
    std::vector<RelationRef> emptied = commit_.transaction().relation_edits().dropped;
    for (const RelationRef& relation : commit_.ChangedRelations()) {
      if (!is_of_table(relation)) continue;
      VARVE_RETURN_IF_ERROR(commit_.ForEachChange(relation->id, add));
      if (commit_.Empties(relation->id)) emptied.push_back(relation);
    }
    for (const RelationRef& relation : emptied) {
      if (!is_of_table(relation)) continue;
      VARVE_RETURN_IF_ERROR(
          commit_.ForEachRow(Side::kBefore, relation->id, {}, VersionSet::kLive,
                             [&](const VisitedRow& row) { return add(&row, nullptr); }));
    }
    return absl::OkStatus();
  }

  const CommitView& commit_;
  const int64_t table_;
  std::map<int64_t, CountedFile> files_before_;  // by id
  std::map<int64_t, CountedFile> files_after_;
};

// The tables that gain a data file which begins in the past, or lose one without a trace.
absl::StatusOr<std::set<int64_t>> TablesWithReplacedRows(const CommitView& commit) {
  absl::flat_hash_set<std::pair<int64_t, int64_t>> unpaired;  // an update is in both visits
  const auto toggle = [&](const VisitedRow& file) {
    const std::pair key(file.Key(0), file.Key(1));
    if (file.begin() <= commit.last_snapshot(CommitView::Side::kBefore) &&
        unpaired.erase(key) == 0) {
      unpaired.insert(key);
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kDataFile, toggle));
  VARVE_RETURN_IF_ERROR(commit.ForEachRemovedKey(kDataFile, toggle));
  std::set<int64_t> tables;
  for (const auto& [table, file] : unpaired) tables.insert(table);
  return tables;
}

// The tables whose inlined rows are erased or updated. A flush whose file the same transaction has
// emptied leaves no other sign.
std::set<int64_t> TablesThatMayFlush(const CommitView& commit) {
  std::vector<RelationRef> relations = commit.transaction().relation_edits().dropped;
  for (const RelationRef& relation : commit.ChangedRelations()) {
    const RowChanges::OfRelation* const rows =
        commit.transaction().row_changes().Find(relation->id);
    if (rows != nullptr && !rows->removed.empty()) relations.push_back(relation);
  }
  std::set<int64_t> tables;
  for (const RelationRef& relation : relations) {
    if (IsInlinedRowsRelation(*relation)) tables.insert(ParseInlinedName(relation->name)->table_id);
  }
  return tables;
}

// The tables of which changes_made lists nothing but compactions and flushes.
absl::StatusOr<std::set<int64_t>> TablesOnlyMaintained(const CommitView& commit) {
  std::set<int64_t> maintained;
  std::set<int64_t> others;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(kSnapshotChanges, [&](const VisitedRow& row) {
    for (const Action& action :
         ParseChangesMade(row.Text("changes_made")).value_or(std::vector<Action>())) {
      if (IsCreation(action.operation)) continue;
      (action.operation >= Operation::kFlushInlined ? maintained : others).insert(action.id);
    }
    return absl::OkStatus();
  }));
  for (const int64_t table : others) maintained.erase(table);
  return maintained;
}

absl::Status RowCountViolation(int64_t table, const CountRange& before, const CountRange& after) {
  const bool grows = after.least > before.most;
  return InvalidCommit(kRowCountRule,
                       StrCat("in table ", table, ", ", grows ? before.most : before.least,
                              " rows are replaced by ", grows ? after.least : after.most),
                       "run each compaction or flush in a transaction of its own");
}

absl::Status CheckEndsOnce(const CommitView& commit, const RelationSchema& relation) {
  const SnapshotId previous = commit.last_snapshot(CommitView::Side::kBefore);
  const auto ends_now = [&](const VisitedRow& row) {
    return !row.is_live() && row.end() > previous;
  };
  bool ends_any = false;
  VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation.id, [&](const VisitedRow& row) {
    ends_any |= ends_now(row);
    return absl::OkStatus();
  }));
  if (!ends_any) return absl::OkStatus();
  return commit.ForEachChange(relation.id, [&](const VisitedRow* before, const VisitedRow* after) {
    if (before == nullptr || after == nullptr || before->end() > previous || !ends_now(*after)) {
      return absl::OkStatus();
    }
    return InvalidCommit(kDeletedTwiceRule,
                         StrCat("a row of ", relation.name, " is ended, but snapshot ",
                                before->end(), " has ended it"));
  });
}

absl::Status CheckPositionsAreNew(const CommitView& commit, const RelationSchema& deletes) {
  return commit.ForEachWritten(deletes.id, [&](const VisitedRow& added) -> absl::Status {
    if (added.begin() <= commit.last_snapshot(CommitView::Side::kBefore)) return absl::OkStatus();
    int times = 0;
    VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kAfter, deletes.id,
                                            {added.Key(0), added.Key(1)}, VersionSet::kLive,
                                            [&](const VisitedRow& /*row*/) {
                                              ++times;
                                              return absl::OkStatus();
                                            }));
    if (times <= 1) return absl::OkStatus();
    return InvalidCommit(kDeletedTwiceRule, StrCat("row ", added.Key(1), " of data file ",
                                                   added.Key(0), " is deleted twice"));
  });
}

}  // namespace

void CountRange::Add(const CountRange& other) {
  least = SaturatingSum(least, other.least);
  most = SaturatingSum(most, other.most);
}

absl::StatusOr<std::map<int64_t, CountRange>> CountGrowth(const CommitView& commit) {
  std::map<int64_t, std::set<int64_t>> files;  // by table
  for (const RelationRef& relation : commit.ChangedRelations()) {
    const std::optional<InlinedName> inlined = ParseInlinedName(relation->name);
    if (inlined.has_value() && IsInlinedRowsRelation(*relation)) {
      files[inlined->table_id];
    } else if (relation->id == kDataFile || relation->id == kDeleteFile ||
               (inlined.has_value() && IsInlinedDeletesRelation(*relation))) {
      VARVE_RETURN_IF_ERROR(commit.ForEachChange(
          relation->id, [&](const VisitedRow* before, const VisitedRow* after) {
            const VisitedRow& row = before != nullptr ? *before : *after;
            files[inlined.has_value() ? inlined->table_id : row.Key(0)].insert(
                inlined.has_value() ? row.Key(0) : row.Int("data_file_id"));
            return absl::OkStatus();
          }));
    }
  }
  std::map<int64_t, CountRange> growth;
  for (const auto& [table, changed] : files) {
    ChangedRowCounter counter(&commit, table);
    for (const int64_t file : changed) VARVE_RETURN_IF_ERROR(counter.AddFile(file));
    VARVE_ASSIGN_OR_RETURN(const ChangedRowCounter::Counts counts, counter.Count());
    growth[table] = {.least = SaturatingSum(counts.latest.least, -counts.before.most),
                     .most = SaturatingSum(counts.latest.most, -counts.before.least)};
  }
  return growth;
}

absl::Status CheckRowCounts(const CommitView& commit) {
  if (!commit.adds_snapshot()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> replaced, TablesWithReplacedRows(commit));
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> maintained, TablesOnlyMaintained(commit));
  std::map<int64_t, ChangedRowCounter> counters;
  for (const int64_t table : replaced) counters.try_emplace(table, &commit, table);
  for (const int64_t table : maintained) counters.try_emplace(table, &commit, table);
  for (const int64_t table : TablesThatMayFlush(commit))
    counters.try_emplace(table, &commit, table);
  if (counters.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(
      commit.ForEachChange(kDataFile, [&](const VisitedRow* before, const VisitedRow* after) {
        const auto counter = counters.find((before != nullptr ? before : after)->Key(0));
        if (counter != counters.end()) counter->second.AddFile(before, after);
        return absl::OkStatus();
      }));
  for (const auto& [table, counter] : counters) {
    VARVE_ASSIGN_OR_RETURN(const ChangedRowCounter::Counts counts, counter.Count());
    if (!counts.erases_inlined_rows && !replaced.contains(table) && !maintained.contains(table)) {
      continue;
    }
    // An expiry takes a dropped table's inlined rows along, which have no end.
    VARVE_ASSIGN_OR_RETURN(
        const bool has_ended,
        commit.AnyRow(CommitView::Side::kBefore, kTable, {table}, VersionSet::kEnded,
                      [](const VisitedRow&) { return true; }));
    VARVE_ASSIGN_OR_RETURN(
        const bool stays, commit.AnyRow(CommitView::Side::kAfter, kTable, {table},
                                        VersionSet::kBoth, [](const VisitedRow&) { return true; }));
    if (has_ended && !stays) continue;
    VARVE_ASSIGN_OR_RETURN(const bool is_moved, MovesTableAway(commit, table));
    if (is_moved && !counts.erases_inlined_rows && !maintained.contains(table)) {
      VARVE_RETURN_IF_ERROR(CheckMoveKeepsPins(commit, table));
      continue;
    }
    // Some clients begin the replacement of files at the new snapshot, which leaves the past with
    // less. None does so in a flush.
    const bool may_leave_less = counts.has_new_files && !counts.erases_inlined_rows;
    if (counts.after.least > counts.before.most ||
        (counts.after.most < counts.before.least && !may_leave_less)) {
      return RowCountViolation(table, counts.before, counts.after);
    }
    if (maintained.contains(table) &&
        (counts.latest.least > counts.before.most || counts.latest.most < counts.before.least)) {
      return RowCountViolation(table, counts.before, counts.latest);
    }
  }
  return absl::OkStatus();
}

absl::Status CheckNothingIsDeletedTwice(const CommitView& commit) {
  if (!commit.adds_snapshot()) return absl::OkStatus();
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (relation->id == kDataFile || IsInlinedRowsRelation(*relation)) {
      VARVE_RETURN_IF_ERROR(CheckEndsOnce(commit, *relation));
    } else if (IsInlinedDeletesRelation(*relation)) {
      VARVE_RETURN_IF_ERROR(CheckPositionsAreNew(commit, *relation));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
