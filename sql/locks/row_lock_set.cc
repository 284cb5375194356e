#include "sql/locks/row_lock_set.h"

#include <algorithm>

namespace varve::sql {
namespace {

uint64_t BitOfRow(uint64_t row) {
  return uint64_t{1} << (row % RowLockSet::kRowsPerBitmap);
}

}  // namespace

bool RowLockSet::empty() const {
  return std::ranges::all_of(groups_, [](const Group& group) { return group.bitmaps.empty(); });
}

LockModes RowLockSet::ModesOf(uint64_t row) const {
  for (const Group& group : groups_) {
    const auto bitmap = group.bitmaps.find(row / kRowsPerBitmap);
    if (bitmap != group.bitmaps.end() && (bitmap->second & BitOfRow(row)) != 0) return group.modes;
  }
  return 0;
}

void RowLockSet::Set(uint64_t row, LockModes modes) {
  if (modes != 0 && std::ranges::count(groups_, modes, &Group::modes) == 0) {
    groups_.push_back({.modes = modes});
  }
  for (Group& group : groups_) {
    if (group.modes == modes) {
      group.bitmaps[row / kRowsPerBitmap] |= BitOfRow(row);
    } else if (const auto bitmap = group.bitmaps.find(row / kRowsPerBitmap);
               bitmap != group.bitmaps.end()) {
      bitmap->second &= ~BitOfRow(row);
      if (bitmap->second == 0) group.bitmaps.erase(bitmap);
    }
  }
}

}  // namespace varve::sql
