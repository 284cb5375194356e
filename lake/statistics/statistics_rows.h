// Rows of the three relations of statistics: their columns, and what they tell a reader.
//
// Thread-safety: constants and free functions.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/datum.h"
#include "base/row.h"
#include "lake/statistics/possible_values.h"

namespace varve {

// Positions of columns, as entities.proto declares them. A row has a place for those that its
// catalog lacks.
namespace table_stats {
inline constexpr size_t kRecordCount = 1, kNextRowId = 2, kFileSize = 3;
}
namespace column_stats {
inline constexpr size_t kContainsNull = 2, kContainsNan = 3, kMin = 4, kMax = 5, kExtra = 6;
inline constexpr size_t kMinIsExact = 7, kMaxIsExact = 8;
// The id of no column. DuckDB 1.5.2 cannot read a table that has no row at all, so exports and
// refs of the past have one.
inline constexpr int64_t kPlaceholderColumn = 2'147'483'647;
}  // namespace column_stats
namespace file_stats {
inline constexpr size_t kValueCount = 4, kNullCount = 5, kMin = 6, kMax = 7, kContainsNan = 8;
inline constexpr size_t kExtra = 9, kMinIsExact = 10, kMaxIsExact = 11;
}  // namespace file_stats

inline std::optional<std::string_view> TextOrNullOf(const Datum& value) {
  return value.is_null() ? std::nullopt : std::optional(value.bytes());
}

// What a row of ducklake_table_column_stats allows. NULL allows everything.
PossibleValues AllowedBy(const Row& statistics, const std::optional<Type>& order);

// Whether a reader can use its bounds: they are values, and in order. With `needs_both`, they must
// also be known or unknown together unless they are text, because DuckDB 1.5 takes a number's
// missing bound for the far end of its type.
bool HasSoundBounds(const Row& statistics, const PossibleValues& allowed, bool needs_both);

// The row, changed as little as it takes to allow `needed`. Bounds that are not sound are replaced.
struct CoverOptions {
  bool has_exactness = false;    // the catalog has min_is_exact and max_is_exact
  bool needs_both = true;        // as for HasSoundBounds
  bool fills_unknown = false;    // unknown bounds are replaced too
  bool replaces_narrow = false;  // and those that leave values out, rather than widened
};
Row CoverValues(Row statistics, const PossibleValues& needed, const CoverOptions& options);

// The row, with those of `needed` in place of bounds that are wider. Without values, it has none.
Row NarrowToValues(Row statistics, const PossibleValues& needed);

// The extra_stats of a geometry column that allow those of both. DuckDB takes a column without them
// for one without values. Returns `ours` itself if it allows `theirs`, or either has another form.
std::string UniteGeometries(std::string_view ours, std::string_view theirs);

// The extra_stats of a variant column, with NaNs allowed in each field. nullopt: none rules them
// out, or they have another form.
std::optional<std::string> AllowNansInVariant(std::string_view fields);

}  // namespace varve
