#include "lake/hidden_columns.h"

#include <algorithm>
#include <cassert>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/lake_version.h"
#include "lake/inlined_shape.h"
#include "relations/row_reader.h"

namespace varve {

bool MergesSpanSchemaVersions(std::string_view version) {
  return !IsOpenToDuckDb15(version);
}

HiddenColumns::File HiddenColumns::File::Of(const VisitedRow& data_file) {
  assert(data_file.relation().id == kDataFile);
  File file{.id = data_file.Key(1), .begin = data_file.begin()};
  if (const int64_t newest = data_file.Int("partial_max"); newest >= 0) file.newest_rows = newest;
  return file;
}

absl::StatusOr<HiddenColumns> HiddenColumns::Read(const CommitView* lake, CommitView::Side side,
                                                  int64_t table,
                                                  std::optional<SnapshotId> live_at) {
  assert(lake != nullptr);
  HiddenColumns columns(lake, side, table);
  columns.live_at_ = live_at;
  const auto add = [&](const VisitedRow& version) {
    columns.versions_[version.Key(1)].push_back({.begin = version.begin(), .end = version.end()});
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(lake->ForEachRow(side, kColumn, {table}, VersionSet::kBoth, add));
  return columns;
}

absl::Status HiddenColumns::ForEachLiveRow(RelationId relation, CommitView::KeyPrefix key,
                                           CommitView::Visitor visit) const {
  if (!live_at_.has_value())
    return lake_->ForEachRow(side_, relation, key, VersionSet::kLive, visit);
  return lake_->ForEachRow(side_, relation, key, VersionSet::kBoth, [&](const VisitedRow& row) {
    const SnapshotInterval version = {.begin = row.begin(), .end = row.end()};
    return IsVisible(version, *live_at_) ? visit(row) : absl::OkStatus();
  });
}

bool HiddenColumns::IsShown(int64_t column, SnapshotId snapshot) const {
  const auto found = versions_.find(column);  // it may have expired
  return found != versions_.end() && std::ranges::any_of(found->second, [&](const auto& version) {
           return IsVisible(version, snapshot);
         });
}

std::set<int64_t> HiddenColumns::ShownAt(SnapshotId snapshot) const {
  std::set<int64_t> shown;
  for (const auto& [column, versions] : versions_) {
    if (IsShown(column, snapshot)) shown.insert(column);
  }
  return shown;
}

absl::StatusOr<bool> HiddenColumns::HasStatistics(CommitView::KeyPrefix table_column_file) const {
  return lake_->AnyRow(side_, kFileColumnStats, table_column_file, VersionSet::kLive,
                       [](const VisitedRow&) { return true; });
}

absl::StatusOr<bool> HiddenColumns::IsHeldBy(int64_t file, int64_t column) const {
  return HasStatistics({table_, column, file});
}

bool HiddenColumns::IsAddedAfter(int64_t column, SnapshotId snapshot) const {
  const auto found = versions_.find(column);
  return found != versions_.end() && std::ranges::all_of(found->second, [&](const auto& version) {
           return version.begin > snapshot;
         });
}

absl::StatusOr<bool> HiddenColumns::IsHiddenBy(const File& file, int64_t column,
                                               bool spans_versions) const {
  // The client compacts such a file with the columns of its newest rows. Of a later column, the
  // file has only the default, which readers supply if the column is missing.
  if (spans_versions && file.newest_rows.has_value() &&
      (IsShown(column, *file.newest_rows) || IsAddedAfter(column, *file.newest_rows))) {
    return false;
  }
  // A file from before its table is another fault.
  return IsShown(column, file.begin) || ShownAt(file.begin).empty() ? false
                                                                    : IsHeldBy(file.id, column);
}

absl::StatusOr<std::set<int64_t>> HiddenColumns::FindLiveFilesHiding(
    const std::set<int64_t>& columns, bool spans_versions) const {
  std::vector<int64_t> held;
  for (const int64_t column : columns) {
    VARVE_ASSIGN_OR_RETURN(const bool is_held, HasStatistics({table_, column}));
    if (is_held) held.push_back(column);
  }
  std::set<int64_t> files;
  if (held.empty()) return files;
  const auto inspect = [&](const VisitedRow& row) -> absl::Status {
    const File file = File::Of(row);
    for (const int64_t column : held) {
      VARVE_ASSIGN_OR_RETURN(const bool is_hidden, IsHiddenBy(file, column, spans_versions));
      if (is_hidden) files.insert(file.id);
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(ForEachLiveRow(kDataFile, {table_}, inspect));
  return files;
}

absl::StatusOr<std::map<std::string, std::set<SnapshotId>>> HiddenColumns::FindInlinedRowsHiding(
    const std::set<int64_t>& columns) const {
  std::map<std::string, std::set<SnapshotId>> begins;
  if (columns.empty()) return begins;
  const auto inspect = [&](const VisitedRow& listing) -> absl::Status {
    const RelationRef relation = lake_->relations(side_).FindByName(listing.Text("table_name"));
    if (relation == nullptr || !relation->end_column.has_value()) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const InlinedShape shape,
                           FindInlinedShape(*lake_, table_, listing.Key(1)));
    std::set<int64_t> held = columns;
    std::erase_if(held, [&](int64_t column) { return !IsShown(column, shape.made_at); });
    if (held.empty()) return absl::OkStatus();
    return ForEachLiveRow(relation->id, {}, [&](const VisitedRow& row) {
      if (std::ranges::any_of(held, [&](int64_t column) { return !IsShown(column, row.begin()); }))
        begins[relation->name].insert(row.begin());
      return absl::OkStatus();
    });
  };
  VARVE_RETURN_IF_ERROR(
      lake_->ForEachRow(side_, kInlinedDataTables, {table_}, VersionSet::kLive, inspect));
  return begins;
}

absl::StatusOr<std::vector<TableWithHiddenColumn>> FindTablesWithHiddenColumns(
    const ReadView& view, std::string_view version) {
  const CommitView lake(view.state());
  const auto past = view.is_current() ? std::nullopt : std::optional(view.snapshot());
  std::vector<TableWithHiddenColumn> tables;
  const auto inspect = [&](const RowReader& row) -> absl::Status {
    const int64_t table = row.Int(0);
    VARVE_ASSIGN_OR_RETURN(const auto columns,
                           HiddenColumns::Read(&lake, CommitView::Side::kBefore, table, past));
    const std::set<int64_t> live = columns.ShownAt(view.snapshot());
    VARVE_ASSIGN_OR_RETURN(const auto files,
                           columns.FindLiveFilesHiding(live, MergesSpanSchemaVersions(version)));
    VARVE_ASSIGN_OR_RETURN(const auto rows, columns.FindInlinedRowsHiding(live));
    if (!files.empty() || !rows.empty()) {
      tables.push_back(
          {.id = table,
           .name = std::string(row.Text(1)),
           .place = files.empty() ? rows.begin()->first : StrCat("data file ", *files.begin())});
    }
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kTable, {"table_id", "table_name"}, {}, inspect));
  return tables;
}

}  // namespace varve
