#include "iceberg/file_metrics.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <string_view>

#include "base/ducklake_type.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "iceberg/refusal.h"
#include "lake/protect/new_files.h"
#include "maintenance/position_deletes.h"
#include "relations/handle.h"

namespace varve::iceberg {
namespace {

void AddBounds(const Field& field, const VisitedRow& statistics, FileMetrics* metrics) {
  const Type& type = *field.type;
  // Writers and engines do not agree on the order of UUIDs, or the text of blobs. PyIceberg
  // compares a float's bound with a double.
  const bool has_one_value = statistics.Text("min_value") == statistics.Text("max_value");
  if (!field.has_stable_bounds || (type.kind() == TypeKind::kUuid && !has_one_value) ||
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

// The bounds of an added file come from another writer's footer. Old writers have compared bytes as
// signed numbers, so the bounds of texts and decimals are not certain.
bool IsOrderedAlikeByAllWriters(const Type& type) {
  return type.kind() != TypeKind::kDecimal && type.physical() != PhysicalType::kBytes &&
         type.kind() != TypeKind::kUuid;
}

absl::Status AddStatistics(const TableSchema& schema, const Field& field, const Entry& file,
                           bool is_added, const VisitedRow& statistics, FileMetrics* metrics) {
  for (const std::string_view bound : {"min_value", "max_value"}) {
    if (IsOutOfRange(*field.type, statistics.Text(bound))) {
      return Refusal(StrCat("column ", schema.PathOf(field), " has a value in ", file.path(),
                            " that is out of Iceberg's range, perhaps in a deleted row"),
                     StrCat(kCopyTable, ", replacing infinities and the time 24:00"));
    }
  }
  if (field.parent != kNoParent) return absl::OkStatus();
  metrics->value_counts[field.id] = file.rows();  // DuckLake's value_count leaves out NULLs
  if (const int64_t nulls = statistics.Int("null_count"); nulls >= 0) {
    metrics->null_counts[field.id] = nulls;
  }
  if (!is_added || IsOrderedAlikeByAllWriters(*field.type)) AddBounds(field, statistics, metrics);
  // Polars skips a file that has a null count for a decimal, but no bounds.
  if (field.type->kind() == TypeKind::kDecimal && !metrics->lower_bounds.contains(field.id)) {
    metrics->null_counts.erase(field.id);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> StatisticsHandle(int64_t table, int64_t column, int64_t file) {
  const std::array key = {Datum::Int64(table), Datum::Int64(column), Datum::Int64(file)};
  std::string handle;
  VARVE_RETURN_IF_ERROR(AppendHandle(*BuiltinRelationById(kFileColumnStats), key, &handle));
  return handle;
}

}  // namespace

absl::StatusOr<std::vector<FileMetrics>> ReadMetrics(const TableLoad& load,
                                                     const TableSchema& schema,
                                                     std::span<const EntryRef> entries) {
  std::vector<FileMetrics> metrics(entries.size());
  std::map<int64_t, size_t> files;  // the indexes by the ids
  for (size_t i = 0; i < entries.size(); ++i) {
    const Entry& entry = *entries[i];
    if (entry.has_data_file_id()) files[entry.data_file_id()] = i;
    if (entry.kind() != Entry::DELETES) continue;
    metrics[i].lower_bounds = {{kDeletedPathField, LocationOf(entry.first_target())}};
    metrics[i].upper_bounds = {{kDeletedPathField, LocationOf(entry.last_target())}};
  }
  if (files.empty()) return metrics;
  const CommitView lake(load.view.state());
  std::set<int64_t> added;
  for (const auto& [id, index] : files) {
    VARVE_ASSIGN_OR_RETURN(const bool is_added,
                           lake.AnyRow(CommitView::Side::kBefore, kDataFile, {load.table, id},
                                       VersionSet::kBoth, IsAddedFile));
    if (is_added) added.insert(id);
  }
  for (const auto& column : schema.fields) {
    const Field& field = column.second;
    if (!field.type.has_value()) continue;
    VARVE_ASSIGN_OR_RETURN(const std::string first,
                           StatisticsHandle(load.table, field.id, files.begin()->first));
    VARVE_ASSIGN_OR_RETURN(const std::string last,
                           StatisticsHandle(load.table, field.id, files.rbegin()->first));
    VARVE_RETURN_IF_ERROR(lake.ForEachRowInRange(
        CommitView::Side::kBefore, kFileColumnStats, first, PrefixSuccessor(last),
        VersionSet::kLive, [&](const VisitedRow& row) {
          const auto file = files.find(row.Key(2));
          if (file == files.end()) return absl::OkStatus();
          return AddStatistics(schema, field, *entries[file->second], added.contains(file->first),
                               row, &metrics[file->second]);
        }));
  }
  return metrics;
}

}  // namespace varve::iceberg
