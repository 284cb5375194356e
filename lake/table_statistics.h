// Statistics of whole tables: counted up and widened in place, never narrowed (DuckLake 1.0
// specification, ducklake_table_stats and ducklake_table_column_stats).
//
// A transaction collects what it adds as a delta; the commit applies it to whatever the statistics
// are by then. So appends to one table do not conflict.
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/datum.h"
#include "base/row.h"
#include "base/type.h"
#include "relations/relation_directory.h"

namespace varve {

// What is known of the values of a column, or added to it.
struct ColumnBounds {
  std::optional<bool> contains_null;  // unset: unknown
  std::optional<bool> contains_nan;   // unset: unknown, or not a float
  // Whether there may be values other than NULL. If so, an unset bound is unknown and stays so.
  bool has_values = true;
  std::optional<std::string> min_value;
  std::optional<std::string> max_value;
  std::optional<std::string> extra_stats;
  // Whether the bound is a value of the column: it may be longer than that, or shorter. Says
  // nothing without the bound.
  bool min_is_exact = false;
  bool max_is_exact = false;
};

// Whether one of two is true; unknown if one of them is.
inline std::optional<bool> EitherIs(std::optional<bool> a, std::optional<bool> b) {
  return a.has_value() && b.has_value() ? std::optional(*a || *b) : std::nullopt;
}

// Bounds that cover both; each is exact if it was where it comes from. A bound that is no value of
// the type: InvalidArgument.
absl::Status Widen(const Type& type, const ColumnBounds& added, ColumnBounds* bounds);

// Those that a row of ducklake_table_column_stats has.
ColumnBounds BoundsOfRow(const Type& type, const Row& row);

// The sum, or the nearest number there is: totals are approximations, never an error.
inline int64_t SaturatingSum(int64_t a, int64_t b) {
  int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) {
    return sum;
  }
  return a < 0 ? std::numeric_limits<int64_t>::min() : std::numeric_limits<int64_t>::max();
}

struct TableStatisticsDelta {
  int64_t record_count = 0;
  int64_t row_ids = 0;  // how many row ids were taken
  int64_t file_size_bytes = 0;
  struct Column {
    Type type = TypeKind::kVarchar;
    ColumnBounds bounds;
    int64_t rows = 0;  // new ones that the bounds are of
  };
  std::map<int64_t, Column> columns;  // by column id
};

// The row of ducklake_table_stats (its columns in order) after the delta. `row` is the stored one;
// nullopt: there is none yet. A record_count of NULL is unknown, and stays so.
Row ApplyToTableStats(int64_t table_id, const std::optional<Row>& row,
                      const TableStatisticsDelta& delta);
// The same of ducklake_table_column_stats. A row has no place for "unknown": bounds that are
// unknown beside NULLs are written as contains_null unknown, so that they are not taken for those
// of a column of nothing but NULLs. Stored bounds that are no values of the type (it was another
// one once) become unknown. `has_exactness`: the catalog says of bounds whether they are exact
// (since DuckLake 1.1).
absl::StatusOr<Row> ApplyToColumnStats(int64_t table_id, int64_t column_id,
                                       const std::optional<Row>& row,
                                       const TableStatisticsDelta::Column& delta,
                                       bool has_exactness);
// That row after a commit; nullopt: none is needed. A column without one is unknown, and stays so
// where the table has rows from before the column, or of which nobody said anything. `table`: the
// row of ducklake_table_stats before the commit.
absl::StatusOr<std::optional<Row>> ColumnStatsAfter(int64_t table_id, int64_t column_id,
                                                    const std::optional<Row>& row,
                                                    const std::optional<Row>& table,
                                                    const TableStatisticsDelta& delta,
                                                    bool has_exactness);

// The rows of both relations after the delta of one table. `current` gives the row that a relation
// has under a key, `put` takes the new one.
absl::Status ApplyToStatistics(
    int64_t table_id, const TableStatisticsDelta& delta, const RelationDirectory& relations,
    absl::FunctionRef<absl::StatusOr<std::optional<Row>>(const RelationRef& relation,
                                                         std::span<const Datum> key)>
        current,
    absl::FunctionRef<absl::Status(const RelationRef& relation, Row row)> put);

}  // namespace varve
