#include "catalog/tiered_scan.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <numeric>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/scan_path.h"
#include "catalog/store_scan.h"
#include "relations/handle.h"
#include "tiers/memory_format.h"
#include "tiers/tier_metrics.h"

namespace varve {
namespace {

// A column of a pack is read whole when at least one in so many rows is wanted: what is read whole
// is cached, and decoding chosen rows out of a compressed pack takes nearly as long.
constexpr size_t kTakenWhole = 64;

// Rows are copied range by range where the ranges have so many of them on average.
constexpr size_t kLongRange = 8;

// Whether every row within the request's range satisfies the term.
bool IsImpliedByKeyPrefix(const Term& term, const ScanRequest& request) {
  const std::vector<Datum>& prefix = request.options.key_prefix;
  for (size_t i = 0; i < prefix.size() && !prefix[i].is_null(); ++i) {
    if (term.column == request.relation->handle[i] && term.op == Comparison::kEqual &&
        prefix[i].physical() == PhysicalType::kInt64 && term.constants[0] == prefix[i]) {
      return true;
    }
  }
  return false;
}

}  // namespace

TieredScan::TieredScan(ReadView view, ScanRequest request)
    : view_(std::move(view)),
      request_(std::move(request)),
      remaining_(request_.options.limit.value_or(std::numeric_limits<uint64_t>::max())) {
  const RelationSchema& relation = *request_.relation;
  const std::vector<Term>& terms = request_.options.predicate.terms();
  for (size_t i = 0; i < terms.size(); ++i) {
    if (IsImpliedByKeyPrefix(terms[i], request_)) continue;
    pack_terms_.push_back({.number = i, .alone = Predicate(std::vector(1, terms[i]))});
    lists_keys_ |= terms[i].op == Comparison::kIn && !relation.handle.empty() &&
                   terms[i].column == relation.handle.back();
  }
  if (relation.versioning == Versioning::kViaParent) {
    parents_.emplace(view_, request_);
    const std::vector<size_t>& handle = relation.handle;
    decoded_.key.resize(handle.size());
    for (const size_t column : relation.parent_handle) {
      request_.AddColumn(column);
      parent_columns_.push_back(
          {.position = static_cast<size_t>(std::find(handle.begin(), handle.end(), column) -
                                           handle.begin()),
           .slot = request_.slot_of[column]});
    }
  }
  types_ = request_.types();
  merger_ = MergeTiers(*view_.state(), request_, &counters_);
  merger_->CutPacksAtNewerRows();
  stats_.path = merger_->has_lanes() ? ScanPath::kColumnar : ScanPath::kMemory;
}

TieredScan::~TieredScan() {
  FinishStats();
  NoteScan(stats_, absl::FromChrono(elapsed_));
}

// Keeps those of the chosen rows whose parents are visible.
absl::Status TieredScan::ChooseByParents(const ColumnBatch& columns) {
  if (chosen_.empty()) {
    return absl::OkStatus();
  }
  const size_t end = chosen_.back() + 1;
  positions_.clear();
  if (request_.all_versions()) {
    intervals_.resize(end);
    for (const uint32_t row : chosen_) {
      for (const ParentColumn& column : parent_columns_) {
        decoded_.key[column.position] = columns.column(column.slot).at(row);
      }
      VARVE_ASSIGN_OR_RETURN(intervals_[row], parents_->Find(decoded_));
      positions_.push_back(row);
    }
  } else {
    const bool with_intervals = request_.options.with_intervals;
    intervals_.resize(with_intervals ? end : 0);
    parent_key_.clear();
    for (const ParentColumn& column : parent_columns_) {
      parent_key_.push_back(&columns.column(column.slot));
    }
    VARVE_RETURN_IF_ERROR(parents_->FindVisible(parent_key_, chosen_, &positions_,
                                                with_intervals ? &intervals_ : nullptr));
  }
  if (positions_.size() < chosen_.size()) {
    chosen_rows_.swap(positions_);
    chosen_ = chosen_rows_;
  }
  return absl::OkStatus();
}

absl::Status TieredScan::ChooseFromBlock(const VersionBlock& block, size_t from, size_t to) {
  const SnapshotId at = view_.snapshot();
  const bool by_interval = request_.by_interval();
  chosen_rows_.resize(to - from);
  size_t count = 0;
  for (size_t row = from; row < to; ++row) {
    // Written in any case: what is visible is mixed with what is not, and a branch costs more.
    chosen_rows_[count] = static_cast<uint32_t>(row);
    const bool is_visible = by_interval ? IsVisible(block.begins[row], block.ends[row], at)
                                        : !request_.IsLeftOut(block.begins[row], block.ends[row]);
    count += is_visible && !block.is_erased(row) ? 1 : 0;
  }
  chosen_rows_.resize(count);
  chosen_ = chosen_rows_;
  if (parents_.has_value()) {
    VARVE_RETURN_IF_ERROR(ChooseByParents(block.columns));
  }
  if (!request_.options.predicate.empty()) {
    chosen_rows_.resize(
        request_.options.predicate.Filter(block.columns, request_.slot_of, chosen_rows_));
    chosen_ = chosen_rows_;
  }
  return absl::OkStatus();
}

// Where much of the pack was chosen, or it comes in several runs, a column is taken whole, as the
// cache has it; else its chosen rows alone.
bool TieredScan::TakesWholeColumns() const {
  return run_.rows.has_value() || chosen_.size() * kTakenWhole >= run_.pack->bounds().rows;
}

// Reads a column of the pack, unless it was read.
absl::Status TieredScan::ReadSlot(size_t slot, bool whole) {
  if (slot_rows_[slot] != SlotRows::kNone) {
    return absl::OkStatus();
  }
  if (whole) {
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const ColumnVector> column,
                           run_.pack->ReadWholeColumn(slot));
    pack_columns_.ShareColumn(slot, std::move(column));
    slot_rows_[slot] = SlotRows::kAll;
    return absl::OkStatus();
  }
  slot_rows_[slot] = SlotRows::kChosen;
  return run_.pack->ReadColumn(slot, chosen_, &pack_columns_.mutable_column(slot));
}

// Applies the terms that the pack's statistics leave open to its chosen rows.
absl::Status TieredScan::FilterPack(bool whole) {
  for (const PackTerm& term : pack_terms_) {
    if (!chosen_.empty() && !run_.pack->bounds().Proves(term.number))
      VARVE_RETURN_IF_ERROR(FilterPackBy(term.alone, whole));
  }
  return absl::OkStatus();
}

absl::Status TieredScan::FilterPackBy(const Predicate& term, bool whole) {
  VARVE_RETURN_IF_ERROR(ReadSlot(request_.slot_of[term.terms().front().column], whole));
  if (whole) {
    positions_.assign(chosen_.begin(), chosen_.end());
    positions_.resize(term.Filter(pack_columns_, request_.slot_of, positions_));
    if (positions_.size() < chosen_.size()) {
      chosen_rows_.swap(positions_);
      chosen_ = chosen_rows_;
    }
    return absl::OkStatus();
  }
  positions_.resize(chosen_.size());
  std::iota(positions_.begin(), positions_.end(), uint32_t{0});
  positions_.resize(term.Filter(pack_columns_, request_.slot_of, positions_));
  if (positions_.size() < chosen_.size()) {
    for (size_t slot = 0; slot < slot_rows_.size(); ++slot) {
      if (slot_rows_[slot] == SlotRows::kChosen) {
        pack_columns_.mutable_column(slot).Select(positions_);
      }
    }
    for (uint32_t& position : positions_) {
      position = chosen_[position];
    }
    chosen_rows_.swap(positions_);
    chosen_ = chosen_rows_;
  }
  return absl::OkStatus();
}

std::span<const uint32_t> TieredScan::FirstRows(size_t count) {
  if (all_rows_.size() < count) {
    all_rows_.resize(count);
    std::iota(all_rows_.begin(), all_rows_.end(), uint32_t{0});
  }
  return std::span(all_rows_).first(count);
}

// A list of keys leaves few rows, so only their versions are looked at.
absl::Status TieredScan::ChooseListedRows() {
  VARVE_ASSIGN_OR_RETURN(const ColumnarPack::Rows range, run_.pack->RowsInRange());
  chosen_ = FirstRows(range.to).subspan(range.from);
  VARVE_RETURN_IF_ERROR(FilterPack(/*whole=*/true));
  if (chosen_.empty()) return absl::OkStatus();
  positions_.assign(chosen_.begin(), chosen_.end());
  VARVE_RETURN_IF_ERROR(run_.pack->KeepVisible(&positions_));
  chosen_rows_.swap(positions_);
  chosen_ = chosen_rows_;
  return absl::OkStatus();
}

absl::Status TieredScan::ChooseMatchingRows() {
  ColumnarPack& pack = *run_.pack;
  const PackBounds& bounds = pack.bounds();
  if (run_.rows.has_value()) {  // the merger counts it
    chosen_ = *run_.rows;
  } else if (bounds.rejection.has_value()) {
    ++counters_.packs.packs_normal;
    ++counters_.packs.rejected[static_cast<size_t>(*bounds.rejection)];
    if (lists_keys_) return ChooseListedRows();
    VARVE_ASSIGN_OR_RETURN(chosen_, pack.VisibleRows());
  } else {
    ++counters_.packs.packs_clean;
    counters_.packs.clean_rows += bounds.rows;
    counters_.packs.mvcc_bytes_avoided += bounds.mvcc_bytes;
    chosen_ = FirstRows(bounds.rows);
  }
  return FilterPack(/*whole=*/TakesWholeColumns() || parents_.has_value());  // which choose again
}

absl::Status TieredScan::ChooseFromPack() {
  ColumnarPack& pack = *run_.pack;
  pack_columns_.Reset(types_);
  slot_rows_.assign(types_.size(), SlotRows::kNone);
  VARVE_RETURN_IF_ERROR(ChooseMatchingRows());
  if (parents_.has_value() && !chosen_.empty()) {
    for (const ParentColumn& column : parent_columns_) {
      VARVE_RETURN_IF_ERROR(ReadSlot(column.slot, /*whole=*/true));
    }
    VARVE_RETURN_IF_ERROR(ChooseByParents(pack_columns_));
  }
  if (!chosen_.empty()) {
    const bool whole = TakesWholeColumns();
    for (size_t slot = 0; slot < request_.num_returned; ++slot) {
      VARVE_RETURN_IF_ERROR(ReadSlot(slot, whole));
    }
    if (request_.options.with_intervals && !parents_.has_value()) {
      VARVE_ASSIGN_OR_RETURN(pack_intervals_, pack.ReadIntervals());
    }
    if (request_.options.with_handles) {
      VARVE_RETURN_IF_ERROR(pack.ReadKeys());
    }
  }
  return absl::OkStatus();
}

// Everything that can fail comes before the first row of the run is returned.
absl::StatusOr<bool> TieredScan::TakeRun() {
  if (request_.options.order == ScanOrder::kAny &&
      (run_.block != nullptr || run_.pack != nullptr)) {
    progress_.Note(run_);
  }
  run_ = {};  // what it had lives no longer, whether or not there is another one
  next_chosen_ = 0;
  chosen_ = {};
  VARVE_ASSIGN_OR_RETURN(const bool more, merger_->Next(&run_));
  if (!more) {
    return false;
  }
  stats_.versions_read += run_.to - run_.from;
  VARVE_RETURN_IF_ERROR(run_.pack != nullptr ? ChooseFromPack()
                                             : ChooseFromBlock(*run_.block, run_.from, run_.to));
  return true;
}

// `rows`: the chosen ones from number next_chosen_ on.
void TieredScan::AppendColumn(size_t slot, std::span<const uint32_t> rows,
                              ColumnVector* column) const {
  if (run_.pack != nullptr && slot_rows_[slot] == SlotRows::kChosen) {
    column->AppendRange(pack_columns_.column(slot), next_chosen_, rows.size());
    return;
  }
  const ColumnVector& from =
      run_.pack != nullptr ? pack_columns_.column(slot) : run_.block->columns.column(slot);
  if (ranges_.empty()) {
    column->AppendSelected(from, rows);
    return;
  }
  for (const RowRange range : ranges_) {
    column->AppendRange(from, range.from, range.count);
  }
}

// Fills ranges_ with the ranges that the rows form.
void TieredScan::FindRanges(std::span<const uint32_t> rows) {
  ranges_.clear();
  for (size_t i = 0; i < rows.size();) {
    size_t end = i + 1;
    if (rows.back() - rows[i] == rows.size() - 1 - i) {
      end = rows.size();
    }
    while (end < rows.size() && rows[end] == rows[end - 1] + 1) {
      ++end;
    }
    ranges_.push_back({.from = rows[i], .count = static_cast<uint32_t>(end - i)});
    i = end;
    if (ranges_.size() * kLongRange > rows.size()) {
      ranges_.clear();
      return;
    }
  }
}

void TieredScan::AppendVersions(std::span<const uint32_t> rows, ScanBatch* batch) {
  if (request_.options.with_intervals) {
    for (const uint32_t row : rows) {
      const SnapshotInterval interval = IntervalOf(row);
      batch->begins.push_back(interval.begin);
      batch->ends.push_back(interval.end);
    }
  }
  if (request_.options.with_handles) {
    for (const uint32_t row : rows) {
      if (run_.pack != nullptr) {
        key_.clear();
        run_.pack->AppendKey(row, &key_);
      }
      batch->handles.emplace_back(
          HandleOfVersionKey(run_.pack != nullptr ? key_ : run_.block->keys[row]));
    }
  }
}

SnapshotInterval TieredScan::IntervalOf(uint32_t row) const {
  if (parents_.has_value()) {
    return intervals_[row];
  }
  return run_.pack != nullptr
             ? SnapshotInterval{.begin = pack_intervals_.begin(row),
                                .end = pack_intervals_.end(row)}
             : SnapshotInterval{.begin = run_.block->begins[row], .end = run_.block->ends[row]};
}

void TieredScan::Append(ScanBatch* batch) {
  const uint64_t room =
      std::min<uint64_t>(request_.options.batch_rows, remaining_) - batch->num_rows();
  const auto count = static_cast<size_t>(std::min<uint64_t>(room, chosen_.size() - next_chosen_));
  const std::span<const uint32_t> rows = chosen_.subspan(next_chosen_, count);
  FindRanges(rows);
  for (size_t slot = 0; slot < request_.num_returned; ++slot) {
    AppendColumn(slot, rows, &batch->columns.mutable_column(slot));
  }
  AppendVersions(rows, batch);
  batch->columns.SetNumRows(batch->num_rows() + count);
  next_chosen_ += count;
}

// A few rows are better copied into one batch.
bool TieredScan::CanHandOn() const {
  return run_.pack != nullptr && next_chosen_ == 0 && chosen_.size() <= remaining_ &&
         chosen_.size() * 2 >= request_.options.batch_rows &&
         std::all_of(slot_rows_.begin(),
                     slot_rows_.begin() + static_cast<std::ptrdiff_t>(request_.num_returned),
                     [](SlotRows rows) { return rows == SlotRows::kAll; });
}

void TieredScan::HandOn(ScanBatch* batch) {
  for (size_t slot = 0; slot < request_.num_returned; ++slot) {
    batch->columns.ShareColumn(slot, pack_columns_.shared_column(slot));
  }
  AppendVersions(chosen_, batch);
  batch->columns.Select(chosen_);
  next_chosen_ = chosen_.size();
}

absl::StatusOr<bool> TieredScan::NextBatch(ScanBatch* batch) {
  batch->columns.Reset(std::span(types_).first(request_.num_returned));
  batch->begins.clear();
  batch->ends.clear();
  batch->handles.clear();
  const uint64_t wanted = std::min<uint64_t>(request_.options.batch_rows, remaining_);
  while (batch->num_rows() < wanted) {
    if (next_chosen_ == chosen_.size()) {
      absl::StatusOr<bool> more = TakeRun();
      if (!more.ok() && batch->num_rows() > 0) {
        failure_ = more.status();  // of the next batch
        break;
      }
      VARVE_RETURN_IF_ERROR(more.status());
      if (!*more) {
        break;
      }
    } else if (!CanHandOn()) {
      Append(batch);
    } else {
      if (batch->num_rows() == 0) {
        HandOn(batch);
      }
      break;
    }
  }
  return batch->num_rows() > 0;
}

// Opens the scan of the row store. In key order it goes up to the rows that were not returned: some
// of them may be in the batch then.
absl::Status TieredScan::OpenRowStore(ScanBatch* batch) {
  batch->Clear();
  ScanRequest request = request_;
  request.options.limit.reset();
  const bool in_any_order = request.options.order == ScanOrder::kAny;
  request.options.with_handles |= in_any_order;  // for DropReturned
  row_store_ = std::make_unique<StoreScan>(view_, std::move(request));
  for (uint64_t to_skip = in_any_order ? 0 : stats_.rows_returned; to_skip > 0;) {
    VARVE_ASSIGN_OR_RETURN(const bool more, row_store_->Next(batch));
    if (!more) {
      break;
    }
    const uint64_t skipped = std::min<uint64_t>(to_skip, batch->num_rows());
    batch->DropFirst(skipped);
    to_skip -= skipped;
  }
  return absl::OkStatus();
}

// Drops rows that were returned before the row store took over.
void TieredScan::DropReturned(ScanBatch* batch) {
  positions_.clear();
  for (uint32_t row = 0; row < batch->num_rows(); ++row) {
    // What a child row comes with is its parent's interval.
    const SnapshotInterval interval =
        parents_.has_value()
            ? SnapshotInterval{}
            : SnapshotInterval{.begin = batch->begins[row], .end = batch->ends[row]};
    if (!progress_.Has(batch->handles[row], interval.begin, interval.end)) {
      positions_.push_back(row);
    }
  }
  batch->Select(positions_);
  if (!request_.options.with_handles) {
    batch->handles.clear();
  }
}

absl::StatusOr<bool> TieredScan::GoOnInRowStore(ScanBatch* batch) {
  if (remaining_ == 0) {
    batch->Clear();
    return false;
  }
  if (row_store_ == nullptr) {
    NoteDamage(request_.relation->name, failure_);
    stats_.fell_back = std::string(MessageOf(failure_));
    if (stats_.rows_returned == 0) {
      stats_.path = ScanPath::kRow;
    }
    VARVE_RETURN_IF_ERROR(OpenRowStore(batch));
  } else {
    batch->Clear();
  }
  while (batch->num_rows() == 0) {
    VARVE_ASSIGN_OR_RETURN(const bool more, row_store_->Next(batch));
    if (!more) {
      break;
    }
    if (request_.options.order == ScanOrder::kAny) {
      DropReturned(batch);
    }
  }
  batch->Truncate(std::min<uint64_t>(batch->num_rows(), remaining_));
  return batch->num_rows() > 0;
}

absl::StatusOr<bool> TieredScan::Next(ScanBatch* batch) {
  const auto begin = std::chrono::steady_clock::now();
  absl::StatusOr<bool> more = false;
  if (failure_.ok()) {
    more = NextBatch(batch);
    if (!more.ok()) {
      failure_ = more.status();
    }
  }
  // A batch that was begun before the failure is a batch.
  if (!failure_.ok() && !(more.ok() && *more)) {
    if (request_.options.path == ScanPath::kColumnar) {
      return absl::IsDataLoss(failure_)
                 ? absl::DataLossError(
                       StrCat(request_.relation->name, " cannot be scanned by --path=columnar: ",
                              MessageOf(failure_), "; 'varve repair' rebuilds the file"))
                 : failure_;
    }
    more = GoOnInRowStore(batch);
  }
  VARVE_RETURN_IF_ERROR(more.status());
  remaining_ -= batch->num_rows();
  stats_.rows_returned += batch->num_rows();
  elapsed_ += std::chrono::steady_clock::now() - begin;
  FinishStats();
  return more;
}

void TieredScan::FinishStats() {
  ColumnarScanCounters counters = counters_.packs;
  counters.packs_normal += merger_->packs_merged();
  counters.rejected[static_cast<size_t>(CleanReadRejection::kNeedsMerge)] +=
      merger_->packs_merged();
  counters.bytes_read = counters_.reads.bytes_read;
  counters.mvcc_bytes_read = counters_.reads.mvcc_bytes_read;
  stats_.columnar = counters;
}

}  // namespace varve
