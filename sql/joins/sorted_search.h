// Searches a sorted sequence for values that mostly ascend, as the ids of files do.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <span>

namespace varve::sql {

// Thread-safety: one thread. Ownership: borrows the sequence.
template <typename T>
class SortedSearch {
 public:
  explicit SortedSearch(std::span<const T> sorted) : sorted_(sorted), at_(sorted.begin()) {}

  // The elements whose key is not less than `value`.
  template <typename KeyOf = std::identity>
  [[gnu::always_inline]] std::span<const T> From(const auto& value, KeyOf key_of = {}) {
    const auto is_less = [=](const T& element) { return std::invoke(key_of, element) < value; };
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
