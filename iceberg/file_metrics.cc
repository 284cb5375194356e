#include "iceberg/file_metrics.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <cmath>
#include <string_view>

#include "base/ducklake_type.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "iceberg/file_columns.h"
#include "maintenance/position_deletes.h"
#include "relations/handle.h"

namespace varve::iceberg {
namespace {

void AddBounds(const Field& field, const VisitedRow& statistics, FileMetrics* metrics) {
  const Type& type = *field.type;
  // Writers and engines do not agree on the order or the text of the first two. PyIceberg compares
  // a float's bound with a double.
  if (!field.has_stable_bounds || type.kind() == TypeKind::kUuid ||
      type.kind() == TypeKind::kBlob || type.kind() == TypeKind::kFloat32) {
    return;
  }
  const auto parse = [&](std::string_view column, std::string* scratch, Datum* value) {
    return !statistics.Value(column).is_null() &&
           ParseBound(type, statistics.Text(column), scratch, value).ok();
  };
  std::string lower_scratch;
  std::string upper_scratch;
  Datum lower;
  Datum upper;
  if (!parse("min_value", &lower_scratch, &lower) || !parse("max_value", &upper_scratch, &upper) ||
      CompareAsClient(lower, upper) > 0) {
    return;
  }
  // Polars reads the bound of a decimal as unsigned.
  if (type.kind() == TypeKind::kDecimal && statistics.Text("min_value").starts_with('-')) return;
  if (type.physical() == PhysicalType::kFloat64) {
    if (statistics.Value("contains_nan") != Datum::Bool(false) ||
        std::isnan(upper.float64_value())) {
      return;
    }
    metrics->nan_counts[field.id] = 0;
    // Iceberg orders the two zeros.
    if (lower.float64_value() == 0) lower = Datum::Float64(-0.0);
    if (upper.float64_value() == 0) upper = Datum::Float64(0.0);
  }
  metrics->lower_bounds[field.id] = EncodeSingleValue(type, lower);
  metrics->upper_bounds[field.id] = EncodeSingleValue(type, upper);
}

absl::Status AddStatistics(const TableSchema& schema, const Field& field, const ManifestEntry& file,
                           const VisitedRow& statistics, FileMetrics* metrics) {
  for (const std::string_view bound : {"min_value", "max_value"}) {
    VARVE_RETURN_IF_ERROR(CheckInRange(schema, field, statistics.Text(bound), file.location));
  }
  if (field.parent != kNoParent || file.constants.contains(field.id)) return absl::OkStatus();
  metrics->value_counts[field.id] = file.rows;  // DuckLake's value_count leaves out NULLs
  if (const int64_t nulls = statistics.Int("null_count"); nulls >= 0) {
    metrics->null_counts[field.id] = nulls;
  }
  AddBounds(field, statistics, metrics);
  // Polars skips a file that has a null count for a decimal, but no bounds.
  if (field.type->kind() == TypeKind::kDecimal && !metrics->lower_bounds.contains(field.id)) {
    metrics->null_counts.erase(field.id);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> StatisticsHandle(int64_t table, int64_t column,
                                             const ManifestEntry& file) {
  const std::array key = {Datum::Int64(table), Datum::Int64(column),
                          Datum::Int64(*file.data_file_id)};
  std::string handle;
  VARVE_RETURN_IF_ERROR(AppendHandle(*BuiltinRelationById(kFileColumnStats), key, &handle));
  return handle;
}

}  // namespace

absl::StatusOr<std::vector<FileMetrics>> ReadMetrics(
    const TableLoad& load, const TableSchema& schema,
    std::span<const ManifestEntry* const> entries) {
  assert(!entries.empty() && std::ranges::is_sorted(entries, {}, &ManifestEntry::data_file_id));
  std::vector<FileMetrics> metrics(entries.size());
  if (!entries.front()->deletes_from.empty()) {
    for (size_t i = 0; i < entries.size(); ++i) {
      metrics[i].lower_bounds =
          metrics[i].upper_bounds = {{kDeletedPathField, entries[i]->deletes_from}};
    }
    return metrics;
  }
  if (!entries.front()->data_file_id.has_value()) return metrics;
  const CommitView lake(load.view.state());
  for (const auto& column : schema.fields) {
    const Field& field = column.second;
    if (!field.type.has_value()) continue;
    VARVE_ASSIGN_OR_RETURN(const std::string first,
                           StatisticsHandle(load.table, field.id, *entries.front()));
    VARVE_ASSIGN_OR_RETURN(const std::string last,
                           StatisticsHandle(load.table, field.id, *entries.back()));
    size_t next = 0;
    VARVE_RETURN_IF_ERROR(lake.ForEachRowInRange(
        CommitView::Side::kBefore, kFileColumnStats, first, PrefixSuccessor(last),
        VersionSet::kLive, [&](const VisitedRow& row) {
          while (entries[next]->data_file_id < row.Key(2)) ++next;
          if (entries[next]->data_file_id != row.Key(2)) return absl::OkStatus();
          return AddStatistics(schema, field, *entries[next], row, &metrics[next]);
        }));
  }
  return metrics;
}

}  // namespace varve::iceberg
