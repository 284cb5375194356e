#include "store/key_eraser.h"

#include <span>
#include <utility>

#include "store/bulk_writes.h"

namespace varve {

void KeyEraser::Erase(std::string_view key, bool follows_last) {
  if (!follows_last) Finish();
  if (num_held_ == held_.size()) held_.emplace_back();
  held_[num_held_++].assign(key);
  if (num_held_ == kShortestRange) ReleaseHeld();
}

void KeyEraser::Finish() {
  ReleaseHeld();
  EndRange();
}

// A batch reports only that it has grown too large, which its writing repeats.
void KeyEraser::ReleaseHeld() {
  const std::span<const std::string> keys(held_.data(), std::exchange(num_held_, 0));
  if (keys.empty()) return;
  if (keys.size() == kShortestRange || !range_first_.empty()) {
    std::string end = keys.back() + '\0';
    if (!HasKeysInMemtable(store_, family_, keys.front(), end)) {
      if (range_first_.empty()) range_first_ = keys.front();
      range_end_ = std::move(end);
      return;
    }
  }
  EndRange();
  for (const std::string& key : keys) batch_.Delete(family_, key).PermitUncheckedError();
}

void KeyEraser::EndRange() {
  if (range_first_.empty()) return;
  batch_.DeleteRange(family_, range_first_, range_end_).PermitUncheckedError();
  range_first_.clear();
}

}  // namespace varve
