#include "refs/merge/published.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/changes_made.h"
#include "catalog/retained.h"
#include "lake/access/object_rights.h"
#include "refs/ancestry.h"
#include "refs/merge/left_out.h"
#include "refs/merge/object_changes.h"
#include "refs/merge/object_definition.h"
#include "refs/merge/row_difference.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// The retained snapshots around a time without the table, which includes `between`.
struct Absence {
  std::optional<SnapshotId> last_shown;
  SnapshotId back = kNoEnd;
};

absl::StatusOr<Absence> FindAbsence(const ReadView& view, int64_t table, SnapshotId between) {
  Absence absence;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kTable, {"table_id"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
                 [&](const RowReader& row) {
                   if (row.begin() > between) {
                     absence.back = std::min(absence.back, row.begin());
                   } else {
                     absence.last_shown = std::max(absence.last_shown.value_or(0), row.end() - 1);
                   }
                 }));
  if (absence.back == kNoEnd || absence.last_shown >= between) return Absence();
  VARVE_ASSIGN_OR_RETURN(
      const NearestSnapshots before,
      NearestRetained(*view.state(), absence.last_shown.value_or(0), absl::Now()));
  VARVE_ASSIGN_OR_RETURN(const NearestSnapshots after,
                         NearestRetained(*view.state(), absence.back, absl::Now()));
  return Absence{.last_shown = before.below, .back = after.above.value_or(kNoEnd)};
}

// The last snapshot without the table that lies between two with it; 0 if there is none.
absl::StatusOr<SnapshotId> FindLastGap(const ReadView& view, int64_t table) {
  std::set<SnapshotId> begins;
  std::set<SnapshotId> ends;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kTable, {"table_id"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table)}},
                 [&](const RowReader& row) {
                   begins.insert(row.begin());
                   ends.insert(row.end());
                 }));
  SnapshotId gap = 0;
  for (const SnapshotId begin : begins) {
    if (begin != *begins.begin() && !ends.contains(begin)) gap = begin - 1;
  }
  return gap;
}

// Whether main has brought back the definition and all rows that the branch has in `back`. Main may
// have expired its undrop, and added rows by then: only the ids tell those from equal ones that it
// has not brought back.
absl::StatusOr<bool> HasMainUndropped(const MergeSides& sides, const TableState& back,
                                      const ObjectDefinition& definition, RowMerger* merger) {
  const int64_t twin = *sides.IdOnMain(back.table);
  SnapshotId gap = sides.ref->shared;
  if (sides.published.contains(back.table)) {  // the drop has another number on main
    VARVE_ASSIGN_OR_RETURN(gap, FindLastGap(sides.main, twin));
    if (gap <= sides.ref->shared) {
      // A relative's merge has left out the drop with its undrop, unless main has expired them.
      VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> at_fork,
                             LastNaming(ReadView(sides.main.state(), sides.ref->shared), twin));
      return at_fork.has_value();
    }
  }
  VARVE_ASSIGN_OR_RETURN(const Absence absence, FindAbsence(sides.main, twin, gap));
  if (absence.back == kNoEnd) return false;
  const ReadView back_on_main(sides.main.state(), absence.back);
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition of_main, ReadDefinition(back_on_main, twin));
  if (of_main != definition) return false;
  VARVE_ASSIGN_OR_RETURN(const bool lacks_rows,
                         RowDifference({back_on_main, twin}, back, std::nullopt, merger)
                             .AddsRows(RowDifference::Matching::kByIdsAndValues));
  return !lacks_rows;
}

// The snapshot at which the branch has brought a table back as it was dropped, if main has too.
absl::StatusOr<std::optional<SnapshotId>> FindCommonUndrop(const MergeSides& sides, int64_t table,
                                                           RowMerger* merger) {
  const std::optional<int64_t> twin = sides.IdOnMain(table);
  if (!twin.has_value()) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const Absence on_branch,
                         FindAbsence(sides.branch, table, sides.BaseOf(table).snapshot()));
  if (on_branch.back == kNoEnd || !on_branch.last_shown.has_value()) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition now_on_main, ReadDefinition(sides.main, *twin));
  const ReadView dropped(sides.branch.state(), *on_branch.last_shown);
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition definition, ReadDefinition(dropped, table));
  const ReadView back(sides.branch.state(), on_branch.back);
  VARVE_ASSIGN_OR_RETURN(const ObjectDefinition then, ReadDefinition(back, table));
  if (!now_on_main.exists() || !then.exists() || then != definition) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const bool is_common,
                         HasMainUndropped(sides, {back, table}, definition, merger));
  if (!is_common) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(
      const bool differs,
      RowDifference({dropped, table}, {back, table}, std::nullopt, merger).ChangesRows());
  return differs ? std::nullopt : std::optional(on_branch.back);
}

// Of tables and views, also dropped ones.
using IdsByUuid = std::map<std::string, int64_t>;

absl::StatusOr<IdsByUuid> ReadIdsByUuid(const ReadView& view) {
  IdsByUuid ids;
  for (const RelationId relation : {kTable, kView}) {
    const ObjectColumns& of = ObjectColumnsOf(relation);
    VARVE_RETURN_IF_ERROR(
        ForEachRow(view, relation, {of.id, of.uuid}, {.rows = ScanRows::kAllVersions},
                   [&](const RowReader& row) { ids[UuidKey(row.value(1))] = row.Int(0); }));
  }
  return ids;
}

// Notes the branch's last snapshot whose changes to the object main has, and the object's twin.
absl::Status NotePublished(int64_t object, SnapshotId first_change, const IdsByUuid& ids_on_main,
                           RowMerger* merger, MergeSides* sides) {
  VARVE_ASSIGN_OR_RETURN(const std::string key, KeyOfObject(sides->branch, object));
  const auto found = ids_on_main.find(key);
  const auto twin = found == ids_on_main.end() ? std::nullopt : std::optional(found->second);
  std::optional<SnapshotId> until = PublishedUntil(*sides->ref, key);
  // A merge may have left out the changes before a drop. They matter once main has the table back.
  const std::optional<SnapshotId> in_full =
      PublishedUntil(*sides->ref, KeyOfChangesBeforeDrop(key));
  if (in_full < until) {
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition then,
                           ReadDefinition(ReadView(sides->branch.state(), *until), object));
    VARVE_ASSIGN_OR_RETURN(const ObjectDefinition on_main,
                           ReadDefinition(sides->main, twin.value_or(-1)));
    if (then.exists() && on_main.exists()) until = in_full;
  }
  if (until >= first_change) {
    sides->published[object] = *until;
    if (object >= sides->first_own_id) sides->twins[object] = twin;
    if (in_full < until) return absl::OkStatus();  // the sides have dropped different rows
  }
  VARVE_ASSIGN_OR_RETURN(const auto undrop, FindCommonUndrop(*sides, object, merger));
  if (undrop >= first_change) sides->published[object] = *undrop;
  return absl::OkStatus();
}

// Later files of the branch may lie in a partitioning that main has under another id.
absl::Status FindTwinsOfPartitionings(const BranchChanges& changes, MergeSides* sides) {
  const ChangedRelation& partitionings = changes.Of(kPartitionInfo);
  for (const ChangedVersion& version : partitionings.versions) {
    const int64_t table = partitionings.OwnerOf(version.row()).value_or(-1);
    const int64_t id = partitionings.Int(version.row(), "partition_id").value_or(-1);
    const auto published = sides->published.find(table);
    if (published == sides->published.end() || id < sides->first_own_id ||
        version.begin > published->second)
      continue;
    std::optional<int64_t>& twin = sides->twins[id];
    if (partitionings.Int(version.row(), "end_snapshot").value_or(INT64_MAX) <=
        static_cast<int64_t>(published->second))
      continue;
    const int64_t table_on_main = sides->IdOnMain(table).value_or(-1);
    VARVE_ASSIGN_OR_RETURN(ObjectDefinition base, ReadDefinition(sides->BaseOf(table), table));
    VARVE_ASSIGN_OR_RETURN(ObjectDefinition main, ReadDefinition(sides->main, table_on_main));
    if (base.layout[kPartitionColumn] != main.layout[kPartitionColumn]) continue;
    VARVE_RETURN_IF_ERROR(ForEachRow(sides->main, kPartitionInfo, {"partition_id", "table_id"}, {},
                                     [&](const RowReader& row) {
                                       if (row.Int(1) == table_on_main) twin = row.Int(0);
                                     }));
  }
  return absl::OkStatus();
}

void SkipEmptySnapshots(SnapshotId last, MergeSides* sides, BranchChanges* changes) {
  const ChangedRelation& listed = changes->Of(kSnapshotChanges);
  for (const ChangedVersion& version : listed.versions) {
    const bool follows_gap = version.begin > sides->start + 1;  // as a branch of the past does
    if ((version.begin > last && !follows_gap) ||
        !listed.Text(version.row(), "changes_made").empty())
      break;
    sides->start = version.begin;
  }
  for (const RelationId id : {kSnapshot, kSnapshotChanges}) {
    if (ChangedRelation* const rows = changes->Find(id)) {
      std::erase_if(rows->versions,
                    [&](const ChangedVersion& row) { return row.begin <= sides->start; });
    }
  }
}

}  // namespace

std::string KeyOfChangesBeforeDrop(const std::string& table) {
  return "before the drop of " + table;
}

absl::StatusOr<SnapshotsOfObjects> FindSnapshotsOfObjects(const MergeSides& sides,
                                                          const BranchChanges& changes) {
  SnapshotsOfObjects snapshots;
  const auto add = [&](int64_t object, std::optional<int64_t> snapshot) {
    if (snapshot > static_cast<int64_t>(sides.start)) snapshots[object].insert(*snapshot);
  };
  const ChangedRelation& listed = changes.Of(kSnapshotChanges);
  for (const ChangedVersion& version : listed.versions) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<Action> actions,
                           ParseChangesMade(listed.Text(version.row(), "changes_made")));
    for (const Action& action : actions) {
      if (!IsCreation(action.operation)) add(action.id, listed.Int(version.row(), "snapshot_id"));
    }
  }
  for (const ObjectColumns& of : ObjectRelations()) {
    const ChangedRelation& namings = changes.Of(of.relation);
    for (const ChangedVersion& version : namings.versions) {
      const int64_t object = namings.OwnerOf(version.row()).value_or(-1);
      add(object, namings.Int(version.row(), "begin_snapshot"));
      add(object, namings.Int(version.row(), "end_snapshot"));
    }
  }
  return snapshots;
}

absl::Status RemovePublishedChanges(MergeSides* sides, BranchChanges* changes, RowMerger* merger) {
  const bool is_stacked = !sides->ref->ancestry.published.empty();
  if (!is_stacked && (!sides->has_diverged() || changes->Of(kTable).versions.empty()))
    return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto snapshots, FindSnapshotsOfObjects(*sides, *changes));
  std::set<int64_t> unchanged;
  std::map<int64_t, SnapshotId> changed;
  VARVE_ASSIGN_OR_RETURN(const IdsByUuid ids_on_main,
                         is_stacked ? ReadIdsByUuid(sides->main) : IdsByUuid());
  for (const auto& [object, of_object] : snapshots) {
    VARVE_RETURN_IF_ERROR(NotePublished(object, *of_object.begin(), ids_on_main, merger, sides));
    const auto until = sides->published.find(object);
    if (until == sides->published.end()) continue;
    if (*of_object.rbegin() <= until->second) {
      unchanged.insert(object);
    } else {
      changed.insert(*until);
    }
  }
  if (!is_stacked && sides->published.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(FindTwinsOfPartitionings(*changes, sides));
  VARVE_RETURN_IF_ERROR(LeaveOut(unchanged, changes, OptionsOfObjects::kKept));
  VARVE_RETURN_IF_ERROR(LeaveOutEarlierDefinitions(changed, changes));
  // Main may still use what the branch has replaced. The rest is discarded with the branch.
  if (ChangedRelation* const queue = changes->Find(kFilesScheduledForDeletion)) {
    std::erase_if(queue->versions,
                  [](const ChangedVersion& row) { return !row.before.has_value(); });
  }
  SkipEmptySnapshots(PublishedUntil(*sides->ref, "").value_or(0), sides, changes);
  return absl::OkStatus();
}

}  // namespace varve
