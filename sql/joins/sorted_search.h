// Searches a sorted sequence for values that mostly ascend, as the ids of files do.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>

namespace varve::sql {

// Thread-safety: one thread. Ownership: borrows the sequence.
template <typename T>
class SortedSearch {
 public:
  explicit SortedSearch(std::span<const T> sorted) : sorted_(sorted), at_(sorted.begin()) {}

  // The elements that are not less than `value`.
  std::span<const T> From(const T& value) {
    if (at_ != sorted_.begin() && !(at_[-1] < value)) {
      at_ = std::lower_bound(sorted_.begin(), at_, value);
    } else if (at_ != sorted_.end() && *at_ < value && ++at_ != sorted_.end() && *at_ < value) {
      at_ = std::lower_bound(at_, sorted_.end(), value);
    }
    return {at_, sorted_.end()};
  }

  bool Contains(const T& value) {
    const std::span<const T> rest = From(value);
    return !rest.empty() && rest.front() == value;
  }

 private:
  std::span<const T> sorted_;
  typename std::span<const T>::iterator at_;
};

}  // namespace varve::sql
