// Minimum and maximum of statistics: text in the catalog, values of the column's type to compare.
//
// Thread-safety: free functions.
#pragma once

#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/row.h"
#include "base/type.h"
#include "lake/verify/rules.h"

namespace varve {

// The type whose order the bounds of a DuckLake column type ("int32", "decimal(12,2)") have;
// nullopt for types that have no order of their own here (nested types, variants, JSON, intervals),
// and for blobs, whose spelling differs between clients.
std::optional<Type> BoundType(std::string_view ducklake_type);

// Whether `low` is surely above `high`. NULL means unknown, and NaN is ordered differently by
// different clients: neither proves anything.
bool IsSurelyAbove(const Datum& low, const Datum& high);

// The bounds of a column as texts; NULL: unknown.
struct BoundTexts {
  std::optional<std::string_view> min;
  std::optional<std::string_view> max;
};

// The same as values of one type. They borrow from the texts and from this object, so do not move
// it.
struct BoundValues {
  bool Parse(const Type& type, const BoundTexts& texts);

  Datum min;
  Datum max;
  std::string min_bytes;
  std::string max_bytes;
};

// Compares the bounds of one column. They were written while it had one of its types, and which one
// is not said: the texts are read by each type all of them are values of. An order is proven only
// if every reading has it.
class BoundReader {
 public:
  // Any text may be a value of a type without a BoundType, so such a type leaves nothing proven.
  // The type "null" has no values, and is passed over.
  void AddType(std::string_view ducklake_type);

  // kBoundNotOfType, kBoundsReversed or none.
  std::optional<Rule> BrokenRule(const BoundTexts& bounds) const;
  // Whether values within `inner` surely lie outside `outer`.
  bool LieOutside(const BoundTexts& inner, const BoundTexts& outer) const;

  // A shortcut for many bounds within one pair, which Read parses once; false: it cannot.
  bool Read(const BoundTexts& bounds, BoundValues* values) const;
  // If true, `inner` breaks no rule and does not lie outside.
  bool LieSoundlyWithin(const BoundTexts& inner, const BoundValues& outer) const;

 private:
  std::vector<Type> types_;
  bool has_unordered_type_ = false;
};

}  // namespace varve
