#include "lake/guard/invariants.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/relation_edits.h"
#include "lake/access/row_delta.h"
#include "lake/guard/invariant_parts.h"
#include "lake/verify/predicates.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// No invariant depends on these rows, so their old values need not be read.
bool IsLeafRelation(RelationId relation) {
  switch (relation) {
    case kFileColumnStats:
    case kFileVariantStats:
    case kFilePartitionValue:
    case kFilesScheduledForDeletion: return true;
    default: return false;
  }
}

// A row that one commit adds and ends. No reader meets it.
bool IsNeverVisible(const ChangedRow& change) {
  return change.before == nullptr && change.after->begin() == change.after->end();
}

// The changes of one relation.
class RelationPass {
 public:
  // `is_partial`: the commit is one piece of a snapshot, and its rows are judged one by one.
  RelationPass(InvariantCheck* check, const RelationSchema* relation, bool is_partial)
      : check_(*check),
        relation_(*relation),
        is_partial_(is_partial),
        inlined_(relation->dynamic ? ParseInlinedName(relation->name) : std::nullopt),
        mandatory_(MandatoryColumnsOf(*relation)),
        counters_(CounterColumnsOf(*relation)) {}

  absl::Status Run() {
    const CommitView& commit = check_.commit();
    if (IsLeafRelation(relation_.id) || IsFlushed()) {
      return commit.ForEachWritten(relation_.id,
                                   [&](const VisitedRow& row) { return Visit({.after = &row}); });
    }
    if (commit.Empties(relation_.id)) {
      VARVE_RETURN_IF_ERROR(
          commit.ForEachRow(CommitView::Side::kBefore, relation_.id, {}, VersionSet::kBoth,
                            [&](const VisitedRow& row) { return Visit({.before = &row}); }));
    }
    return commit.ForEachChange(relation_.id,
                                [&](const VisitedRow* before, const VisitedRow* after) {
                                  return Visit({.before = before, .after = after});
                                });
  }

 private:
  // Inlined rows are only erased, by a commit that may erase any of them.
  bool IsFlushed() {
    return inlined_.has_value() && !inlined_->has_deletes() &&
           check_.commit().transaction().row_changes().Find(relation_.id)->added.empty() &&
           ReplacesRowsOf(&check_, inlined_->table_id);
  }

  absl::Status Visit(const ChangedRow& change) {
    if (check_.is_done() || IsNeverVisible(change)) return absl::OkStatus();
    if (change.after != nullptr && !change.only_ends()) {
      check_.Require(*change.after, [&](LakeSide* lake, const VisitedRow& row) {
        InspectColumnValues(lake, row);
        InspectValues(lake, row);
      });
      if (!is_partial_ && MayRepeatKey(change)) check_.Require(*change.after, InspectKey);
    }
    if (is_partial_) return absl::OkStatus();
    Dispatch(change);
    if (IsAsGoodAsErased(change)) Dispatch({.before = change.before});
    return absl::OkStatus();
  }

  // A file or an inlined row that gets an end in the past, before all its retained snapshots.
  // Queries leave it out from then on.
  bool IsAsGoodAsErased(const ChangedRow& change) {
    return change.before != nullptr && change.after != nullptr &&
           change.after->end() <= check_.before().last_snapshot() &&
           change.after->end() < change.before->end() && HoldsTableContents(relation_) &&
           !check_.after().IsShown(LifetimeOf(*change.after));
  }

  void InspectColumnValues(LakeSide* lake, const VisitedRow& row) const {
    if (relation_.dynamic) return;
    for (const size_t column : mandatory_) {
      if (row.Value(column).is_null()) {
        lake->Report(Rule::kMissingValue,
                     StrCat(RowLabel(row), " has no ", relation_.columns.column(column).name));
      }
    }
    for (const size_t column : counters_) {
      if (!row.Value(column).is_null() && row.Int(column) < 0) {
        lake->Report(Rule::kNegativeCount, StrCat(RowLabel(row), " has a negative ",
                                                  relation_.columns.column(column).name));
      }
    }
  }

  // Saves the look-up for the bulk of all rows: those whose id the commit itself has taken.
  bool MayRepeatKey(const ChangedRow& change) {
    if (!relation_.may_repeat() || relation_.repeats ||
        relation_.id == kFilesScheduledForDeletion ||
        (change.before != nullptr && change.after->end() <= change.before->end())) {
      return false;
    }
    const VisitedRow& row = *change.after;
    const std::string_view handle = HandleWithoutOrdinal(relation_, row.version().handle);
    if (handle == std::exchange(previous_, handle)) return true;
    int64_t id = -1;
    int64_t first_free = -1;
    if (IsLeafRelation(relation_.id)) {
      id = row.Int(relation_.parent_handle.back());
      first_free = check_.before().counters().next_file_id;
    } else if (inlined_.has_value() && !inlined_->has_deletes()) {
      id = row.Key(0);
      first_free = check_.before().NextRowId(inlined_->table_id).value_or(-1);
    }
    return first_free < 0 || id < first_free;
  }

  void Dispatch(const ChangedRow& change) {
    if (inlined_.has_value()) {
      (inlined_->has_deletes() ? OnInlinedDelete : OnInlinedRow)(&check_, inlined_->table_id,
                                                                 change);
      return;
    }
    switch (relation_.id) {
      case kMetadata: OnSetting(&check_, change); break;
      case kSnapshot:
      case kSnapshotChanges: OnSnapshot(&check_, change); break;
      case kSchemaVersions: OnSchemaVersion(&check_, change); break;
      case kSchema:
      case kTable:
      case kView:
      case kMacro: OnObject(&check_, change); break;
      case kTag:
      case kColumnTag:
      case kViewColumnTag:
      case kPartitionInfo:
      case kSortInfo: OnAttachment(&check_, change); break;
      case kMacroImpl:
      case kPartitionColumn:
      case kNameMapping: OnPart(&check_, change); break;
      case kColumn: OnColumn(&check_, change); break;
      case kDataFile: OnDataFile(&check_, change); break;
      case kDeleteFile: OnDeleteFile(&check_, change); break;
      case kFilesScheduledForDeletion: OnScheduledFile(&check_, change); break;
      case kColumnMapping: OnMapping(&check_, change); break;
      case kFileColumnStats: OnFileStats(&check_, change); break;
      case kTableStats: OnTableStats(&check_, change); break;
      case kTableColumnStats: OnTableColumnStats(&check_, change); break;
      case kInlinedDataTables: OnInlinedListing(&check_, change); break;
      default: break;
    }
  }

  InvariantCheck& check_;
  const RelationSchema& relation_;
  const bool is_partial_;
  const std::optional<InlinedName> inlined_;
  const std::vector<size_t> mandatory_;
  const std::vector<size_t> counters_;
  std::string_view previous_;  // the handle written last; lies in the transaction
};

bool IsVersionedLakeRelation(const RelationSchema& relation) {
  return IsLakeRelation(relation) && (!relation.dynamic || relation.begin_column.has_value());
}

void CheckDroppedRelations(InvariantCheck* check) {
  const RelationEdits& edits = check->commit().transaction().relation_edits();
  for (const RelationRef& relation : edits.dropped) {
    if (IsVersionedLakeRelation(*relation)) OnInlinedTableGone(check, *relation);
  }
  for (const auto& [before, after] : edits.described) {
    if (IsVersionedLakeRelation(*before) && !EqualsIgnoreCase(before->name, after->name)) {
      OnInlinedTableGone(check, *before);
    }
  }
}

absl::Status CheckChangedRows(InvariantCheck* check, bool with_contents) {
  const CommitView& commit = check->commit();
  const bool is_partial = IsPieceOfSnapshot(commit);
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (IsVersionedLakeRelation(*relation) && (with_contents || !HoldsTableContents(*relation))) {
      VARVE_RETURN_IF_ERROR(RelationPass(check, relation.get(), is_partial).Run());
    }
  }
  if (with_contents && !is_partial) CheckDroppedRelations(check);
  return check->Outcome();
}

}  // namespace

bool ChangesBuiltinRelations(const CommitView& commit) {
  return commit.relations(CommitView::Side::kBefore).FindById(kSnapshot)->absent ||
         std::ranges::any_of(commit.transaction().relation_edits().described,
                             [](const auto& edit) { return !edit.after->dynamic; });
}

bool IsPieceOfSnapshot(const CommitView& commit) {
  if (commit.before()->draft_reach.has_value()) return true;
  const SnapshotId last = commit.last_snapshot(CommitView::Side::kAfter);
  return !commit.adds_snapshot() &&
         std::ranges::any_of(
             commit.transaction().row_changes().relations(), [&](const auto& entry) {
               return std::ranges::any_of(entry.second.added, [&](const auto& added) {
                 const SnapshotInterval& interval = added.second.interval;
                 return added.second.is_there() &&
                        ReachesBeyond(interval.begin, interval.end, last);
               });
             });
}

absl::Status CheckInvariants(const CommitView& commit, ReverseIndex* index) {
  if (ChangesBuiltinRelations(commit)) return absl::OkStatus();
  InvariantCheck check(&commit, index);
  absl::Status status = CheckChangedRows(&check, /*with_contents=*/true);
  if (status.ok()) check.after().StageNewFiles();
  if (status.ok() || check.after().HasTables() || check.before().HasTables()) return status;
  // No client reads the files of a lake without tables.
  InvariantCheck definitions(&commit, index);
  return CheckChangedRows(&definitions, /*with_contents=*/false);
}

}  // namespace varve
