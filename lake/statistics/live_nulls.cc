#include "lake/statistics/live_nulls.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/column_history.h"
#include "lake/statistics/inlined_values.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

class LiveNullFinder {
 public:
  LiveNullFinder(const CommitView* lake, int64_t table, NullEvidence evidence)
      : lake_(*lake), table_(table), evidence_(evidence) {}

  absl::StatusOr<std::map<int64_t, std::string>> Run(const std::set<int64_t>& wanted) && {
    VARVE_ASSIGN_OR_RETURN(ColumnHistories columns, ReadColumnHistories(lake_, kAfter, table_));
    std::erase_if(columns, [&](const auto& column) {
      return !wanted.contains(column.first) || column.second.parent.has_value();
    });
    VARVE_RETURN_IF_ERROR(ReadFiles());
    for (const auto& [id, column] : columns) VARVE_RETURN_IF_ERROR(SearchFiles(column));
    VARVE_RETURN_IF_ERROR(ForEachLive(kInlinedDataTables, {table_}, [&](const VisitedRow& listing) {
      const RelationRef rows = lake_.relations(kAfter).FindByName(listing.Text("table_name"));
      return rows != nullptr && IsInlinedRowsRelation(*rows) ? SearchInlinedRows(*rows, columns)
                                                             : absl::OkStatus();
    }));
    return std::move(found_);
  }

 private:
  static constexpr CommitView::Side kAfter = CommitView::Side::kAfter;

  struct File {
    SnapshotId newest_snapshot = 0;  // of its rows
    int64_t rows = 0;
    int64_t deleted = 0;
    int64_t last_column = -1;  // whose statistics were seen
  };

  // Of rows that were written up to this snapshot, and do not store the column.
  static bool IsNullFor(const ColumnHistory& column, SnapshotId written) {
    return written < column.versions.front().interval.begin &&
           !column.versions.back().initial_default.has_value();
  }

  absl::Status ForEachLive(RelationId relation, CommitView::KeyPrefix key,
                           CommitView::Visitor visit) const {
    return lake_.ForEachRow(kAfter, relation, key, VersionSet::kLive, visit);
  }

  absl::Status ReadFiles() {
    VARVE_RETURN_IF_ERROR(ForEachLive(kDataFile, {table_}, [&](const VisitedRow& row) {
      files_[row.Key(1)] = {.newest_snapshot = std::max<SnapshotId>(
                                row.begin(), std::max<int64_t>(row.Int("partial_max"), 0)),
                            .rows = row.Int("record_count")};
      return absl::OkStatus();
    }));
    const auto add_deletes = [&](int64_t id, int64_t count) {
      if (const auto file = files_.find(id); file != files_.end())
        file->second.deleted = count < 0 ? INT64_MAX : SaturatingSum(file->second.deleted, count);
      return absl::OkStatus();
    };
    VARVE_RETURN_IF_ERROR(ForEachLive(kDeleteFile, {table_}, [&](const VisitedRow& row) {
      return add_deletes(row.Int("data_file_id"), row.Int("delete_count"));
    }));
    const RelationRef inlined = lake_.relations(kAfter).FindByName(InlinedDeleteName(table_));
    if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return absl::OkStatus();
    return ForEachLive(inlined->id, {},
                       [&](const VisitedRow& row) { return add_deletes(row.Key(0), 1); });
  }

  absl::Status SearchFiles(const ColumnHistory& column) {
    const auto note = [&](int64_t id, const File& file, int64_t nulls) {
      const bool may_be_live = nulls > 0 && file.rows > file.deleted;
      if (nulls > file.deleted || (may_be_live && evidence_ == NullEvidence::kAnyInLiveFile))
        found_.try_emplace(column.id, StrCat("data file ", id));
    };
    VARVE_RETURN_IF_ERROR(
        ForEachLive(kFileColumnStats, {table_, column.id}, [&](const VisitedRow& row) {
          if (const auto file = files_.find(row.Int("data_file_id")); file != files_.end()) {
            file->second.last_column = column.id;
            note(file->first, file->second, row.Int("null_count"));
          }
          return absl::OkStatus();
        }));
    for (const auto& [id, file] : files_) {
      if (file.last_column != column.id && IsNullFor(column, file.newest_snapshot))
        note(id, file, file.rows);
    }
    return absl::OkStatus();
  }

  absl::Status SearchInlinedRows(const RelationSchema& rows, const ColumnHistories& columns) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<StoredTree> stored, StoredColumnsOf(lake_, rows));
    return ForEachLive(rows.id, {}, [&](const VisitedRow& row) {
      for (const auto& [id, column] : columns) {
        const auto own =
            std::ranges::find(stored, id, [](const StoredTree& one) { return one.tree.id; });
        const bool is_null = own == stored.end() ? IsNullFor(column, row.begin())
                                                 : row.Value(own->position).is_null();
        if (is_null && !found_.contains(id))
          found_[id] = StrCat(rows.name, " at row_id=", row.Key(0));
      }
      return absl::OkStatus();
    });
  }

  const CommitView& lake_;
  const int64_t table_;
  const NullEvidence evidence_;
  absl::btree_map<int64_t, File> files_;  // the live ones, by id
  std::map<int64_t, std::string> found_;
};

}  // namespace

bool CountsNulls(std::string_view column_type, const VisitedRow& statistics) {
  assert(statistics.relation().id == kFileColumnStats);
  const int64_t nulls = statistics.Int("null_count");
  return column_type != "variant" &&
         (nulls > 0 || (nulls == 0 && statistics.Int("value_count") != 0));
}

absl::StatusOr<std::map<int64_t, std::string>> FindLiveNulls(const CommitView& lake, int64_t table,
                                                             const std::set<int64_t>& columns,
                                                             NullEvidence evidence) {
  return LiveNullFinder(&lake, table, evidence).Run(columns);
}

}  // namespace varve
