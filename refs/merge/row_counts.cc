#include "refs/merge/row_counts.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "base/status.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Deleted rows by data file.
using DeletesByFile = std::map<int64_t, int64_t>;

absl::StatusOr<DeletesByFile> ReadDeletesOfTable(const ReadView& view, int64_t table) {
  DeletesByFile deletes;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kDeleteFile, {"data_file_id", "delete_count"}, {.key_prefix = {Datum::Int64(table)}},
      [&](const RowReader& row) { deletes[row.Int(0)] += row.Int(1); }));
  if (const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table))) {
    VARVE_RETURN_IF_ERROR(ForEachRow(view, inlined, {"file_id"}, {},
                                     [&](const RowReader& row) { ++deletes[row.Int(0)]; }));
  }
  return deletes;
}

class RowCounter {
 public:
  RowCounter(const MergeSides* sides, ObjectChanges* objects)
      : fork_(sides->fork), branch_(sides->branch), objects_(*objects) {}

  absl::Status Run(const BranchChanges& changes) {
    for (const ChangedRelation& relation : changes.relations) {
      for (const ChangedVersion& version : relation.versions) {
        const int64_t table = relation.OwnerOf(version.row()).value_or(-1);
        if (relation.schema->id == kDeleteFile) {
          NoteDeleteFile(relation, version, table);
        } else if (relation.inlined.has_value() && relation.inlined->has_deletes()) {
          new_deletes_[{table, relation.Int(version.row(), "file_id").value_or(-1)}] +=
              (version.after.has_value() ? 1 : 0) - (version.before.has_value() ? 1 : 0);
        } else if (relation.inlined.has_value()) {
          Count(relation, version, table, 1);
        }
      }
    }
    const ChangedRelation& files = changes.Of(kDataFile);
    for (const ChangedVersion& file : files.versions) {
      VARVE_RETURN_IF_ERROR(CountDataFile(files, file));
    }
    for (const auto& [file, deletes] : new_deletes_) {
      if (deletes == 0) continue;
      // DuckDB leaves the deletes of a data file that it has emptied.
      const std::array key = {Datum::Int64(file.first), Datum::Int64(file.second)};
      VARVE_ASSIGN_OR_RETURN(const auto live, branch_.Get(*BuiltinRelationById(kDataFile), key));
      if (live.has_value()) objects_[file.first].rows_deleted += deletes;
    }
    for (auto& [id, object] : objects_) {
      // Rows that were deleted and then moved are missing from the added ones.
      object.rows_deleted -= std::min<int64_t>(object.rows_added, 0);
      object.rows_added = std::max<int64_t>(object.rows_added, 0);
      object.rows_deleted = std::max<int64_t>(object.rows_deleted, 0);
    }
    return absl::OkStatus();
  }

 private:
  void NoteDeleteFile(const ChangedRelation& files, const ChangedVersion& version, int64_t table) {
    const auto live_count = [&](const std::optional<Row>& row) {
      return files.IsLive(row) ? files.Int(*row, "delete_count").value_or(0) : 0;
    };
    new_deletes_[{table, files.Int(version.row(), "data_file_id").value_or(-1)}] +=
        live_count(version.after) - live_count(version.before);
  }

  // Of a version that holds `rows` rows.
  void Count(const ChangedRelation& relation, const ChangedVersion& version, int64_t table,
             int64_t rows) {
    const bool was_live = relation.IsLive(version.before);
    if (was_live == relation.IsLive(version.after)) return;
    BranchChange& object = objects_[table];
    if (!was_live) {
      object.rows_added += rows;
    } else if (version.after.has_value()) {
      object.rows_deleted += rows;
    } else {
      object.rows_added -= rows;  // they are in a new file
    }
  }

  absl::Status CountDataFile(const ChangedRelation& files, const ChangedVersion& file) {
    const int64_t table = files.OwnerOf(file.row()).value_or(-1);
    const int64_t id = files.Int(file.row(), "data_file_id").value_or(-1);
    int64_t deletes = std::exchange(new_deletes_[{table, id}], 0);
    if (file.before.has_value()) {
      if (!old_deletes_.contains(table)) {
        VARVE_ASSIGN_OR_RETURN(old_deletes_[table], ReadDeletesOfTable(fork_, table));
      }
      deletes = old_deletes_[table][id];
    } else {
      ++objects_[table].files_added;
    }
    Count(files, file, table, files.Int(file.row(), "record_count").value_or(0) - deletes);
    return absl::OkStatus();
  }

  const ReadView& fork_;
  const ReadView& branch_;
  ObjectChanges& objects_;
  std::map<std::pair<int64_t, int64_t>, int64_t> new_deletes_;  // by table and data file
  std::map<int64_t, DeletesByFile> old_deletes_;                // by table
};

}  // namespace

absl::Status CountChangedRows(const MergeSides& sides, const BranchChanges& changes,
                              ObjectChanges* objects) {
  return RowCounter(&sides, objects).Run(changes);
}

absl::Status RecountRows(MergeStates* states, ObjectChanges* objects) {
  const MergeSides& sides = states->sides();
  for (auto& [id, object] : *objects) {
    if (object.kind != "table") continue;
    const Acts& acts = object.branch;
    if (acts.contains(Act::kDrop) || acts.contains(Act::kRestore)) {
      VARVE_ASSIGN_OR_RETURN(const ObjectStates* const table, states->Of(id, acts));
      if (!table->base.exists() || !table->branch.exists()) {
        VARVE_ASSIGN_OR_RETURN(const StoredDifference rows,
                               CompareStoredRows({sides.BaseOf(id), id}, {sides.branch, id}));
        object.rows_added = table->branch.exists() ? std::max<int64_t>(rows.least_growth, 0) : 0;
        object.rows_deleted = table->base.exists() ? std::max<int64_t>(-rows.most_growth, 0) : 0;
        continue;
      }
    }
    const bool may_count_moved_rows =
        acts.contains(Act::kCompact) || acts.contains(Act::kFlush) || acts.contains(Act::kDrop);
    // Deletes from a file that the branch has moved rows into are missing from both counts. Those
    // of a transaction that also flushes are not listed.
    const bool may_have_deleted =
        object.rows_deleted > 0 || acts.contains(Act::kDelete) || acts.contains(Act::kFlush);
    if (!may_count_moved_rows || !object.by_rows.empty() || !may_have_deleted) continue;
    VARVE_ASSIGN_OR_RETURN(ObjectStates* const table, states->Of(id, acts));
    VARVE_ASSIGN_OR_RETURN(const auto counts, table->rows_of_branch.Count());
    if (!counts.has_value()) continue;
    object.rows_added = counts->added;
    object.rows_deleted = counts->deleted;
  }
  return absl::OkStatus();
}

}  // namespace varve
