// Versions of rows that a transaction has shown, by number: what ctid stands for, since a handle
// does not fit its 48 bits. PostgreSQL's numbers begin at (0,1).
//
// Thread-safety: as a standard container. Ownership: owns the handles that it returns.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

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
  VersionMap<int64_t> numbers_;
  std::deque<std::string_view> keys_;  // of numbers_; place i: the i-th number
  std::string key_;
};

}  // namespace varve::sql
