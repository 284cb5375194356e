#include "refs/merge/staging.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made_value.h"
#include "catalog/commit_view.h"
#include "lake/definitions.h"
#include "refs/merge/ended_files.h"
#include "refs/merge/merged_rows.h"
#include "refs/merge/statistics.h"
#include "refs/ref_start.h"

namespace varve {
namespace {

bool IsOwnGarbage(const ChangedRelation& queue, const ChangedVersion& version,
                  const Shifts& shifts) {
  return !version.before.has_value() &&
         queue.Int(version.row(), "data_file_id") >= shifts.Of(Counter::kFileId).first &&
         version.row()[*queue.schema->columns.Find("path_is_relative")] == Datum::Bool(true);
}

bool HaveSameColumns(const RelationSchema& a, const RelationSchema& b) {
  return std::ranges::equal(a.columns.columns(), b.columns.columns(),
                            [](const ColumnSchema& x, const ColumnSchema& y) {
                              return x.name == y.name && x.type == y.type;
                            });
}

class Stager {
 public:
  Stager(const MergeSides* sides, const Shifts* shifts, RowTransaction* main)
      : sides_(*sides), shifts_(*shifts), main_(*main) {}

  // Relations come by id, so files precede the deletion queue.
  absl::Status Run(const BranchChanges& changes,
                   const std::map<int64_t, RowMergeResult>& merged_rows) {
    VARVE_RETURN_IF_ERROR(FollowMain());
    for (const ChangedRelation& relation : changes.relations) {
      VARVE_ASSIGN_OR_RETURN(const RelationRef target, TargetOf(relation));
      if (target == nullptr) continue;
      for (const ChangedVersion& version : relation.versions) {
        VARVE_RETURN_IF_ERROR(IsStatistics(target->id) ? StageStatistics(relation, target, version)
                                                       : StageVersion(relation, target, version));
      }
      if (relation.is_dropped) VARVE_RETURN_IF_ERROR(main_.DropRelation(target));
    }
    if (!merged_rows.empty()) VARVE_RETURN_IF_ERROR(StageRows(merged_rows));
    return EndFilesOfDroppedTables(changes, shifts_, &main_);
  }

 private:
  // Their files take the ids after the branch's.
  absl::Status StageRows(const std::map<int64_t, RowMergeResult>& merged_rows) {
    const RelationRef snapshots = main_.directory()->FindById(kSnapshot);
    const SnapshotId last = main_.last_snapshot().value_or(0);
    std::string handle;
    Row row;
    VARVE_RETURN_IF_ERROR(CommitView(&main_).ForEachRow(
        CommitView::Side::kAfter, kSnapshot, {static_cast<int64_t>(last)}, VersionSet::kLive,
        [&](const VisitedRow& snapshot) {
          handle = snapshot.version().handle;
          row = Row(snapshot.values());
          return absl::OkStatus();
        }));
    int64_t next_file_id = IdOf(*snapshots, row, "next_file_id").value_or(0);
    for (const auto& [table, merged] : merged_rows) {
      VARVE_RETURN_IF_ERROR(StageMergedRows(table, merged, shifts_, &next_file_id, &main_));
    }
    SetColumn(*snapshots, {"next_file_id", Datum::Int64(next_file_id)}, &row);
    return main_.Update(snapshots, {handle, last}, row.values());
  }

  // Goes on from its last snapshot to sides.onto.
  absl::Status FollowMain() {
    VARVE_ASSIGN_OR_RETURN(
        const auto head,
        LastVersion(sides_.main, kSnapshot, static_cast<int64_t>(sides_.main.last_snapshot())));
    const ChangedRelation snapshots{.schema = BuiltinRelationById(kSnapshot)};
    if (!head.has_value()) return absl::OkStatus();
    time_ = std::max(time_, snapshots.Int(head->values, "snapshot_time").value_or(0));
    for (SnapshotId id = sides_.main.last_snapshot() + 1; id <= sides_.onto; ++id) {
      for (auto& [relation, row] : EmptySnapshot(*main_.directory(), head->values, id, ++time_)) {
        VARVE_RETURN_IF_ERROR(main_.Insert(relation, row.values()));
      }
    }
    return absl::OkStatus();
  }

  // Main's relation of that name. Null: main has none, and needs none.
  absl::StatusOr<RelationRef> TargetOf(const ChangedRelation& relation) {
    const std::string name = shifts_.NameOf(relation);
    if (RelationRef existing = main_.FindRelation(name)) {
      if (HaveSameColumns(*existing, *relation.schema)) return existing;
      return absl::FailedPreconditionError(
          StrCat("cannot merge: ", name, " has other columns on main than on the branch"));
    }
    const auto is_written = [](const ChangedVersion& row) { return row.after.has_value(); };
    if (!relation.is_created && std::ranges::none_of(relation.versions, is_written)) return nullptr;
    VARVE_ASSIGN_OR_RETURN(RelationRef created,
                           main_.CreateRelation(name, relation.schema->columns.columns(), {}));
    if (!relation.is_created && relation.inlined.has_value()) {
      VARVE_RETURN_IF_ERROR(ListAgain(*relation.inlined));
    }
    return created;
  }

  // A flush on main has dropped an inlined table that the branch has added rows to.
  absl::Status ListAgain(const InlinedName& name) {
    if (!name.schema_version.has_value()) return absl::OkStatus();
    const std::array key = {Datum::Int64(name.table_id), Datum::Int64(*name.schema_version)};
    VARVE_ASSIGN_OR_RETURN(const auto listing, LastVersion(sides_.branch, kInlinedDataTables, key));
    return listing.has_value() ? List(listing->values) : absl::OkStatus();
  }

  // Both sides may have created an inlined table of the same name.
  absl::Status List(const Row& listing) {
    const RelationRef list = main_.directory()->FindById(kInlinedDataTables);
    VARVE_ASSIGN_OR_RETURN(const auto listed, LastVersionLike(sides_.main, *list, listing));
    return listed.has_value() ? absl::OkStatus() : main_.Insert(list, listing.values());
  }

  absl::Status StageVersion(const ChangedRelation& relation, const RelationRef& target,
                            const ChangedVersion& version) {
    if (!version.after.has_value()) return Erase(relation, target, version);
    if (version.ends_counterpart) {
      Row ended = *version.before;
      const int64_t end = *relation.Int(*version.after, "end_snapshot");
      ended.Set(*target->end_column, Datum::Int64(shifts_.Of(Counter::kSnapshot)(end)));
      return main_.Update(target, version.name(), ended.values());
    }
    VARVE_ASSIGN_OR_RETURN(Row row, shifts_.Apply(relation, *version.after));
    if (version.before.has_value()) return main_.Update(target, version.name(), row.values());
    switch (target->id) {
      case kSnapshot: row.Set(*target->columns.Find("snapshot_time"), Datum::Int64(++time_)); break;
      case kSnapshotChanges:
        SetColumn(*target, {"changes_made", ChangesMadeValue(TextOf(*target, row, "changes_made"))},
                  &row);
        break;
      case kInlinedDataTables: return List(row);
      case kFilesScheduledForDeletion:
        if (IsOwnGarbage(relation, version, shifts_) ||
            released_by_main_.contains(relation.Int(row, "data_file_id"))) {
          return absl::OkStatus();
        }
        // Main's readers have used the file until now, so its grace period begins now.
        row.Set(*target->columns.Find("schedule_start"),
                Datum::Int64(absl::ToUnixMicros(absl::Now())));
        break;
      default: break;
    }
    return main_.Insert(target, row.values());
  }

  absl::Status Erase(const ChangedRelation& relation, const RelationRef& target,
                     const ChangedVersion& version) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Row> now, main_.ReadBase(target, version.name()));
    if (now == version.before) return main_.Delete(target, version.name());
    if (target->unique_column.has_value()) {
      released_by_main_.insert(
          relation.Int(version.row(), target->columns.column(*target->unique_column).name));
    }
    return absl::OkStatus();
  }

  absl::Status StageStatistics(const ChangedRelation& relation, const RelationRef& target,
                               const ChangedVersion& version) {
    const int64_t own = relation.OwnerOf(version.row()).value_or(-1);
    const std::optional<int64_t> table = sides_.IdOnMain(own);
    if (!table.has_value() || !version.after.has_value())
      return StageVersion(relation, target, version);
    Row after = *version.after;
    SetColumn(*target, {"table_id", Datum::Int64(*table)}, &after);
    std::optional<Row> now;
    std::string handle;
    const auto take = [&](const VisitedRow& row) {
      now = Row(row.values());
      handle = row.version().handle;
      return absl::OkStatus();
    };
    const CommitView main(sides_.main.state());
    constexpr auto kStored = CommitView::Side::kBefore;
    VARVE_RETURN_IF_ERROR(
        target->id == kTableStats
            ? main.ForEachRow(kStored, kTableStats, {*table}, VersionSet::kLive, take)
            : main.ForEachRow(kStored, target->id,
                              {*table, relation.Int(after, "column_id").value_or(-1)},
                              VersionSet::kLive, take));
    if (!now.has_value()) return main_.Insert(target, after.values());
    if (now != version.before) after = CombineStatistics(*target, version.before, after, *now);
    return main_.Update(target, {.handle = handle}, after.values());
  }

  const MergeSides& sides_;
  const Shifts& shifts_;
  RowTransaction& main_;
  int64_t time_ = absl::ToUnixMicros(absl::Now());  // of the last snapshot
  // Files whose rows both sides have erased. Main has scheduled them already.
  std::set<std::optional<int64_t>> released_by_main_;
};

}  // namespace

absl::Status StageChanges(const MergeSides& sides, const BranchChanges& changes,
                          const Shifts& shifts,
                          const std::map<int64_t, RowMergeResult>& merged_rows,
                          RowTransaction* main) {
  return Stager(&sides, &shifts, main).Run(changes, merged_rows);
}

absl::Status StageOwnGarbage(const BranchChanges& changes, const Shifts& shifts,
                             RowTransaction* main) {
  const ChangedRelation& queue = changes.Of(kFilesScheduledForDeletion);
  for (const ChangedVersion& version : queue.versions) {
    if (!IsOwnGarbage(queue, version, shifts)) continue;
    VARVE_ASSIGN_OR_RETURN(const Row row, shifts.Apply(queue, version.row()));
    VARVE_RETURN_IF_ERROR(
        main->Insert(main->directory()->FindById(kFilesScheduledForDeletion), row.values()));
  }
  return absl::OkStatus();
}

}  // namespace varve
