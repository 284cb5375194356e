#include "catalog/range_end.h"

#include <algorithm>
#include <cassert>

#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/range_end.pb.h"
#include "store/version_cursor.h"

namespace varve {
namespace {

// A release that ignores range ends may have restored the table with the files that were left.
absl::StatusOr<bool> IsStillDropped(const StoreSnapshot& rows, const proto::RangeEnd& range) {
  std::string handle;
  AppendIntHandle(range.table_id(), &handle);
  VersionCursor versions(rows, BuiltinRelationById(kTable), VersionSet::kBoth, handle);
  VARVE_RETURN_IF_ERROR(versions.Start());
  SnapshotId end = 0;
  while (versions.valid()) {
    end = std::max(end, versions.version().end);
    VARVE_RETURN_IF_ERROR(versions.Next());
  }
  return end == range.end();
}

}  // namespace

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
    VARVE_ASSIGN_OR_RETURN(const bool holds, IsStillDropped(rows, range));
    if (holds) ranges.push_back(RangeEnd::Of(range.relation(), range.table_id(), range.end()));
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
