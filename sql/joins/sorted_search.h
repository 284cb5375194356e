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
  [[gnu::always_inline]] std::span<const T> From(const T& value) {
    const auto is_less = [=](const T& element) { return element < value; };
    if (at_ != sorted_.begin() && !is_less(at_[-1])) {
      at_ = std::partition_point(sorted_.begin(), at_, is_less);
    } else if (at_ != sorted_.end() && is_less(*at_) && ++at_ != sorted_.end() && is_less(*at_)) {
      at_ = std::partition_point(at_, sorted_.end(), is_less);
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
