#include "tiers/columnar_pack.h"

#include <algorithm>
#include <cstring>
#include <numeric>

#include "base/key_codec.h"
#include "base/status.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

// Texts that are kept as keys are made for a whole pack when at least one in so many is wanted.
constexpr size_t kMadeWhole = 8;

}  // namespace

bool PackBounds::IsWithin(const HandleRange& range) const {
  if (!range.lower.empty() && first < range.lower) {
    return false;
  }
  return range.upper.empty() || (last_is_in_pack ? last < range.upper : last <= range.upper);
}

RequestedColumns::RequestedColumns(const ScanRequest& request) : types_(request.types()) {
  const RelationSchema& relation = *request.relation;
  for (const size_t column : request.columns) {
    slots_.push_back(SlotOfColumn(relation, column));
  }
  for (size_t column = 0; column < relation.columns.num_columns(); ++column) {
    if (const std::optional<BoundSide> side = BoundSideOf(relation, column)) {
      bound_slots_.emplace_back(SlotOfColumn(relation, column), *side);
    }
  }
}

std::optional<BoundSide> RequestedColumns::RestoredSide(const ColumnarTable& table,
                                                        ColumnSlot slot) const {
  for (const auto& [bound_slot, side] : bound_slots_) {
    if (bound_slot == slot && table.FindColumn(kKeyTextsColumn) != nullptr) {
      return side;
    }
  }
  return std::nullopt;
}

void ColumnarPack::MoveTo(ColumnarTableReader* reader, size_t pack, const HandleRange* range,
                          PackBounds bounds) {
  reader_ = reader;
  pack_ = pack;
  range_ = range;
  bounds_ = std::move(bounds);
  rows_in_range_.reset();
  hidden_.clear();
  handles_.reset();
  versions_.reset();
  ends_.reset();
  std::fill(whole_columns_.begin(), whole_columns_.end(), nullptr);
  num_visible_.reset();
}

std::optional<PackMinMax> ColumnarPack::MinMax(uint32_t column_id) const {
  const ColumnarTable::Column* const column = table().FindColumn(column_id);
  return column == nullptr || !column->min_max.has_value()
             ? std::nullopt
             : std::optional(column->min_max->pack(pack_));
}

absl::Status ColumnarPack::ReadHandles() {
  if (handles_ == nullptr) {
    VARVE_ASSIGN_OR_RETURN(
        handles_, ReadShared(ColumnSlot::Handle(), PhysicalOfHandle(table().schema().handle)));
  }
  return absl::OkStatus();
}

absl::Status ColumnarPack::ReadVersions() {
  if (ends_ == nullptr) {
    VARVE_ASSIGN_OR_RETURN(versions_, ReadShared(ColumnSlot::Version(), PhysicalType::kInt64));
    VARVE_ASSIGN_OR_RETURN(ends_, ReadShared(ColumnSlot::End(), PhysicalType::kInt64));
  }
  return absl::OkStatus();
}

absl::StatusOr<ColumnarPack::Intervals> ColumnarPack::ReadIntervals() {
  VARVE_RETURN_IF_ERROR(ReadVersions());
  return Intervals{
      .begins = versions_->int64s(), .ends = ends_->int64s(), .has_no_end = ends_->nulls()};
}

absl::StatusOr<ColumnarPack::Rows> ColumnarPack::RowsInRange() {
  if (rows_in_range_.has_value()) {
    return *rows_in_range_;
  }
  if (bounds_.IsWithin(*range_)) {
    return Rows{.to = rows()};
  }
  VARVE_RETURN_IF_ERROR(ReadHandles());
  const HandleType type = table().schema().handle;
  const auto position = [&](std::string_view bound) {  // of the first handle at or behind it
    size_t low = 0;
    size_t high = handles_->size();
    while (low < high) {
      const size_t middle = low + (high - low) / 2;
      (EncodedHandle(type, handles_->at(middle)) < bound ? low = middle + 1 : high = middle);
    }
    return low;
  };
  const HandleRange& range = *range_;
  const size_t from = position(range.lower);
  rows_in_range_ = {
      .from = from,
      .to = range.upper.empty() ? handles_->size() : std::max(from, position(range.upper))};
  return *rows_in_range_;
}

absl::Status ColumnarPack::NarrowToRange() {
  VARVE_ASSIGN_OR_RETURN(const Rows range, RowsInRange());
  if (range.to > 0 && range.to < rows()) {
    bounds_.last = EncodedHandle(table().schema().handle, handles_->at(range.to - 1));
    bounds_.last_is_in_pack = true;
  }
  return absl::OkStatus();
}

void ColumnarPack::Hide(size_t row) {
  hidden_.push_back(static_cast<uint32_t>(row));
  bounds_.rejection = CleanReadRejection::kNeedsMerge;
}

void ColumnarPack::DropHidden() {
  if (hidden_.empty()) {
    return;
  }
  auto hidden = hidden_.begin();
  size_t count = 0;
  for (const uint32_t row : selection_) {
    while (hidden != hidden_.end() && *hidden < row) {
      ++hidden;
    }
    selection_[count] = row;
    count += hidden == hidden_.end() || *hidden != row ? 1 : 0;
  }
  selection_.resize(count);
}

absl::Status ColumnarPack::KeepVisible(std::vector<uint32_t>* rows) {
  VARVE_ASSIGN_OR_RETURN(const Intervals intervals, ReadIntervals());
  std::erase_if(*rows, [&](uint32_t row) {
    if (versions_->is_null(row) || std::ranges::binary_search(hidden_, row)) return true;
    return request_.by_interval()
               ? !IsVisible(intervals.begin(row), intervals.end(row), *request_.at)
               : request_.IsLeftOut(intervals.begin(row), intervals.end(row));
  });
  return absl::OkStatus();
}

absl::StatusOr<std::span<const uint32_t>> ColumnarPack::VisibleRows() {
  if (!num_visible_.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const Rows range, RowsInRange());
    selection_.resize(range.to - range.from);
    if (!bounds_.rejection.has_value()) {
      std::iota(selection_.begin(), selection_.end(), static_cast<uint32_t>(range.from));
    } else {
      VARVE_ASSIGN_OR_RETURN(const Intervals intervals, ReadIntervals());
      if (request_.by_interval()) {
        selection_.resize(SelectVisible(intervals.begins, intervals.ends, intervals.has_no_end,
                                        range.from, range.to, *request_.at, selection_.data()));
      } else {
        std::iota(selection_.begin(), selection_.end(), static_cast<uint32_t>(range.from));
        const std::span<const uint8_t> is_live = intervals.has_no_end;
        if (request_.retained != nullptr &&
            std::memchr(is_live.data(), 0, is_live.size()) != nullptr) {
          std::erase_if(selection_, [&](uint32_t row) {
            return request_.IsLeftOut(intervals.begin(row), intervals.end(row));
          });
        }
      }
      const std::span<const uint8_t> erased = versions_->nulls();
      if (std::memchr(erased.data(), 1, erased.size()) != nullptr) {
        std::erase_if(selection_, [&](uint32_t row) { return erased[row] != 0; });
      }
    }
    DropHidden();
    num_visible_ = selection_.size();
  }
  return std::span<const uint32_t>(selection_);
}

absl::Status ColumnarPack::ReadKeys() {
  VARVE_RETURN_IF_ERROR(ReadHandles());
  return ReadVersions();
}

void ColumnarPack::AppendKey(size_t row, std::string* key) const {
  const auto begin = static_cast<SnapshotId>(versions_->int64s()[row]);
  if (table().schema().handle == HandleType::kInt) {
    AppendEncodedHandle(HandleType::kInt, Datum::Int64(handles_->int64s()[row]), key);
    AppendVersionKey("", begin, key);
  } else {
    AppendVersionKey(handles_->bytes(row), begin, key);
  }
}

absl::StatusOr<std::shared_ptr<const ColumnVector>> ColumnarPack::ReadWholeColumn(size_t column) {
  if (whole_columns_[column] == nullptr) {
    VARVE_ASSIGN_OR_RETURN(whole_columns_[column],
                           ReadShared(columns_.slots()[column], columns_.types()[column]));
  }
  return whole_columns_[column];
}

absl::Status ColumnarPack::ReadColumn(size_t column, std::span<const uint32_t> rows,
                                      ColumnVector* values) {
  if (const std::optional<BoundSide> side = RestoredSide(columns_.slots()[column])) {
    return ReadTexts(*side, rows, values);
  }
  return ReadStored(columns_.slots()[column], rows, values);
}

absl::Status ColumnarPack::ReadStored(ColumnSlot slot, std::span<const uint32_t> rows,
                                      ColumnVector* values) {
  return rows.size() == this->rows() ? reader_->ReadPack(pack_, slot, values)
                                     : reader_->ReadPackSelected(pack_, slot, rows, values);
}

absl::StatusOr<std::shared_ptr<const ColumnVector>> ColumnarPack::ReadShared(ColumnSlot slot,
                                                                             PhysicalType type) {
  if (const std::optional<BoundSide> side = RestoredSide(slot)) {
    return ReadAllTexts(*side);
  }
  return reader_->ReadPackShared(pack_, slot, type);
}

absl::StatusOr<std::shared_ptr<const ColumnVector>> ColumnarPack::ReadDerived(uint32_t column_id,
                                                                              PhysicalType type) {
  const ColumnSlot slot = ColumnSlot::Data(column_id);
  const ColumnarTable::Column* const column = table().FindColumn(column_id);
  const bool narrows = type == PhysicalType::kInt64 && column != nullptr &&
                       column->info.type.physical() == PhysicalType::kInt128;
  return narrows ? reader_->ReadPackNarrowed(pack_, slot)
                 : reader_->ReadPackShared(pack_, slot, type);
}

absl::StatusOr<std::shared_ptr<const ColumnVector>> ColumnarPack::ReadAllTexts(BoundSide side) {
  // What they were made into has a place of its own in the cache.
  const PackKey key = {.file_id = reader_->file().file_id(),
                       .relation = table().schema().relation,
                       .column_id = columns_.SlotOfSide(side).column_id(),
                       .pack = static_cast<uint32_t>(pack_),
                       .form = PackForm::kMade};
  if (options_.cache != nullptr) {
    if (std::shared_ptr<const ColumnVector> cached = options_.cache->Lookup(key)) {
      ++counters_.cache_hits;
      return cached;
    }
  }
  const auto read = [&](ColumnSlot slot, PhysicalType type) {
    return reader_->ReadPackShared(pack_, slot, type);
  };
  VARVE_ASSIGN_OR_RETURN(const auto texts, read(columns_.SlotOfSide(side), PhysicalType::kBytes));
  VARVE_ASSIGN_OR_RETURN(const auto keys,
                         read(ColumnSlot::Data(KeyColumnOf(side)), PhysicalType::kInt128));
  VARVE_ASSIGN_OR_RETURN(const auto key_types,
                         read(ColumnSlot::Data(kKeyTypeColumn), PhysicalType::kInt64));
  VARVE_ASSIGN_OR_RETURN(const auto key_texts,
                         read(ColumnSlot::Data(kKeyTextsColumn), PhysicalType::kInt64));
  auto restored = std::make_shared<ColumnVector>(PhysicalType::kBytes);
  VARVE_RETURN_IF_ERROR(RestoreTexts(side,
                                     {.texts = texts.get(),
                                      .keys = keys.get(),
                                      .key_types = key_types.get(),
                                      .key_texts = key_texts.get()},
                                     restored.get()));
  if (options_.cache != nullptr) {
    options_.cache->Insert(key, restored);
  }
  return restored;
}

absl::Status ColumnarPack::ReadTexts(BoundSide side, std::span<const uint32_t> rows,
                                     ColumnVector* texts) {
  if (rows.size() * kMadeWhole >= this->rows()) {
    VARVE_ASSIGN_OR_RETURN(const auto all, ReadAllTexts(side));
    texts->AppendSelected(*all, rows);
    return absl::OkStatus();
  }
  ColumnVector stored(PhysicalType::kBytes);
  ColumnVector keys(PhysicalType::kInt128);
  ColumnVector key_types(PhysicalType::kInt64);
  ColumnVector key_texts(PhysicalType::kInt64);
  const auto read = [&](ColumnSlot slot, ColumnVector* values) {
    return reader_->ReadPackSelected(pack_, slot, rows, values);
  };
  VARVE_RETURN_IF_ERROR(read(columns_.SlotOfSide(side), &stored));
  VARVE_RETURN_IF_ERROR(read(ColumnSlot::Data(KeyColumnOf(side)), &keys));
  VARVE_RETURN_IF_ERROR(read(ColumnSlot::Data(kKeyTypeColumn), &key_types));
  VARVE_RETURN_IF_ERROR(read(ColumnSlot::Data(kKeyTextsColumn), &key_texts));
  return RestoreTexts(
      side, {.texts = &stored, .keys = &keys, .key_types = &key_types, .key_texts = &key_texts},
      texts);
}

void ColumnarPack::FillKeys(VersionBlock* block) {
  key_bytes_.clear();
  // Views are taken when the bytes stay where they are.
  key_bytes_.reserve(handles_->heap_size() + rows() * 2 * sizeof(uint64_t));
  block->keys.clear();
  for (const uint32_t row : selection_) {
    const size_t start = key_bytes_.size();
    AppendKey(row, &key_bytes_);
    block->keys.emplace_back(key_bytes_.data() + start, key_bytes_.size() - start);
  }
}

absl::Status ColumnarPack::ReadBlock(VersionBlock* block) {
  VARVE_RETURN_IF_ERROR(ReadKeys());
  VARVE_ASSIGN_OR_RETURN(const Rows range, RowsInRange());
  num_visible_.reset();
  selection_.resize(range.to - range.from);
  std::iota(selection_.begin(), selection_.end(), static_cast<uint32_t>(range.from));
  DropHidden();
  VARVE_ASSIGN_OR_RETURN(const Intervals intervals, ReadIntervals());
  const std::span<const uint8_t> erased = versions_->nulls();
  const bool has_erased = std::memchr(erased.data(), 1, erased.size()) != nullptr;
  block->begins.clear();
  block->ends.clear();
  block->erased.clear();
  for (const uint32_t row : selection_) {
    block->begins.push_back(intervals.begin(row));
    block->ends.push_back(intervals.end(row));
    if (has_erased) {
      block->erased.push_back(erased[row]);
    }
  }
  FillKeys(block);
  const bool with_derived = options_.with_derived && table().FindColumn(kKeyTextsColumn) != nullptr;
  const std::vector<ColumnSlot>& slots = columns_.slots();
  std::vector<PhysicalType> types = columns_.types();
  if (with_derived) {
    for (const DerivedColumnId& column : kStatisticsKeyColumns) {
      types.push_back(column.type);
    }
  }
  block->columns.Reset(types);
  for (size_t i = 0; i < slots.size(); ++i) {
    ColumnVector& column = block->columns.mutable_column(i);
    VARVE_RETURN_IF_ERROR(with_derived ? ReadStored(slots[i], selection_, &column)
                                       : ReadColumn(i, selection_, &column));
  }
  for (size_t i = slots.size(); i < types.size(); ++i) {
    const ColumnSlot slot = ColumnSlot::Data(kStatisticsKeyColumns[i - slots.size()].id);
    VARVE_RETURN_IF_ERROR(ReadStored(slot, selection_, &block->columns.mutable_column(i)));
  }
  block->columns.SetNumRows(selection_.size());
  return absl::OkStatus();
}

}  // namespace varve
