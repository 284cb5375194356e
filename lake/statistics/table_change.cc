#include "lake/statistics/table_change.h"

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/inlined_values.h"
#include "lake/statistics/table_census.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

class TableChangeReader {
 public:
  TableChangeReader(const CommitView* commit, const StatisticsScope* scope,
                    ColumnHistoryCache* cache)
      : commit_(*commit), scope_(*scope), cache_(*cache) {}

  absl::StatusOr<std::map<int64_t, TableChange>> Run() && {
    VARVE_RETURN_IF_ERROR(FindTables());
    if (tables_.empty()) return std::move(tables_);
    VARVE_RETURN_IF_ERROR(ReadFiles());
    VARVE_RETURN_IF_ERROR(FindRewrites());
    VARVE_RETURN_IF_ERROR(ReadFileStatistics());
    for (const RelationRef& relation : commit_.ChangedRelations()) {
      if (IsInlinedRowsRelation(*relation)) VARVE_RETURN_IF_ERROR(ReadInlinedRows(*relation));
      if (IsInlinedDeletesRelation(*relation)) VARVE_RETURN_IF_ERROR(ReadInlinedDeletes(*relation));
    }
    for (const auto& [key, file] : files_) {
      VARVE_RETURN_IF_ERROR(CountFile(key.first, key.second, file));
    }
    for (auto& [table, change] : tables_) {
      for (auto& [column, values] : change.added) values.Finish();
    }
    return std::move(tables_);
  }

 private:
  using Side = CommitView::Side;

  struct ChangedFile {
    std::optional<DataFileFacts> before;
    std::optional<DataFileFacts> after;
    int64_t deletes_gained = 0;
    absl::flat_hash_set<int64_t> described;  // columns with statistics, if the file is added

    bool is_added() const { return after.has_value() && !before.has_value(); }
  };

  TableChange* Find(int64_t table) {
    const auto found = tables_.find(table);
    return found == tables_.end() ? nullptr : &found->second;
  }

  // Reads no stored row, so a drop or an expiry costs little here.
  absl::Status FindTables() {
    std::map<int64_t, bool> has_new_statistics;  // by table
    for (const RelationRef& relation : commit_.ChangedRelations()) {
      const RelationId id = relation->id;
      const std::optional<InlinedName> inlined =
          relation->dynamic ? ParseInlinedName(relation->name) : std::nullopt;
      const bool is_statistics = id == kTableStats || id == kTableColumnStats;
      const auto note = [&](const VisitedRow& row) {
        if (row.is_live())
          has_new_statistics[inlined ? inlined->table_id : row.Key(0)] |= is_statistics;
        return absl::OkStatus();
      };
      if (is_statistics || id == kColumn || id == kDataFile || id == kFileColumnStats ||
          IsInlinedRowsRelation(*relation)) {
        VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(id, note));
      }
      if (commit_.adds_snapshot() &&
          (id == kTableStats || id == kDeleteFile || IsInlinedDeletesRelation(*relation))) {
        VARVE_RETURN_IF_ERROR(commit_.ForEachRemovedKey(id, note));
      }
    }
    VARVE_RETURN_IF_ERROR(FindDroppedDoubles(&has_new_statistics));
    for (const auto& [table, is_written] : has_new_statistics) {
      VARVE_ASSIGN_OR_RETURN(ColumnHistories columns, cache_.Read(commit_, table));
      if (IsLiveTable(columns) || (is_written && !columns.empty())) {
        VARVE_RETURN_IF_ERROR(AddTable(table, std::move(columns)));
      }
    }
    return absl::OkStatus();
  }

  // A widened one may lose its bounds (ColumnValues::Finish).
  absl::Status FindDroppedDoubles(std::map<int64_t, bool>* has_new_statistics) {
    std::set<int64_t> tables;
    VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(kColumn, [&](const VisitedRow& column) {
      if (!column.is_live() && IsNew(column.end()) &&
          EqualsIgnoreCase(column.Text("column_type"), "float64")) {
        tables.insert(column.Key(0));
      }
      return absl::OkStatus();
    }));
    for (const int64_t table : tables) {
      VARVE_ASSIGN_OR_RETURN(const ColumnHistories columns, cache_.Read(commit_, table));
      if (std::ranges::any_of(columns,
                              [](const auto& one) { return one.second.is_widened_double(); })) {
        (*has_new_statistics)[table] = true;
      }
    }
    return absl::OkStatus();
  }

  absl::Status AddTable(int64_t table, ColumnHistories columns) {
    TableChange& change = tables_[table];
    change.columns = std::move(columns);
    for (const auto& [id, column] : change.columns) {
      if (!IsNestedType(column.type())) change.added.try_emplace(id, &column, &scope_);
    }
    if (!commit_.Changes(kColumn)) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const ColumnHistories before,
                           ReadColumnHistories(commit_, Side::kBefore, table));
    for (const auto& [id, column] : change.columns) {
      const auto old = before.find(id);
      if (old != before.end() && old->second.type() != column.type()) change.retyped.insert(id);
      if (old == before.end() || change.retyped.contains(id) ||
          (column.is_live() && !old->second.is_live())) {
        change.unsettled.insert(id);
      }
    }
    return absl::OkStatus();
  }

  absl::Status ReadFiles() {
    VARVE_RETURN_IF_ERROR(
        commit_.ForEachChange(kDataFile, [&](const VisitedRow* before, const VisitedRow* after) {
          const VisitedRow& row = before != nullptr ? *before : *after;
          if (Find(row.Key(0)) == nullptr) return absl::OkStatus();
          ChangedFile& file = files_[{row.Key(0), row.Key(1)}];
          if (before != nullptr) file.before = DataFileFacts::Of(*before);
          if (after != nullptr) file.after = DataFileFacts::Of(*after);
          return absl::OkStatus();
        }));
    const auto count = [&](const VisitedRow* deletes, int64_t sign) {
      if (deletes == nullptr || !deletes->is_live() || Find(deletes->Key(0)) == nullptr) return;
      int64_t& gained = files_[{deletes->Key(0), deletes->Int("data_file_id")}].deletes_gained;
      gained = SaturatingSum(gained, sign * std::max<int64_t>(deletes->Int("delete_count"), 0));
    };
    return commit_.ForEachChange(kDeleteFile,
                                 [&](const VisitedRow* before, const VisitedRow* after) {
                                   count(before, -1);
                                   count(after, 1);
                                   return absl::OkStatus();
                                 });
  }

  absl::Status FindRewrites() {
    std::map<int64_t, std::vector<DataFileFacts*>> by_table;
    for (auto& [key, file] : files_) {
      if (file.after.has_value()) by_table[key.first].push_back(&*file.after);
    }
    for (auto& [table, files] : by_table) {
      VARVE_ASSIGN_OR_RETURN(std::vector<DataFileFacts> ended, EndedEarlier(table, files));
      for (DataFileFacts& file : ended) files.push_back(&file);
      InheritSchemasOfRewrites(files);
    }
    return absl::OkStatus();
  }

  // A compaction adds files that begin in the past, where a census may take them for rewrites.
  absl::StatusOr<std::vector<DataFileFacts>> EndedEarlier(
      int64_t table, std::span<DataFileFacts* const> changed) const {
    std::vector<DataFileFacts> ended;
    const auto was_retyped = [](const auto& column) { return column.second.was_retyped(); };
    const auto is_new = [&](const DataFileFacts* file) { return IsNew(file->interval.begin); };
    if (std::ranges::none_of(tables_.at(table).columns, was_retyped) ||
        std::ranges::all_of(changed, is_new)) {
      return ended;
    }
    VARVE_RETURN_IF_ERROR(commit_.ForEachRow(Side::kAfter, kDataFile, {table}, VersionSet::kEnded,
                                             [&](const VisitedRow& file) {
                                               if (!IsNew(file.end()))
                                                 ended.push_back(DataFileFacts::Of(file));
                                               return absl::OkStatus();
                                             }));
    return ended;
  }

  absl::Status ReadFileStatistics() {
    return commit_.ForEachWritten(kFileColumnStats, [&](const VisitedRow& statistics) {
      TableChange* const change = Find(statistics.Key(0));
      const int64_t column = statistics.Key(1);
      if (change == nullptr || !change->added.contains(column)) return absl::OkStatus();
      const auto file = files_.find({statistics.Key(0), statistics.Key(2)});
      if (file != files_.end() && file->second.is_added()) {
        file->second.described.insert(column);
        change->added.at(column).AddFile(*file->second.after, &statistics);
      } else {
        change->unsettled.insert(column);
      }
      return absl::OkStatus();
    });
  }

  absl::Status ReadInlinedRows(const RelationSchema& relation) {
    TableChange* const change = Find(ParseInlinedName(relation.name)->table_id);
    if (change == nullptr) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(
        InlinedValues values,
        InlinedValues::Open(commit_, Side::kAfter, relation, change->columns, &change->added));
    return commit_.ForEachChange(
        relation.id, [&](const VisitedRow* before, const VisitedRow* after) {
          const bool was_live = before != nullptr && before->is_live();
          const bool is_live = after != nullptr && after->is_live();
          change->live_rows_gained += (is_live ? 1 : 0) - (was_live ? 1 : 0);
          if (after == nullptr || (before != nullptr && after->end() <= before->end() &&
                                   after->version().payload == before->version().payload)) {
            return absl::OkStatus();
          }
          values.Add(*after);
          // A row that is changed in place replaces its former values.
          if (before != nullptr || IsNew(after->begin())) ++change->new_rows;
          change->row_id_end = std::max(change->row_id_end, SaturatingSum(after->Key(0), 1));
          return absl::OkStatus();
        });
  }

  absl::Status ReadInlinedDeletes(const RelationSchema& relation) {
    const int64_t table = ParseInlinedName(relation.name)->table_id;
    if (Find(table) == nullptr) return absl::OkStatus();
    return commit_.ForEachChange(relation.id,
                                 [&](const VisitedRow* before, const VisitedRow* after) {
                                   if (before != nullptr)
                                     --files_[{table, before->Key(0)}].deletes_gained;
                                   if (after != nullptr)
                                     ++files_[{table, after->Key(0)}].deletes_gained;
                                   return absl::OkStatus();
                                 });
  }

  // Of the table's changed files. Columnar statistics skip most of the other delete files.
  absl::Status ReadDeleteFilesBefore(int64_t table) {
    std::vector<Datum> ids;
    for (auto file = files_.lower_bound({table, INT64_MIN});
         file != files_.end() && file->first.first == table; ++file) {
      if (file->second.before.has_value()) ids.push_back(Datum::Int64(file->first.second));
    }
    const CatalogState& state = *commit_.before();
    const ReadView before(commit_.before(), state.draft_reach.value_or(state.last_snapshot));
    const Term of_files{.column = *BuiltinRelationById(kDeleteFile)->columns.Find("data_file_id"),
                        .op = Comparison::kIn,
                        .constants = Row(ids)};
    absl::flat_hash_map<int64_t, int64_t>& counts = deletes_before_[table];
    return ForEachRow(before, kDeleteFile, {"data_file_id", "delete_count"},
                      {.predicate = Predicate({of_files}), .key_prefix = {Datum::Int64(table)}},
                      [&](const RowReader& row) {
                        int64_t& count = counts[row.Int(0)];
                        count = SaturatingSum(count, std::max<int64_t>(row.Int(1, 0), 0));
                      });
  }

  absl::StatusOr<int64_t> DeletesBefore(int64_t table, int64_t file) {
    if (!deletes_before_.contains(table)) VARVE_RETURN_IF_ERROR(ReadDeleteFilesBefore(table));
    int64_t deletes = deletes_before_[table][file];
    const RelationRef inlined =
        commit_.relations(Side::kBefore).FindByName(InlinedDeleteName(table));
    if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return deletes;
    VARVE_RETURN_IF_ERROR(commit_.ForEachRow(Side::kBefore, inlined->id, {file}, VersionSet::kLive,
                                             [&](const VisitedRow& /*row*/) {
                                               deletes = SaturatingSum(deletes, 1);
                                               return absl::OkStatus();
                                             }));
    return deletes;
  }

  absl::StatusOr<int64_t> LiveRowsGained(int64_t table, int64_t id, const ChangedFile& file) {
    if (!file.before.has_value() && !file.after.has_value()) {
      VARVE_ASSIGN_OR_RETURN(const bool is_live,
                             commit_.AnyRow(Side::kAfter, kDataFile, {table, id}, VersionSet::kLive,
                                            [](const VisitedRow&) { return true; }));
      return is_live ? -std::max(file.deletes_gained, -INT64_MAX) : 0;
    }
    int64_t deletes = 0;
    if (file.before.has_value()) {
      VARVE_ASSIGN_OR_RETURN(deletes, DeletesBefore(table, id));
    }
    const auto live_rows = [](const std::optional<DataFileFacts>& facts, int64_t deleted) {
      const bool is_live = facts.has_value() && IsCurrent(facts->interval.end);
      return is_live ? facts->rows - std::clamp<int64_t>(deleted, 0, facts->rows) : 0;
    };
    return live_rows(file.after, SaturatingSum(deletes, file.deletes_gained)) -
           live_rows(file.before, deletes);
  }

  absl::Status CountFile(int64_t table, int64_t id, const ChangedFile& file) {
    TableChange& change = tables_.at(table);
    VARVE_ASSIGN_OR_RETURN(const int64_t gained, LiveRowsGained(table, id, file));
    change.live_rows_gained = SaturatingSum(change.live_rows_gained, gained);
    change.adds_deletes |= file.deletes_gained > 0;
    if (file.after.has_value()) {
      change.row_id_end = std::max(change.row_id_end, file.after->row_id_end);
    }
    if (file.is_added()) {
      if (IsNew(file.after->interval.begin)) {
        change.new_rows = SaturatingSum(change.new_rows, file.after->rows);
      }
      for (auto& [column, values] : change.added) {
        if (!file.described.contains(column)) values.AddFile(*file.after, nullptr);
        // A census takes the files that begin at its end for its rewrites.
        if (values.column().was_retyped() && !IsNew(file.after->interval.end))
          change.unsettled.insert(column);
      }
    } else if (file.before.has_value()) {
      change.removes_files = true;
      if (file.after.has_value() && (file.after->interval.begin < file.before->interval.begin ||
                                     file.after->interval.end > file.before->interval.end)) {
        for (const auto& [column, values] : change.added) change.unsettled.insert(column);
      }
    }
    return absl::OkStatus();
  }

  bool IsNew(SnapshotId snapshot) const { return snapshot > commit_.last_snapshot(Side::kBefore); }

  const CommitView& commit_;
  const StatisticsScope& scope_;
  ColumnHistoryCache& cache_;
  std::map<int64_t, TableChange> tables_;
  absl::btree_map<std::pair<int64_t, int64_t>, ChangedFile> files_;          // by table and id
  std::map<int64_t, absl::flat_hash_map<int64_t, int64_t>> deletes_before_;  // by table
};

}  // namespace

absl::StatusOr<std::map<int64_t, TableChange>> ReadTableChanges(const CommitView& commit,
                                                                const StatisticsScope* scope,
                                                                ColumnHistoryCache* cache) {
  return TableChangeReader(&commit, scope, cache).Run();
}

}  // namespace varve
