#include "catalog/range_end.h"

#include <cassert>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/range_end.pb.h"

namespace varve {

RangeEnd RangeEnd::Of(RelationId relation, int64_t table, SnapshotId end) {
  assert(relation == kDataFile || relation == kDeleteFile);
  RangeEnd range{.relation = relation, .table = table, .end = end};
  AppendKey(Datum::Int64(table), &range.prefix);
  return range;
}

absl::StatusOr<RangeEnds> LoadRangeEnds(const StoreSnapshot& rows) {
  const auto malformed = [&] {
    return absl::DataLossError(
        StrCat("catalog ", rows.store->path(), ": '", kRangeEndsKey, "' is malformed"));
  };
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, rows.GetDefault(kRangeEndsKey));
  proto::RangeEnds stored;
  if (!stored.ParseFromString(bytes.value_or(""))) return malformed();
  RangeEnds ranges;
  for (const proto::RangeEnd& range : stored.ranges()) {
    if (range.relation() != kDataFile && range.relation() != kDeleteFile) return malformed();
    ranges.push_back(RangeEnd::Of(range.relation(), range.table_id(), range.end()));
  }
  return ranges;
}

std::optional<std::string> SerializeRangeEnds(const RangeEnds& ranges) {
  if (ranges.empty()) return std::nullopt;
  proto::RangeEnds stored;
  for (const RangeEnd& range : ranges) {
    proto::RangeEnd* const added = stored.add_ranges();
    added->set_relation(range.relation);
    added->set_table_id(range.table);
    added->set_end(range.end);
  }
  return stored.SerializeAsString();
}

}  // namespace varve
