#include "maintenance/fold_outputs.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string>
#include <utility>

#include "base/ducklake_type.h"
#include "lake/widened_float.h"

namespace varve {
namespace {

WrittenFile FileOf(const proto::FoldOutput& output, const proto::FoldFile& file,
                   ScheduledPath path) {
  return {.path = std::move(path),
          .rows = file.rows(),
          .bytes = file.bytes(),
          .footer_bytes = file.footer_bytes(),
          .row_groups = file.row_groups(),
          .first_snapshot = file.first_snapshot(),
          .last_snapshot = file.last_snapshot(),
          .has_snapshots = file.has_snapshots(),
          .end = output.has_end() ? std::optional(output.end()) : std::nullopt,
          .encryption_key =
              file.has_encryption_key() ? NullableText(file.encryption_key()) : std::nullopt};
}

// Whether clients would read the file's bounds as other values than its rows. The file may have an
// earlier type than its begin tells.
bool IsConvertedOtherwise(const proto::FoldStatistics& stated, const ColumnHistory& column) {
  const Type read = TypeOfColumn(column.type());
  return stated.has_zone() != column.type().ends_with("tz") ||
         (stated.has_decimal_scale() &&
          (read.kind() != TypeKind::kDecimal || read.scale() < stated.decimal_scale()));
}

ColumnStatistics StatisticsOf(const proto::FoldStatistics& stated, const ColumnHistory& column) {
  ColumnStatistics statistics{.column_id = column.id, .column_size_bytes = stated.bytes()};
  if (stated.has_values()) statistics.value_count = stated.values();
  if (stated.has_nulls()) statistics.null_count = stated.nulls();
  // Parquet has doubles for them, also in the files that remain after a restore of another type.
  const auto is_int128 = [](const auto& version) { return version.type.ends_with("int128"); };
  if (std::ranges::any_of(column.versions, is_int128) || IsConvertedOtherwise(stated, column))
    return statistics;
  // The file's begin does not tell that it holds floats, and some snapshots read doubles.
  const bool is_widened =
      stated.is_float32() &&
      std::ranges::count(column.versions, "float64", &ColumnHistory::Version::type) > 0;
  const auto bound = [&](const std::string& text) {
    return is_widened ? AsFloat64(text).value_or(text) : text;
  };
  if (stated.has_min()) statistics.min_value = bound(stated.min());
  if (stated.has_max()) statistics.max_value = bound(stated.max());
  if (stated.has_contains_nan()) statistics.contains_nan = stated.contains_nan();
  return statistics;
}

}  // namespace

WrittenFile DataFileOf(const proto::FoldOutput& output, ScheduledPath path,
                       const ColumnHistories& columns) {
  assert(output.has_data());
  WrittenFile file = FileOf(output, output.data(), std::move(path));
  for (const proto::FoldStatistics& stated : output.statistics()) {
    const auto column = columns.find(stated.column_id());
    if (column != columns.end()) file.statistics.push_back(StatisticsOf(stated, column->second));
  }
  return file;
}

WrittenFile DeleteFileOf(const proto::FoldOutput& output, ScheduledPath path) {
  assert(output.has_deletes());
  return FileOf(output, output.deletes(), std::move(path));
}

}  // namespace varve
