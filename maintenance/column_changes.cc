#include "maintenance/column_changes.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "lake/codec/inlined_value.h"
#include "maintenance/fold_inputs.h"

namespace varve {
namespace {

SnapshotId LastUpTo(const std::set<SnapshotId>& snapshots, SnapshotId snapshot) {
  return *std::prev(snapshots.upper_bound(snapshot));
}

std::string InitialDefaultOf(const ColumnHistory::Version& version) {
  return version.initial_default.value_or("NULL");
}

}  // namespace

ColumnChanges::ColumnChanges(const ColumnHistories* columns, const RetainedSnapshots* retained)
    : columns_(*columns), retained_(*retained), oldest_(retained->AtOrAbove(0).value_or(0)) {
  for (const auto& [id, column] : columns_) {
    const std::string* type = &column.versions.front().type;
    for (const ColumnHistory::Version& version : column.versions) {
      changes_.insert({version.interval.begin, version.interval.end});
      if (*std::exchange(type, &version.type) != version.type) {
        separating_.insert(version.interval.begin);
      }
    }
  }
  separating_.insert(changes_.lower_bound(oldest_), changes_.end());
}

SnapshotId ColumnChanges::GroupOf(SnapshotId begin) const {
  return LastUpTo(separating_, begin);
}

// Whether every reader takes the same value for it in a file that lacks it.
bool ColumnChanges::IsFillable(const ColumnHistory& column) const {
  const std::string initial = InitialDefaultOf(column.versions.back());
  const auto has_another = [&](const auto& version) {
    return InitialDefaultOf(version) != initial;
  };
  if (std::ranges::any_of(column.versions, has_another)) return false;
  // Readers do not agree on whether that is a text.
  const auto spells_null = [](const auto& version) { return version.initial_default == "NULL"; };
  if (std::ranges::any_of(column.versions, spells_null)) return false;
  // The text of the default of a blob or a variant is not its bytes.
  if (initial != "NULL" && (column.parent || column.was_retyped() || IsBinaryType(column.type()))) {
    return false;
  }
  return std::ranges::all_of(columns_, [&](const auto& entry) {
    return entry.second.parent != column.id || entry.first <= column.id ||
           (initial == "NULL" && IsFillable(entry.second));
  });
}

bool ColumnChanges::IsShown(const ColumnHistory& column, SnapshotInterval rows) const {
  return std::ranges::any_of(column.versions, [&](const auto& version) {
    return !retained_.IsReclaimable(std::max(rows.begin, version.interval.begin),
                                    std::min(rows.end, version.interval.end));
  });
}

void ColumnChanges::Describe(SnapshotInterval rows, SnapshotId newest, proto::FoldJob* job) const {
  const auto is_left = [&](const auto& entry) {
    return entry.second.At(newest) != nullptr && IsShown(entry.second, rows);
  };
  // If all columns of that time have gone, the outputs get one of the oldest snapshot.
  if (std::ranges::none_of(columns_, is_left)) newest = std::max(newest, oldest_);
  for (const auto& [id, column] : columns_) {
    if (!IsShown(column, rows)) continue;
    job->add_only_columns(id);
    const ColumnHistory::Version* const version = column.At(newest);
    if (version == nullptr || column.parent.has_value() || !IsFillable(column)) continue;
    proto::FoldColumn& fillable = *job->add_fillable_columns();
    fillable.set_id(id);
    fillable.set_name(version->name);
    fillable.set_type(version->type);
    if (InitialDefaultOf(*version) != "NULL")
      fillable.set_initial_default(*version->initial_default);
    DescribeColumns(columns_, newest, fillable.mutable_fields(), id);
  }
  if (oldest_ > 0) {
    job->set_least_begin(static_cast<int64_t>(LastUpTo(changes_, std::min(newest, oldest_ - 1))));
  }
}

}  // namespace varve
