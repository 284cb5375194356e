#include "lake/table_statistics.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

// Columns of ducklake_table_column_stats that came with DuckLake 1.1.
constexpr size_t kMinIsExact = 7;
constexpr size_t kMaxIsExact = 8;

// Takes the added bound where it lies beyond the other one in the direction of `beyond`.
absl::Status WidenBound(const Type& type, const std::optional<std::string>& added, bool added_exact,
                        std::strong_ordering beyond, std::optional<std::string>* bound,
                        bool* exact) {
  if (!added.has_value() || !bound->has_value()) {
    bound->reset();  // unknown for one is unknown for both
    *exact = false;
    return absl::OkStatus();
  }
  if (*added == **bound) {
    *exact = *exact || added_exact;
    return absl::OkStatus();
  }
  Datum have;
  Datum came;
  std::string have_scratch;
  std::string came_scratch;
  VARVE_RETURN_IF_ERROR(ParseBound(type, **bound, &have_scratch, &have));
  VARVE_RETURN_IF_ERROR(ParseBound(type, *added, &came_scratch, &came));
  if (const std::strong_ordering order = CompareDatums(came, have); order == beyond) {
    *bound = added;
    *exact = added_exact;
  } else if (order == std::strong_ordering::equal) {
    *exact = *exact || added_exact;
  }
  return absl::OkStatus();
}

std::optional<std::string> StoredText(const Datum& value) {
  return value.is_null() ? std::nullopt : std::optional<std::string>(value.bytes());
}
std::optional<bool> StoredBool(const Datum& value) {
  return value.is_null() ? std::nullopt : std::optional<bool>(value.bool_value());
}
// A bound that reads by the type; others say nothing.
std::optional<std::string> StoredBound(const Type& type, const Datum& value) {
  std::string scratch;
  Datum parsed;
  return !value.is_null() && ParseBound(type, value.bytes(), &scratch, &parsed).ok()
             ? StoredText(value)
             : std::nullopt;
}

void SetText(size_t column, const std::optional<std::string>& text, Row* row) {
  row->Set(column, text.has_value() ? Datum::Bytes(*text) : Datum());
}
void SetBool(size_t column, std::optional<bool> value, Row* row) {
  row->Set(column, value.has_value() ? Datum::Bool(*value) : Datum());
}

// What the column beside a bound says: nothing where there is none.
std::optional<bool> ExactnessOf(const std::optional<std::string>& bound, bool is_exact) {
  return bound.has_value() ? std::optional(is_exact) : std::nullopt;
}

}  // namespace

absl::Status Widen(const Type& type, const ColumnBounds& added, ColumnBounds* bounds) {
  ColumnBounds widened = *bounds;
  widened.contains_null = EitherIs(added.contains_null, bounds->contains_null);
  widened.contains_nan = EitherIs(added.contains_nan, bounds->contains_nan);
  if (!bounds->has_values) {
    widened.has_values = added.has_values;
    widened.min_value = added.min_value;
    widened.max_value = added.max_value;
    widened.extra_stats = added.extra_stats;
    widened.min_is_exact = added.min_is_exact;
    widened.max_is_exact = added.max_is_exact;
  } else if (added.has_values) {
    VARVE_RETURN_IF_ERROR(WidenBound(type, added.min_value, added.min_is_exact,
                                     std::strong_ordering::less, &widened.min_value,
                                     &widened.min_is_exact));
    VARVE_RETURN_IF_ERROR(WidenBound(type, added.max_value, added.max_is_exact,
                                     std::strong_ordering::greater, &widened.max_value,
                                     &widened.max_is_exact));
    if (added.extra_stats != widened.extra_stats) {
      widened.extra_stats.reset();
    }
  }
  *bounds = std::move(widened);
  return absl::OkStatus();
}

ColumnBounds BoundsOfRow(const Type& type, const Row& row) {
  ColumnBounds bounds = {.contains_null = StoredBool(row[2]),
                         .contains_nan = StoredBool(row[3]),
                         .min_value = StoredBound(type, row[4]),
                         .max_value = StoredBound(type, row[5]),
                         .extra_stats = StoredText(row[6])};
  if (row.size() > kMaxIsExact) {
    bounds.min_is_exact = StoredBool(row[kMinIsExact]).value_or(false);
    bounds.max_is_exact = StoredBool(row[kMaxIsExact]).value_or(false);
  }
  const bool says_nothing = row[4].is_null() && row[5].is_null() && row[6].is_null();
  bounds.has_values = !says_nothing || bounds.contains_null != true;
  return bounds;
}

Row ApplyToTableStats(int64_t table_id, const std::optional<Row>& row,
                      const TableStatisticsDelta& delta) {
  Row applied = row.has_value() ? *row : Row(4);
  applied.Set(0, Datum::Int64(table_id));
  const auto add = [&](size_t column, int64_t count) {
    const int64_t before = applied[column].is_null() ? 0 : applied[column].int64_value();
    // Totals are approximations, but clients read them without a sign.
    applied.Set(column, Datum::Int64(std::max<int64_t>(SaturatingSum(before, count), 0)));
  };
  if (!row.has_value() || !applied[1].is_null()) {
    add(1, delta.record_count);
  }
  add(2, delta.row_ids);
  add(3, delta.file_size_bytes);
  return applied;
}

absl::StatusOr<Row> ApplyToColumnStats(int64_t table_id, int64_t column_id,
                                       const std::optional<Row>& row,
                                       const TableStatisticsDelta::Column& delta,
                                       bool has_exactness) {
  ColumnBounds bounds = delta.bounds;
  if (row.has_value()) {
    bounds = BoundsOfRow(delta.type, *row);
    VARVE_RETURN_IF_ERROR(Widen(delta.type, delta.bounds, &bounds));
  }
  const bool unknown = bounds.has_values && !bounds.min_value.has_value() &&
                       !bounds.max_value.has_value() && !bounds.extra_stats.has_value();
  if (unknown && bounds.contains_null == true) {
    bounds.contains_null.reset();
  }
  Row applied = row.has_value() ? *row : Row(has_exactness ? kMaxIsExact + 1 : kMinIsExact);
  applied.Set(0, Datum::Int64(table_id));
  applied.Set(1, Datum::Int64(column_id));
  SetBool(2, bounds.contains_null, &applied);
  SetBool(3, bounds.contains_nan, &applied);
  SetText(4, bounds.min_value, &applied);
  SetText(5, bounds.max_value, &applied);
  SetText(6, bounds.extra_stats, &applied);
  if (has_exactness) {
    SetBool(kMinIsExact, ExactnessOf(bounds.min_value, bounds.min_is_exact), &applied);
    SetBool(kMaxIsExact, ExactnessOf(bounds.max_value, bounds.max_is_exact), &applied);
  }
  return applied;
}

absl::StatusOr<std::optional<Row>> ColumnStatsAfter(int64_t table_id, int64_t column_id,
                                                    const std::optional<Row>& row,
                                                    const std::optional<Row>& table,
                                                    const TableStatisticsDelta& delta,
                                                    bool has_exactness) {
  const TableStatisticsDelta::Column& column = delta.columns.at(column_id);
  if (!row.has_value()) {
    const ColumnBounds& bounds = column.bounds;
    const bool says_something = bounds.contains_null.has_value() ||
                                bounds.contains_nan.has_value() || bounds.min_value.has_value() ||
                                bounds.max_value.has_value() || bounds.extra_stats.has_value();
    const bool had_rows =
        table.has_value() && ((*table)[2].is_null() || (*table)[2].int64_value() > 0);
    if (!says_something || had_rows || column.rows < delta.row_ids) {
      return std::nullopt;
    }
  }
  return ApplyToColumnStats(table_id, column_id, row, column, has_exactness);
}

absl::Status ApplyToStatistics(
    int64_t table_id, const TableStatisticsDelta& delta, const RelationDirectory& relations,
    absl::FunctionRef<absl::StatusOr<std::optional<Row>>(const RelationRef& relation,
                                                         std::span<const Datum> key)>
        current,
    absl::FunctionRef<absl::Status(const RelationRef& relation, Row row)> put) {
  const RelationRef tables = relations.FindById(kTableStats);
  const RelationRef columns = relations.FindById(kTableColumnStats);
  const bool has_exactness = !columns->IsAbsentColumn(*columns->columns.Find("min_is_exact"));
  const std::array<Datum, 1> table_key = {Datum::Int64(table_id)};
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> table, current(tables, table_key));
  VARVE_RETURN_IF_ERROR(put(tables, ApplyToTableStats(table_id, table, delta)));
  for (const auto& [column_id, unused] : delta.columns) {
    const std::array<Datum, 2> key = {Datum::Int64(table_id), Datum::Int64(column_id)};
    VARVE_ASSIGN_OR_RETURN(const std::optional<Row> old, current(columns, key));
    VARVE_ASSIGN_OR_RETURN(std::optional<Row> widened,
                           ColumnStatsAfter(table_id, column_id, old, table, delta, has_exactness));
    if (widened.has_value()) {
      VARVE_RETURN_IF_ERROR(put(columns, *std::move(widened)));
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
