#include "catalog/store_scan.h"

#include <algorithm>
#include <limits>
#include <numeric>

#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/scan_path.h"

namespace varve {
namespace {

// After so many invisible versions of one relation in a row, seeking is cheaper than stepping.
constexpr int kSeekAfterSkipped = 16;

VersionSet VersionsRead(const ReadView& view, const ScanRequest& request) {
  return request.relation->versioning == Versioning::kInterval &&
                 (!request.at.has_value() || !view.is_current())
             ? VersionSet::kBoth
             : VersionSet::kLive;
}

}  // namespace

StoreScan::StoreScan(ReadView view, ScanRequest request, std::string fell_back)
    : view_(std::move(view)),
      request_(std::move(request)),
      by_interval_(request_.by_interval() && !view_.is_current()),
      decoder_(request_.relation, request_.columns),
      cursor_(*view_.state(), request_.relation, VersionsRead(view_, request_),
              request_.range.lower, request_.range.upper),
      remaining_(request_.options.limit.value_or(std::numeric_limits<uint64_t>::max())),
      values_(decoder_.columns().size()) {
  if (request_.relation->versioning == Versioning::kViaParent) {
    parents_.emplace(view_, request_);
  }
  stats_.fell_back = std::move(fell_back);
}

absl::StatusOr<bool> StoreScan::Next(ScanBatch* batch) {
  batch->columns.Reset(decoder_.types());
  batch->begins.clear();
  batch->ends.clear();
  batch->handles.clear();
  if (!started_) {
    started_ = true;
    VARVE_RETURN_IF_ERROR(cursor_.Start());
  }
  // A batch that the predicate empties is no batch: go on to one with rows, or the end.
  while (batch->begins.empty() && cursor_.valid() && remaining_ > 0) {
    VARVE_RETURN_IF_ERROR(Fill(batch));
    ApplyPredicate(batch);
  }
  batch->Truncate(std::min<uint64_t>(batch->num_rows(), remaining_));
  batch->columns.DropColumnsFrom(request_.num_returned);
  remaining_ -= batch->num_rows();
  stats_.rows_returned += batch->num_rows();
  stats_.versions_read = cursor_.versions_read();
  if (batch->num_rows() == 0) {
    NoteScanOfStore(*view_.state(), request_, stats_.versions_read);
  }
  return batch->num_rows() > 0;
}

absl::Status StoreScan::Fill(ScanBatch* batch) {
  // Without a predicate no more rows than are still wanted need be read.
  const uint64_t wanted = request_.options.predicate.empty()
                              ? std::min<uint64_t>(remaining_, request_.options.batch_rows)
                              : request_.options.batch_rows;
  while (cursor_.valid() && batch->begins.size() < wanted) {
    const StoredVersion version = cursor_.version();
    SnapshotInterval interval{.begin = version.begin, .end = version.end};
    VARVE_ASSIGN_OR_RETURN(const bool is_row, IsRow(version, &interval));
    if (is_row) {
      VARVE_RETURN_IF_ERROR(AppendRow(version, interval, batch));
    }
    VARVE_RETURN_IF_ERROR(Advance(is_row));
  }
  batch->columns.SetNumRows(batch->begins.size());
  return absl::OkStatus();
}

absl::StatusOr<bool> StoreScan::IsRow(const StoredVersion& version, SnapshotInterval* interval) {
  if (parents_.has_value()) {
    VARVE_RETURN_IF_ERROR(DecodeHandle(*request_.relation, version.handle, &decoded_));
    VARVE_ASSIGN_OR_RETURN(*interval, parents_->Find(decoded_));
    return request_.all_versions() || !interval->empty();
  }
  const bool may_be_invisible = by_interval_ || (!IsCurrent(version.end) && request_.by_interval());
  return may_be_invisible ? IsVisible(version.begin, version.end, view_.snapshot())
                          : !request_.IsLeftOut(version.begin, version.end);
}

absl::Status StoreScan::AppendRow(const StoredVersion& version, const SnapshotInterval& interval,
                                  ScanBatch* batch) {
  VARVE_RETURN_IF_ERROR(decoder_.Decode(version.handle, version.begin, version.end, version.payload,
                                        &decoded_, values_));
  for (size_t slot = 0; slot < values_.size(); ++slot) {
    batch->columns.mutable_column(slot).Append(values_[slot]);
  }
  batch->begins.push_back(interval.begin);
  batch->ends.push_back(interval.end);
  if (request_.options.with_handles) {
    batch->handles.emplace_back(version.handle);
  }
  return absl::OkStatus();
}

absl::Status StoreScan::Advance(bool was_row) {
  skipped_in_a_row_ = was_row || cursor_.raw_version().end == kNoEnd ? 0 : skipped_in_a_row_ + 1;
  if (!by_interval_ || skipped_in_a_row_ < kSeekAfterSkipped) {
    return cursor_.Next();
  }
  skipped_in_a_row_ = 0;
  return cursor_.SeekWithinHandle(view_.snapshot());
}

void StoreScan::ApplyPredicate(ScanBatch* batch) {
  if (request_.options.predicate.empty() || batch->num_rows() == 0) {
    return;
  }
  selection_.resize(batch->num_rows());
  std::iota(selection_.begin(), selection_.end(), uint32_t{0});
  const size_t kept =
      request_.options.predicate.Filter(batch->columns, request_.slot_of, selection_);
  selection_.resize(kept);
  batch->Select(selection_);
}

}  // namespace varve
