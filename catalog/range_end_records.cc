#include "catalog/range_end_records.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "base/status.h"
#include "relations/handle.h"

namespace varve {

RangeEndRecords::RangeEndRecords(const CatalogState* state, RelationId relation)
    : state_(*state),
      relation_(state->directory->FindById(relation)),
      log_(state->store->db().NewIterator(state->read_options(),
                                          state->store->family(Family::kChanges))) {}

absl::StatusOr<std::unique_ptr<RangeEndRecords>> RangeEndRecords::Open(
    const CatalogState* state, const ChangesKeyParts& key, std::span<const ChangeRecord> heads) {
  assert(RoleOfChunk(key.chunk) == ChunkRole::kRangeEndHead);
  std::unique_ptr<RangeEndRecords> records(new RangeEndRecords(state, key.relation));
  DecodedHandle handle;
  for (const ChangeRecord& head : heads) {
    VARVE_RETURN_IF_ERROR(DecodeHandle(*records->relation_, head.handle, &handle));
    records->ranges_.push_back(RangeEnd::Of(key.relation, handle.key[0].int64_value(), head.end));
  }
  records->log_->Seek(ChangesKey(key.csn + 1, 0, 0));
  return records;
}

absl::StatusOr<std::string> RangeEndRecords::Next() {
  VARVE_ASSIGN_OR_RETURN(std::string written, NextWritten());
  if (!written.empty()) return written;
  return NextUnwritten();
}

absl::StatusOr<std::string> RangeEndRecords::NextWritten() {
  for (; log_->Valid(); log_->Next()) {
    ChangesKeyParts key;
    if (!ParseChangesKey(ToView(log_->key()), &key)) {
      return absl::DataLossError("the change feed has a malformed key");
    }
    if (key.relation != relation_->id || RoleOfChunk(key.chunk) != ChunkRole::kRangeEndRest)
      continue;
    std::string chunk(ToView(log_->value()));
    VARVE_ASSIGN_OR_RETURN(const std::vector<ChangeRecord> rows, ParseChanges(chunk));
    // A commit writes rows of one range.
    const auto has_rows = [&](const RangeEnd& range) {
      return rows.front().end == range.end && rows.front().handle.starts_with(range.prefix);
    };
    if (!rows.empty() && std::ranges::any_of(ranges_, has_rows)) {
      log_->Next();
      return chunk;
    }
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(log_->status(), "reading the change feed"));
  return "";
}

absl::StatusOr<std::string> RangeEndRecords::NextUnwritten() {
  constexpr size_t kChunkSize = size_t{1} << 16;
  std::string chunk;
  for (; !ranges_.empty(); ranges_.pop_back(), unwritten_.reset()) {
    const RangeEnd& range = ranges_.back();
    if (std::ranges::count(state_.range_ends, range) == 0) continue;
    if (!unwritten_.has_value()) {
      VARVE_RETURN_IF_ERROR(
          unwritten_.emplace(state_, relation_, VersionSet::kLive, range.prefix).Start());
    }
    while (unwritten_->valid()) {
      if (chunk.size() >= kChunkSize) return chunk;
      if (range.Ends(unwritten_->version()))
        AppendEndRecord(unwritten_->version(), range.end, &chunk);
      VARVE_RETURN_IF_ERROR(unwritten_->Next());
    }
  }
  return chunk;
}

}  // namespace varve
