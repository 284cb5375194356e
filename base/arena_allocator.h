// An allocator for containers that may grow to millions of entries and are freed as a whole. Each
// container has an arena of its own, which may spill. Erased entries keep their space.
//
// Thread-safety: as the container. Ownership: copies share the arena.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>
#include <type_traits>

#include "base/arena.h"

namespace varve {

// NOLINTBEGIN(readability-identifier-naming): the standard's names
template <typename T>
class ArenaAllocator {
 public:
  using value_type = T;
  using propagate_on_container_move_assignment = std::true_type;
  using propagate_on_container_swap = std::true_type;

  ArenaAllocator()
      : arena_(std::make_shared<Arena>(ArenaOptions{.first_chunk_bytes = 768, .may_spill = true})) {
  }
  // No moves: a container that was moved from must stay usable.
  ArenaAllocator(const ArenaAllocator&) = default;
  ArenaAllocator& operator=(const ArenaAllocator&) = default;
  template <typename Other>
  ArenaAllocator(const ArenaAllocator<Other>& other) : arena_(other.arena_) {}

  T* allocate(size_t count) {
    // NOLINTNEXTLINE(bugprone-sizeof-expression): T may be a pointer
    return static_cast<T*>(arena_->Allocate(count * sizeof(T), alignof(T)));
  }
  void deallocate(T* /*data*/, size_t /*count*/) {}
  bool operator==(const ArenaAllocator&) const = default;

  // The copy lives as long as the arena.
  std::string_view Copy(std::string_view text) const {
    if (text.empty()) return {};
    auto* const bytes = static_cast<char*>(arena_->Allocate(text.size(), /*alignment=*/1));
    std::ranges::copy(text, bytes);
    return {bytes, text.size()};
  }

 private:
  template <typename Other>
  friend class ArenaAllocator;

  std::shared_ptr<Arena> arena_;
};
// NOLINTEND(readability-identifier-naming)

template <typename T>
using ArenaDeque = std::deque<T, ArenaAllocator<T>>;

}  // namespace varve
