// What a set of rows may hold in one column: NULLs, NaNs, and other values between two bounds.
//
// Bounds are kept as the texts that the catalog has, and compared as values of the column's type.
//
// Thread-safety: a value type.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "base/datum.h"
#include "base/type.h"

namespace varve {

class PossibleValues {
 public:
  using Text = std::optional<std::string_view>;  // nullopt: the bound is unknown
  struct Bound {
    std::string text;
    Datum value;  // NULL where the text is the value
  };

  // No rows. `order`: nullopt if the type has none; its bounds are always unknown.
  explicit PossibleValues(const std::optional<Type>& order) : order_(order) {}

  void AddNull() { has_nulls_ = true; }
  // Does nothing unless the type has NaNs.
  void AddNan();
  // A text that is no value of the type makes the bound unknown.
  void AddValue(std::string_view text);
  void AddValues(const Text& min, const Text& max);
  // Rows of which nothing is known.
  void AddAnything();
  // Requires, here and below: `other` has the same order.
  void Add(const PossibleValues& other);
  // Keeps what it says about NULLs and NaNs.
  void RemoveValues();

  const std::optional<Type>& order() const { return order_; }
  bool has_nulls() const { return has_nulls_; }
  bool has_nans() const { return has_nans_; }
  bool has_values() const { return has_values_; }
  // Unset if it is unknown, or there are no values.
  const std::optional<Bound>& min() const { return min_; }
  const std::optional<Bound>& max() const { return max_; }
  bool has_bounds() const { return min_.has_value() || max_.has_value(); }
  bool is_reversed() const;
  // Whether the server has widened a bound of a float (float_bounds.h), so that no row has it.
  bool has_widened_bound() const;
  bool is_single_value() const { return min_ && max_ && min_->text == max_->text; }

  bool Covers(const PossibleValues& other) const;
  // These ignore NULLs and NaNs.
  bool CoversValues(const PossibleValues& other) const;
  bool HasBoundsOf(const PossibleValues& other) const;

  // "'5' to '69' and NULLs"
  std::string Describe() const;

 private:
  std::optional<Bound> Read(const Text& text) const;
  // `outward`: how a bound compares that is wider on this side.
  bool Reaches(const std::optional<Bound>& own, const std::optional<Bound>& other,
               std::strong_ordering outward) const;
  void Widen(const std::optional<Bound>& min, const std::optional<Bound>& max);

  std::optional<Type> order_;
  bool has_nulls_ = false;
  bool has_nans_ = false;
  bool has_values_ = false;
  std::optional<Bound> min_;
  std::optional<Bound> max_;
};

}  // namespace varve
