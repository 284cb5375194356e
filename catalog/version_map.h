// An ordered map from version keys (tiers/memory_format.h) for millions of versions: it lies in
// an arena, and a key that sorts last is added without a search.
//
// Thread-safety: as a standard container. Ownership: a key's bytes stay until the map goes, also
// after Erase; iterators last until the next change.
#pragma once

#include <cassert>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/arena_allocator.h"

namespace varve {

template <typename Value>
class VersionMap {
 public:
  using Entries = absl::btree_map<std::string_view, Value, std::less<std::string_view>,
                                  ArenaAllocator<std::pair<const std::string_view, Value>>>;
  using Iterator = typename Entries::const_iterator;

  bool empty() const { return entries_.empty(); }
  size_t size() const { return entries_.size(); }
  Iterator begin() const { return entries_.begin(); }
  Iterator end() const { return entries_.end(); }
  Iterator lower_bound(std::string_view key) const {
    return highest_ < key ? end() : entries_.lower_bound(key);
  }

  // Another number after every change.
  uint64_t edition() const { return edition_; }

  // nullptr: there is none.
  const Value* Find(std::string_view key) const {
    const Iterator found = lower_bound(key);
    return found != end() && found->first == key ? &found->second : nullptr;
  }

  // The same without a search if the key follows the last one that was found with this hint.
  struct Hint {
    Iterator next;
    std::optional<uint64_t> edition;
  };
  const Value* Find(std::string_view key, Hint* hint) const {
    if (hint->edition != edition_ || hint->next == end() || hint->next->first != key) {
      *hint = {.next = lower_bound(key), .edition = edition_};
      if (hint->next == end() || hint->next->first != key) return nullptr;
    }
    return &hint->next++->second;
  }

  // The entry with this key, and whether it is new.
  std::pair<Iterator, bool> Insert(std::string_view key, const Value& value) {
    const Iterator place = lower_bound(key);
    if (place != end() && place->first == key) return {place, false};
    ++edition_;
    key = arena_.Copy(key);
    if (place == end()) highest_ = key;
    return {entries_.insert(place, {key, value}), true};
  }

  // Takes the entries of `other`, and gives each the value that `value_of` returns for its key, in
  // key order. Requires: this map is empty.
  template <typename ValueOf>
  void Take(VersionMap other, ValueOf value_of) {
    assert(empty());
    std::swap(arena_, other.arena_);
    entries_.swap(other.entries_);  // an assignment would copy them into this arena
    highest_ = other.highest_;
    ++edition_;
    for (auto& [key, value] : entries_) value = value_of(key);
  }

  void Erase(std::string_view key) { edition_ += entries_.erase(key); }
  void Clear() {
    entries_.clear();
    ++edition_;
  }

 private:
  typename Entries::allocator_type arena_;
  Entries entries_{arena_};
  std::string_view highest_;  // no key is above it
  uint64_t edition_ = 0;
};

}  // namespace varve
