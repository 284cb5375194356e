// Versions of rows that a transaction has shown, by number: what ctid stands for, since a handle
// does not fit its 48 bits. PostgreSQL's numbers begin at (0,1).
//
// Thread-safety: as a standard container. Ownership: owns the handles that it returns.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/arena_allocator.h"
#include "catalog/row_transaction.h"
#include "catalog/version_map.h"
#include "sql/transaction/ctid.h"
#include "tiers/memory_format.h"

namespace varve::sql {

class ShownVersions {
 public:
  // The same number for the same version.
  int64_t NumberOf(std::string_view handle, SnapshotId begin) {
    key_.clear();
    AppendVersionKey(handle, begin, &key_);
    if (num_ascending_ == keys_.size() && (keys_.empty() || keys_.back() < key_)) {
      keys_.push_back(arena_.Copy(key_));
      return CtidOfPlace(num_ascending_++);
    }
    if (const std::optional<size_t> place = FindAmongAscending(key_)) return CtidOfPlace(*place);
    const auto [entry, is_new] = numbers_.Insert(key_, CtidOfPlace(keys_.size()));
    if (is_new) keys_.push_back(entry->first);
    return entry->second;
  }

  // nullopt: never shown.
  std::optional<RowVersion> Find(int64_t number) const {
    const int64_t place = PlaceOfCtid(number);
    if (place < 0 || static_cast<size_t>(place) >= keys_.size()) return std::nullopt;
    const std::string_view key = keys_[place];
    return RowVersion{.handle = HandleOfVersionKey(key), .begin = BeginOfVersionKey(key)};
  }

 private:
  std::optional<size_t> FindAmongAscending(std::string_view key) {
    if (next_ >= num_ascending_ || keys_[next_] != key) {
      if (keys_[num_ascending_ - 1] < key) return std::nullopt;
      const auto end = keys_.begin() + static_cast<std::ptrdiff_t>(num_ascending_);
      next_ = std::lower_bound(keys_.begin(), end, key) - keys_.begin();
      if (keys_[next_] != key) return std::nullopt;
    }
    return next_++;
  }

  ArenaAllocator<std::string_view> arena_;
  ArenaDeque<std::string_view> keys_{arena_};  // place i: the i-th number
  // The first so many are in key order, as a scan gives them, and need no map.
  size_t num_ascending_ = 0;
  size_t next_ = 0;              // among them, after the last one that was shown again
  VersionMap<int64_t> numbers_;  // of the others
  std::string key_;
};

}  // namespace varve::sql
