#include "refs/merge/former_types.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/definitions.h"
#include "lake/statistics/column_history.h"

namespace varve {
namespace {

using Version = ColumnHistory::Version;

// Whether the column is dropped before the version begins.
bool FollowsGap(const ColumnHistory& column, const Version& version) {
  return &version != &column.versions.front() &&
         std::all_of(&column.versions.front(), &version, [&](const Version& earlier) {
           return earlier.interval.end < version.interval.begin;
         });
}

// One that ends where it begins.
Version Unshown(SnapshotId snapshot, const std::string& name, const std::string& type) {
  return {.interval = {.begin = snapshot, .end = snapshot}, .name = name, .type = type};
}

// Before the column's first version, so that each is an earlier type and has a key of its own.
std::vector<Version> FindLostTypes(const ColumnHistory& of_branch, const ColumnHistory& known) {
  std::set<std::string> types;
  for (const Version& version : known.versions) types.insert(version.type);
  std::vector<Version> lost;
  SnapshotId next = known.versions.front().interval.begin;
  for (const Version& version : of_branch.versions) {
    if (next > 0 && types.insert(version.type).second)
      lost.push_back(Unshown(--next, known.versions.front().name, version.type));
  }
  return lost;
}

// For a column that the branch has restored and then changed, and that returns from `first_new` on.
std::optional<Version> FindLostRestore(const ColumnHistory& of_branch, const ColumnHistory& known,
                                       SnapshotId first_new) {
  const auto back = std::ranges::find_if(
      known.versions, [&](const Version& one) { return one.interval.begin >= first_new; });
  const auto is_restored = [&](const Version& one) { return FollowsGap(of_branch, one); };
  const auto is_same = [&](const Version& one) {
    return one.name == back->name && one.type == back->type;
  };
  if (back == known.versions.end() || !FollowsGap(known, *back) ||
      std::any_of(known.versions.begin(), back, is_same) ||
      std::ranges::none_of(of_branch.versions, is_restored)) {
    return std::nullopt;
  }
  const Version& dropped = *std::prev(back);
  if (dropped.interval.begin == dropped.interval.end) return std::nullopt;  // the key is taken
  return Unshown(dropped.interval.end, back->name, dropped.type);
}

// The rest of its row is that of the column's first version.
absl::Status StageVersion(const Version& version, int64_t table, const ColumnHistory& column,
                          RowTransaction* target) {
  const SnapshotId model = column.versions.front().interval.begin;
  std::optional<Row> row;
  VARVE_RETURN_IF_ERROR(CommitView(target).ForEachRow(CommitView::Side::kAfter, kColumn,
                                                      {table, column.id}, VersionSet::kBoth,
                                                      [&](const VisitedRow& any) {
                                                        if (any.begin() == model)
                                                          row = Row(any.values());
                                                        return absl::OkStatus();
                                                      }));
  assert(row.has_value());
  const RelationRef columns = target->directory()->FindById(kColumn);
  const Datum snapshot = Datum::Int64(static_cast<int64_t>(version.interval.begin));
  SetColumn(*columns, {"column_name", Datum::Bytes(version.name)}, &*row);
  SetColumn(*columns, {"column_type", Datum::Bytes(version.type)}, &*row);
  SetColumn(*columns, {"begin_snapshot", snapshot}, &*row);
  SetColumn(*columns, {"end_snapshot", snapshot}, &*row);
  return target->Insert(columns, row->values());
}

}  // namespace

absl::Status StageFormerTypes(const TableState& of_branch, int64_t table, RowTransaction* target) {
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories written,
                         ReadColumnHistories(CommitView(of_branch.view.state()),
                                             CommitView::Side::kBefore, of_branch.table));
  VARVE_ASSIGN_OR_RETURN(const ColumnHistories known,
                         ReadColumnHistories(CommitView(target), CommitView::Side::kAfter, table));
  for (const auto& [id, column] : written) {
    if (!column.is_live() || !known.contains(id)) continue;
    std::vector<Version> lost = FindLostTypes(column, known.at(id));
    if (auto restored = FindLostRestore(column, known.at(id), target->base().last_snapshot() + 1))
      lost.push_back(*std::move(restored));
    for (const Version& version : lost)
      VARVE_RETURN_IF_ERROR(StageVersion(version, table, known.at(id), target));
  }
  return absl::OkStatus();
}

}  // namespace varve
