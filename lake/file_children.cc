#include "lake/file_children.h"

#include <iterator>
#include <string>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/bounds_collector.h"
#include "lake/definitions.h"
#include "lake/widened_float.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

NullableText TextOrUnset(const RelationSchema& relation, const Row& row, std::string_view column) {
  const Datum& value = ColumnOf(relation, row, column);
  return value.is_null() ? NullableText() : NullableText(value.bytes());
}

std::optional<bool> BoolOrUnset(const RelationSchema& relation, const Row& row,
                                std::string_view column) {
  const Datum& value = ColumnOf(relation, row, column);
  return value.is_null() ? std::nullopt : std::optional(value.bool_value());
}

// The sum of a count over all parts; unset if one is.
std::optional<int64_t> SumOf(const RelationSchema& relation, std::string_view column,
                             std::span<const StatisticsOfFile> parts) {
  int64_t sum = 0;
  for (const StatisticsOfFile& part : parts) {
    const std::optional<int64_t> count = IdOf(relation, part.row->values, column);
    if (!count.has_value()) {
      return std::nullopt;
    }
    sum = SaturatingSum(sum, *count);
  }
  return sum;
}

// Reads a stored bound; nullopt when it is none, or no value of the type.
std::optional<BoundsCollector::Bound> StoredBound(const Type& type, const Datum& stored,
                                                  std::optional<bool> is_exact,
                                                  std::string* scratch) {
  if (stored.is_null()) {
    return std::nullopt;
  }
  BoundsCollector::Bound bound = {
      .text = stored.bytes(), .value = Datum(), .is_exact = is_exact.value_or(false)};
  return ParseBound(type, bound.text, scratch, &bound.value).ok() ? std::optional(bound)
                                                                  : std::nullopt;
}

absl::Status EraseRow(Transaction::State* state, RelationId id, const VersionedRow& row) {
  const RelationRef& relation = state->relation(id);
  return state->rows.Erase(relation, HandleValues(*relation, row.values), 0);
}

// Applies AsFloat64 to the bounds in a row of statistics. Returns whether they are others now.
bool WidenBoundsOf(const RelationSchema& relation, Row* row) {
  bool changed = false;
  for (const auto& [bound, exact] :
       {std::pair("min_value", "min_is_exact"), std::pair("max_value", "max_is_exact")}) {
    const Datum& text = ColumnOf(relation, *row, bound);
    if (text.is_null()) {
      continue;
    }
    const std::optional<std::string> wide = AsFloat64(text.bytes());
    if (wide == text.bytes()) {
      continue;
    }
    changed = true;
    SetColumn(relation, {bound, TextOrNull(wide)}, row);
    if (!wide.has_value()) {
      SetColumn(relation, {exact, Datum()}, row);
    }
  }
  return changed;
}

}  // namespace

absl::StatusOr<std::vector<TableColumnVersion>> AllColumnVersions(const Transaction::State& state,
                                                                  int64_t table_id) {
  std::vector<TableColumnVersion> versions;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(state.rows.base(), state.relation(kColumn),
                 {"column_id", "column_name", "column_type", "parent_column"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(table_id)}},
                 [&](const RowReader& row) {
                   TableColumnVersion& version = versions.emplace_back();
                   version.begin = row.begin();
                   version.end = row.end();
                   version.column = {.id = row.Int(0),
                                     .parent = row.IntOrNull(3),
                                     .name = std::string(row.Text(1)),
                                     .type = std::string(row.Text(2))};
                 }));
  return versions;
}

absl::StatusOr<ChildrenReader> ChildrenReader::Open(const Transaction::State& state,
                                                    int64_t table_id) {
  ChildrenReader reader(state, table_id);
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableColumnVersion> versions,
                         AllColumnVersions(state, table_id));
  for (const TableColumnVersion& version : versions) {
    if (reader.columns_.empty() || reader.columns_.back() != version.column.id) {
      reader.columns_.push_back(version.column.id);
    }
    const bool is_variant = EqualsIgnoreCase(version.column.type, "variant");
    if (is_variant && (reader.variants_.empty() || reader.variants_.back() != version.column.id)) {
      reader.variants_.push_back(version.column.id);
    }
  }
  return reader;
}

absl::StatusOr<FileChildren> ChildrenReader::Read(int64_t file_id) const {
  FileChildren children;
  for (const int64_t column : columns_) {
    const Datum key[] = {Datum::Int64(table_id_), Datum::Int64(column), Datum::Int64(file_id)};
    VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row,
                           state_->rows.Get(state_->relation(kFileColumnStats), key));
    if (row.has_value()) {
      children.columns.emplace(column, *std::move(row));
    }
  }
  for (const int64_t column : variants_) {
    const Datum prefix[] = {Datum::Int64(table_id_), Datum::Int64(column), Datum::Int64(file_id)};
    VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> rows,
                           state_->rows.Rows(state_->relation(kFileVariantStats), prefix));
    std::move(rows.begin(), rows.end(), std::back_inserter(children.variants));
  }
  for (int64_t key = 0;; ++key) {
    const Datum prefix[] = {Datum::Int64(table_id_), Datum::Int64(key), Datum::Int64(file_id)};
    VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> rows,
                           state_->rows.Rows(state_->relation(kFilePartitionValue), prefix));
    if (rows.empty()) {
      return children;
    }
    std::move(rows.begin(), rows.end(), std::back_inserter(children.partition_values));
  }
}

absl::Status EraseChildren(Transaction::State* state, const FileChildren& children) {
  for (const auto& [column, row] : children.columns) {
    VARVE_RETURN_IF_ERROR(EraseRow(state, kFileColumnStats, row));
  }
  for (const VersionedRow& row : children.variants) {
    VARVE_RETURN_IF_ERROR(EraseRow(state, kFileVariantStats, row));
  }
  for (const VersionedRow& row : children.partition_values) {
    VARVE_RETURN_IF_ERROR(EraseRow(state, kFilePartitionValue, row));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<NullableText>> PartitionValuesOf(const Transaction::State& state,
                                                            int64_t table_id, int64_t file_id) {
  const RelationRef& relation = state.relation(kFilePartitionValue);
  std::vector<NullableText> values;
  for (int64_t key = 0;; ++key) {
    const Datum handle[] = {Datum::Int64(table_id), Datum::Int64(key), Datum::Int64(file_id)};
    VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, state.rows.Get(relation, handle));
    if (!row.has_value()) {
      return values;
    }
    values.push_back(TextOrUnset(*relation, row->values, "partition_value"));
  }
}

ColumnStatistics CombineStatistics(const TableColumn& column,
                                   std::span<const StatisticsOfFile> parts) {
  const RelationSchema& relation = *BuiltinRelationById(kFileColumnStats);
  ColumnStatistics combined = {.column_id = column.id,
                               .column_size_bytes = SumOf(relation, "column_size_bytes", parts),
                               .value_count = SumOf(relation, "value_count", parts),
                               .null_count = SumOf(relation, "null_count", parts)};
  BoundsCollector bounds(TypeOfColumn(column.type));
  std::string min_scratch;
  std::string max_scratch;
  for (const StatisticsOfFile& part : parts) {
    const Row& row = part.row->values;
    const Datum& min = ColumnOf(relation, row, "min_value");
    const Datum& max = ColumnOf(relation, row, "max_value");
    BoundsCollector::Added added = {.contains_null = false,
                                    .contains_nan = BoolOrUnset(relation, row, "contains_nan")};
    if (HasBounds(column.type)) {
      added.min_value =
          StoredBound(bounds.type(), min, BoolOrUnset(relation, row, "min_is_exact"), &min_scratch);
      added.max_value =
          StoredBound(bounds.type(), max, BoolOrUnset(relation, row, "max_is_exact"), &max_scratch);
    }
    added.has_values = !min.is_null() || !max.is_null() ||
                       !(IdOf(relation, row, "null_count") == part.record_count ||
                         IdOf(relation, row, "value_count") == 0);
    if (const Datum& extra = ColumnOf(relation, row, "extra_stats"); !extra.is_null()) {
      added.extra_stats = extra.bytes();
    }
    bounds.Add(added);
  }
  ColumnBounds whole = bounds.Take();
  combined.contains_nan = whole.contains_nan;
  if (whole.min_value.has_value()) {
    combined.min_is_exact = whole.min_is_exact;
  }
  if (whole.max_value.has_value()) {
    combined.max_is_exact = whole.max_is_exact;
  }
  combined.min_value = std::move(whole.min_value);
  combined.max_value = std::move(whole.max_value);
  combined.extra_stats = std::move(whole.extra_stats);
  return combined;
}

absl::Status WidenFloatBounds(Transaction::State* state, int64_t table_id, int64_t column_id) {
  const Datum of_column[] = {Datum::Int64(table_id), Datum::Int64(column_id)};
  for (const RelationId id : {kFileColumnStats, kTableColumnStats}) {
    const RelationRef& relation = state->relation(id);
    VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> rows, state->rows.Rows(relation, of_column));
    for (VersionedRow& row : rows) {
      if (WidenBoundsOf(*relation, &row.values)) {
        VARVE_RETURN_IF_ERROR(state->rows.Put(relation, std::move(row.values)));
      }
    }
  }
  // What the transaction itself has added.
  const auto table = state->statistics.find(table_id);
  if (table != state->statistics.end() && table->second.columns.contains(column_id)) {
    TableStatisticsDelta::Column& column = state->statistics[table_id].columns.at(column_id);
    column.type = TypeKind::kFloat64;
    for (std::optional<std::string>* const bound :
         {&column.bounds.min_value, &column.bounds.max_value}) {
      *bound = bound->has_value() ? AsFloat64(**bound) : std::nullopt;
    }
  }
  return absl::OkStatus();
}

}  // namespace varve
