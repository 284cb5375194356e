#include "lake/stored_rows.h"

#include <algorithm>
#include <map>

#include "base/status.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "catalog/file_search.h"
#include "catalog/snapshot_counters.h"
#include "lake/differing_files.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

struct ShownInlinedRow {
  SnapshotId begin = 0;
  Row values;  // without the begin and the end
};

class ShownContents {
 public:
  explicit ShownContents(const TableState& state)
      : view_(state.view), table_(state.table), lake_(view_.state()) {}

  absl::Status Open() {
    VARVE_RETURN_IF_ERROR(
        ForEachShown(kTable, {table_}, [&](const VisitedRow&) { exists = true; }));
    if (!exists || view_.is_current()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(view_.state(), view_.snapshot()));
    first_later_file = counters.next_file_id;
    return absl::OkStatus();
  }

  // Requires: Open has succeeded.
  absl::Status Read(const FileChoice& chosen) {
    if (!exists) return absl::OkStatus();
    if (chosen.has_value()) {
      for (const int64_t id : *chosen) VARVE_RETURN_IF_ERROR(ReadFiles({table_, id}));
    } else {
      VARVE_RETURN_IF_ERROR(ReadFiles({table_}));
    }
    if (!by_id_.empty()) VARVE_RETURN_IF_ERROR(ReadDeletes(/*of_all=*/!chosen.has_value()));
    std::vector<RelationRef> relations;
    VARVE_RETURN_IF_ERROR(ForEachShown(kInlinedDataTables, {table_}, [&](const VisitedRow& row) {
      relations.push_back(view_.relations().FindByName(row.Text("table_name")));
    }));
    for (const RelationRef& relation : relations) {
      if (relation != nullptr && relation->end_column.has_value()) {
        VARVE_RETURN_IF_ERROR(ReadInlinedRows(*relation));
      }
    }
    return absl::OkStatus();
  }

  bool exists = false;
  int64_t first_later_file = INT64_MAX;
  std::multimap<std::pair<std::string, int64_t>, ShownFile> files;       // by path and first row id
  std::multimap<std::pair<std::string, int64_t>, ShownInlinedRow> rows;  // by relation and row id

 private:
  absl::Status ForEachShown(RelationId relation, CommitView::KeyPrefix key,
                            absl::FunctionRef<void(const VisitedRow&)> visit) const {
    const VersionSet versions = view_.is_current() ? VersionSet::kLive : VersionSet::kBoth;
    return lake_.ForEachRow(CommitView::Side::kBefore, relation, key, versions,
                            [&](const VisitedRow& row) {
                              if (IsVisible(row.begin(), row.end(), view_.snapshot())) visit(row);
                              return absl::OkStatus();
                            });
  }

  bool Spans(const VisitedRow& file) const {
    return file.Int("partial_max") > static_cast<int64_t>(view_.snapshot());
  }

  absl::Status ReadFiles(CommitView::KeyPrefix key) {
    return ForEachShown(kDataFile, key, [&](const VisitedRow& row) {
      const int64_t row_id_start = row.Int("row_id_start");
      const auto added = files.emplace(std::pair(std::string(row.Text("path")), row_id_start),
                                       ShownFile{.id = row.Key(1),
                                                 .begin = row.begin(),
                                                 .rows = row.Int("record_count"),
                                                 .has_snapshots = row.Int("partial_max") >= 0,
                                                 .row_id_start = row_id_start,
                                                 .spans = Spans(row)});
      by_id_[row.Key(1)] = &added->second;
    });
  }

  absl::Status ForEachDeleteFile(bool of_all,
                                 absl::FunctionRef<void(const VisitedRow&)> visit) const {
    if (of_all) return ForEachShown(kDeleteFile, {table_}, visit);
    Term of_files{.column = *BuiltinRelationById(kDeleteFile)->columns.Find("data_file_id"),
                  .op = Comparison::kIn,
                  .constants = Row(by_id_.size())};
    for (size_t i = 0; const auto& [id, file] : by_id_)
      of_files.constants.Set(i++, Datum::Int64(id));
    return ForEachMatchingFile(lake_, kDeleteFile, table_, of_files, [&](const VisitedRow& row) {
      if (IsVisible(row.begin(), row.end(), view_.snapshot())) visit(row);
      return absl::OkStatus();
    });
  }

  absl::Status ReadDeletes(bool of_all) {
    VARVE_RETURN_IF_ERROR(ForEachDeleteFile(of_all, [&](const VisitedRow& row) {
      const auto found = by_id_.find(row.Int("data_file_id"));
      if (found == by_id_.end()) return;
      ShownFile& file = *found->second;
      file.delete_file += row.Text("path");
      file.deleted_by_file = row.Int("delete_count");
      // A flush gives its delete files no partial_max (lake/flushed_deletes.h).
      file.spans |= Spans(row) || (row.Int("partial_max") < 0 && row.Key(1) >= first_later_file);
    }));
    const RelationRef inlined = view_.relations().FindByName(InlinedDeleteName(table_));
    if (inlined == nullptr || !inlined->begin_column.has_value()) return absl::OkStatus();
    return ForEachShown(inlined->id, {}, [&](const VisitedRow& row) {
      const auto found = by_id_.find(row.Key(0));
      if (found != by_id_.end()) found->second->inlined_deletes.push_back(row.Key(1));
    });
  }

  absl::Status ReadInlinedRows(const RelationSchema& relation) {
    return ForEachShown(relation.id, {}, [&](const VisitedRow& row) {
      Row values(row.values());
      values.Set(*relation.begin_column, Datum());
      values.Set(*relation.end_column, Datum());
      rows.emplace(std::pair(relation.name, row.Key(0)),
                   ShownInlinedRow{.begin = row.begin(), .values = std::move(values)});
    });
  }

  const ReadView& view_;
  const int64_t table_;
  const CommitView lake_;
  std::map<int64_t, ShownFile*> by_id_;
};

// Adds the rows of a file to the growth, or subtracts them. A row may be deleted in both ways.
void CountShownFile(const ShownFile& file, bool is_added, StoredDifference* difference) {
  const int64_t inlined = std::ssize(file.inlined_deletes);
  const bool is_known = !file.spans && file.rows >= 0 && file.deleted_by_file >= 0;
  const int64_t least = is_known ? file.rows - file.deleted_by_file - inlined : 0;
  const int64_t most = is_known        ? file.rows - std::max(file.deleted_by_file, inlined)
                       : file.rows < 0 ? INT64_MAX
                                       : file.rows;
  difference->least_growth = SaturatingSum(difference->least_growth, is_added ? least : -most);
  difference->most_growth = SaturatingSum(difference->most_growth, is_added ? most : -least);
}

void CompareShownFiles(ShownContents* from, ShownContents* to, const std::set<int64_t>& ending,
                       StoredDifference* difference) {
  for (auto& [key, old] : from->files) {
    auto node = ending.contains(old.id) ? decltype(to->files)::node_type() : to->files.extract(key);
    if (node.empty()) {
      CountShownFile(old, /*is_added=*/false, difference);
      difference->ended.push_back(std::move(old));
      continue;
    }
    ShownFile& now = node.mapped();
    difference->has_new_ids |= old.id != now.id;
    if (old.spans || now.spans || old.delete_file != now.delete_file ||
        old.inlined_deletes != now.inlined_deletes) {
      CountShownFile(old, /*is_added=*/false, difference);
      CountShownFile(now, /*is_added=*/true, difference);
      difference->changed.emplace_back(std::move(old), std::move(now));
    }
  }
  for (auto& [key, now] : to->files) {
    CountShownFile(now, /*is_added=*/true, difference);
    difference->begun.push_back(std::move(now));
  }
}

void CompareShownRows(const ShownContents& from, ShownContents* to, StoredDifference* difference) {
  const int64_t growth = std::ssize(to->rows) - std::ssize(from.rows);
  difference->least_growth = SaturatingSum(difference->least_growth, growth);
  difference->most_growth = SaturatingSum(difference->most_growth, growth);
  for (const auto& [key, old] : from.rows) {
    const auto now = to->rows.find(key);
    if (now == to->rows.end() || now->second.values != old.values) {
      difference->ended_rows.insert(key);
      continue;
    }
    difference->has_new_ids |= now->second.begin != old.begin;
    to->rows.erase(now);
  }
  for (const auto& [key, now] : to->rows) difference->begun_rows.insert(key);
}

}  // namespace

absl::StatusOr<StoredDifference> CompareStoredRows(const TableState& from, const TableState& to,
                                                   const std::set<int64_t>& ending) {
  ShownContents before(from);
  ShownContents after(to);
  VARVE_RETURN_IF_ERROR(before.Open());
  VARVE_RETURN_IF_ERROR(after.Open());
  FileChoice files;
  if (before.exists && after.exists) {
    VARVE_ASSIGN_OR_RETURN(
        files,
        FindDifferingFiles(from, to, std::min(before.first_later_file, after.first_later_file)));
  }
  if (files.has_value()) files->insert(ending.begin(), ending.end());
  VARVE_RETURN_IF_ERROR(before.Read(files));
  VARVE_RETURN_IF_ERROR(after.Read(files));
  StoredDifference difference;
  CompareShownFiles(&before, &after, ending, &difference);
  CompareShownRows(before, &after, &difference);
  return difference;
}

absl::StatusOr<bool> IsOfInsert(const ReadView& view, int64_t table, SnapshotId begin) {
  const auto only_inserts = [&](const VisitedRow& snapshot) {
    const std::vector<Action> actions =
        ParseChangesMade(snapshot.Text("changes_made")).value_or(std::vector<Action>());
    const auto lists = [&](absl::FunctionRef<bool(Operation)> is_meant) {
      return std::ranges::any_of(actions, [&](const Action& action) {
        return action.id == table && is_meant(action.operation);
      });
    };
    // An undrop lists no insert.
    return lists([](Operation one) { return one == Operation::kInsert; }) && !lists(TouchesFiles);
  };
  return CommitView(view.state())
      .AnyRow(CommitView::Side::kBefore, kSnapshotChanges, {static_cast<int64_t>(begin)},
              VersionSet::kLive, only_inserts);
}

absl::StatusOr<bool> WasSorted(const ReadView& view, int64_t table) {
  return CommitView(view.state())
      .AnyRow(CommitView::Side::kBefore, kSortInfo, {}, VersionSet::kBoth,
              [&](const VisitedRow& order) { return order.Int("table_id") == table; });
}

}  // namespace varve
