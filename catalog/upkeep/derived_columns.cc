#include "catalog/upkeep/derived_columns.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "catalog/read_view.h"
#include "relations/relation_directory.h"
#include "relations/row_reader.h"
#include "tiers/bound_texts.h"
#include "tiers/columnar_format.h"
#include "tiers/path_time.h"
#include "tiers/statistics_keys.h"

namespace varve {
namespace {

// Of the columns of statistics, in the order in which StatisticsKeys names them.
enum Slot : size_t { kTableId, kColumnId, kMinValue, kMaxValue, kContainsNan, kNumSlots };
constexpr std::string_view kSlotNames[kNumSlots] = {"table_id", "column_id", "min_value",
                                                    "max_value", "contains_nan"};

// Of derived columns (kStatisticsKeyColumns).
enum DerivedSlot : size_t { kMinKey, kMaxKey, kKeyType, kKeyTexts };

// The types of columns in the latest of their versions that a state has, table by table.
class ColumnTypes {
 public:
  explicit ColumnTypes(const std::shared_ptr<const CatalogState>& state);

  // nullopt: the column is not known, or has no ordered type.
  absl::StatusOr<std::optional<Type>> Find(int64_t table_id, int64_t column_id);

 private:
  absl::Status LoadTable(int64_t table_id);

  const ReadView view_;
  std::optional<int64_t> table_id_;  // whose types are loaded
  absl::flat_hash_map<int64_t, Type> types_;
};

// The columns min_key, max_key, key_type and key_texts of file column statistics, and the columns
// of the texts, which have only what the keys do not say (bound_texts.h).
class StatisticsKeys : public DerivedColumns {
 public:
  StatisticsKeys(const RelationSchema& relation, const std::shared_ptr<const CatalogState>& state);

  std::span<const ColumnarColumn> columns() const override { return columns_; }
  std::span<const size_t> rewritten() const override { return rewritten_; }
  absl::Status Append(const VersionBlock& block, std::span<const uint32_t> rows, size_t first,
                      ColumnBatch* out) override;

 private:
  struct Column {
    int64_t table_id = 0;
    int64_t column_id = 0;
    std::optional<StatisticsBounds> bounds;  // nullopt: no ordered type
    Type type;
  };

  // Whether the block's rows have keys that were made for the types their columns have now.
  absl::StatusOr<bool> HasCurrentKeys(const VersionBlock& block, std::span<const uint32_t> rows);
  // Sets current_ to the column.
  absl::Status FindColumn(int64_t table_id, int64_t column_id);
  // Appends a bound's key to `keys`, its text, or what is left of it, to `texts`; returns the mark
  // for key_texts.
  int64_t AppendBound(BoundSide side, const Datum& bound, const Datum& text, ColumnVector* keys,
                      ColumnVector* texts);

  const std::vector<ColumnarColumn> columns_;
  std::vector<size_t> read_;  // where the columns it needs are in blocks
  std::vector<size_t> rewritten_;
  size_t num_relation_columns_ = 0;  // of blocks
  ColumnVector restored_min_{PhysicalType::kBytes};
  ColumnVector restored_max_{PhysicalType::kBytes};
  std::string scratch_;
  ColumnTypes types_;
  std::optional<Column> current_;  // rows of one column follow one another
};

ColumnTypes::ColumnTypes(const std::shared_ptr<const CatalogState>& state)
    : view_(state, state->last_snapshot) {}

absl::Status ColumnTypes::LoadTable(int64_t table_id) {
  table_id_.reset();
  types_.clear();
  VARVE_RETURN_IF_ERROR(ForEachRow(view_, kColumn, {"column_id", "column_type"},
                                   {.rows = ScanRows::kAllVersions,
                                    .key_prefix = {Datum::Int64(table_id)},
                                    .with_intervals = false},
                                   [&](const RowReader& row) {
                                     if (row.IsNull(0)) {
                                       return;
                                     }
                                     // Later versions of a column come later.
                                     types_.erase(row.Int(0));
                                     if (const std::optional<Type> type =
                                             row.IsNull(1) ? std::nullopt
                                                           : OrderedType(row.Text(1))) {
                                       types_.emplace(row.Int(0), *type);
                                     }
                                   }));
  table_id_ = table_id;
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Type>> ColumnTypes::Find(int64_t table_id, int64_t column_id) {
  if (table_id_ != table_id) {
    VARVE_RETURN_IF_ERROR(LoadTable(table_id));
  }
  const auto found = types_.find(column_id);
  return found == types_.end() ? std::nullopt : std::optional(found->second);
}

StatisticsKeys::StatisticsKeys(const RelationSchema& relation,
                               const std::shared_ptr<const CatalogState>& state)
    : columns_({{.id = kMinKeyColumn, .name = "min_key", .type = TypeKind::kInt128},
                {.id = kMaxKeyColumn, .name = "max_key", .type = TypeKind::kInt128},
                {.id = kKeyTypeColumn, .name = "key_type", .type = TypeKind::kInt64},
                {.id = kKeyTextsColumn, .name = "key_texts", .type = TypeKind::kInt64}}),
      types_(state) {
  const std::vector<size_t> of_block = TableColumnsOf(relation);
  for (const std::string_view name : kSlotNames) {
    const auto found = std::find(of_block.begin(), of_block.end(), *relation.columns.Find(name));
    read_.push_back(static_cast<size_t>(found - of_block.begin()));
  }
  rewritten_ = {read_[kMinValue], read_[kMaxValue]};
  num_relation_columns_ = of_block.size();
}

int64_t StatisticsKeys::AppendBound(BoundSide side, const Datum& bound, const Datum& text,
                                    ColumnVector* keys, ColumnVector* texts) {
  if (bound.is_null()) {
    keys->AppendNull();
    texts->Append(text);
    return 0;
  }
  const int128_t key = StatisticsKey(current_->type, bound);
  keys->AppendInt128(key);
  std::optional<std::string_view> rest;
  if (!IsTextOfKey(current_->type, key, text.bytes(), &scratch_, &rest)) {
    texts->Append(text);
    return 0;
  }
  rest.has_value() ? texts->AppendBytes(*rest) : texts->AppendNull();
  return KeyTextMark(side);
}

absl::Status StatisticsKeys::Append(const VersionBlock& block, std::span<const uint32_t> rows,
                                    size_t first, ColumnBatch* out) {
  const bool has_keys = block.columns.num_columns() > num_relation_columns_;
  if (has_keys) {
    VARVE_ASSIGN_OR_RETURN(const bool current, HasCurrentKeys(block, rows));
    if (current) {
      for (const size_t column : rewritten_) {
        out->mutable_column(column).AppendSelected(block.columns.column(column), rows);
      }
      for (size_t i = 0; i < columns_.size(); ++i) {
        out->mutable_column(first + i).AppendSelected(
            block.columns.column(num_relation_columns_ + i), rows);
      }
      return absl::OkStatus();
    }
    for (const BoundSide side : {BoundSide::kLower, BoundSide::kUpper}) {
      const bool lower = side == BoundSide::kLower;
      ColumnVector* const restored = lower ? &restored_min_ : &restored_max_;
      restored->Clear();
      const size_t keys = num_relation_columns_ + (lower ? kMinKey : kMaxKey);
      VARVE_RETURN_IF_ERROR(
          RestoreTexts(side,
                       {.texts = &block.columns.column(read_[lower ? kMinValue : kMaxValue]),
                        .keys = &block.columns.column(keys),
                        .key_types = &block.columns.column(num_relation_columns_ + kKeyType),
                        .key_texts = &block.columns.column(num_relation_columns_ + kKeyTexts)},
                       restored));
    }
  }
  ColumnVector& min_keys = out->mutable_column(first + kMinKey);
  ColumnVector& max_keys = out->mutable_column(first + kMaxKey);
  ColumnVector& key_types = out->mutable_column(first + kKeyType);
  ColumnVector& key_texts = out->mutable_column(first + kKeyTexts);
  ColumnVector& min_texts = out->mutable_column(read_[kMinValue]);
  ColumnVector& max_texts = out->mutable_column(read_[kMaxValue]);
  const auto column = [&](Slot slot) -> const ColumnVector& {
    return has_keys && slot == kMinValue   ? restored_min_
           : has_keys && slot == kMaxValue ? restored_max_
                                           : block.columns.column(read_[slot]);
  };
  for (const uint32_t row : rows) {
    const Datum min_text = column(kMinValue).at(row);
    const Datum max_text = column(kMaxValue).at(row);
    if (column(kTableId).is_null(row) || column(kColumnId).is_null(row)) {
      current_.reset();
    } else {
      VARVE_RETURN_IF_ERROR(
          FindColumn(column(kTableId).int64s()[row], column(kColumnId).int64s()[row]));
    }
    if (!current_.has_value() || !current_->bounds.has_value()) {
      min_keys.AppendNull();
      max_keys.AppendNull();
      key_types.AppendNull();
      key_texts.AppendInt64(0);
      min_texts.Append(min_text);
      max_texts.Append(max_text);
      continue;
    }
    StatisticsBounds& bounds = *current_->bounds;
    bounds.Read(min_text, max_text, column(kContainsNan).at(row));
    key_types.AppendInt64(KeyTypeOf(current_->type));
    key_texts.AppendInt64(
        AppendBound(BoundSide::kLower, bounds.min(), min_text, &min_keys, &min_texts) |
        AppendBound(BoundSide::kUpper, bounds.max(), max_text, &max_keys, &max_texts));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> StatisticsKeys::HasCurrentKeys(const VersionBlock& block,
                                                    std::span<const uint32_t> rows) {
  const ColumnVector& table_ids = block.columns.column(read_[kTableId]);
  const ColumnVector& column_ids = block.columns.column(read_[kColumnId]);
  const ColumnVector& key_types = block.columns.column(num_relation_columns_ + kKeyType);
  for (const uint32_t row : rows) {
    if (table_ids.is_null(row) || column_ids.is_null(row)) {
      return false;
    }
    VARVE_RETURN_IF_ERROR(FindColumn(table_ids.int64s()[row], column_ids.int64s()[row]));
    const bool agrees =
        current_->bounds.has_value()
            ? !key_types.is_null(row) && key_types.int64s()[row] == KeyTypeOf(current_->type)
            : key_types.is_null(row);
    if (!agrees) {
      return false;
    }
  }
  return true;
}

absl::Status StatisticsKeys::FindColumn(int64_t table_id, int64_t column_id) {
  if (current_.has_value() && current_->table_id == table_id && current_->column_id == column_id) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<Type> type, types_.Find(table_id, column_id));
  current_.emplace(Column{.table_id = table_id, .column_id = column_id});
  if (type.has_value()) {
    current_->type = *type;
    current_->bounds.emplace(*type);
  }
  return absl::OkStatus();
}

class PathTimes : public DerivedColumns {
 public:
  explicit PathTimes(const RelationSchema& relation) {
    const std::vector<size_t> of_block = TableColumnsOf(relation);
    path_ = std::ranges::find(of_block, *relation.columns.Find("path")) - of_block.begin();
    assert(path_ < of_block.size());
  }

  std::span<const ColumnarColumn> columns() const override { return {&column_, 1}; }
  std::span<const size_t> rewritten() const override { return {}; }
  absl::Status Append(const VersionBlock& block, std::span<const uint32_t> rows, size_t first,
                      ColumnBatch* out) override {
    const ColumnVector& paths = block.columns.column(path_);
    ColumnVector& times = out->mutable_column(first);
    for (const uint32_t row : rows) {
      const auto time = paths.is_null(row) ? std::nullopt : TimeOfPath(paths.bytes(row));
      time.has_value() ? times.AppendInt64(*time) : times.AppendNull();
    }
    return absl::OkStatus();
  }

 private:
  const ColumnarColumn column_ = {
      .id = kPathTimeColumn, .name = "path_time", .type = TypeKind::kInt64};
  size_t path_ = 0;  // in blocks
};

}  // namespace

std::unique_ptr<DerivedColumns> DerivedColumnsOf(const RelationSchema& relation,
                                                 std::shared_ptr<const CatalogState> state) {
  if (relation.id == kDataFile) return std::make_unique<PathTimes>(relation);
  return relation.id == kFileColumnStats
             ? std::make_unique<StatisticsKeys>(relation, std::move(state))
             : nullptr;
}

}  // namespace varve
