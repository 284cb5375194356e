// Versions that are changed where they are stored, without the rest of their handle.

#include "catalog/commit.h"

#include <rocksdb/write_batch.h>

#include <optional>
#include <string>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/duplicate_key.h"
#include "relations/handle.h"
#include "store/change_record.h"
#include "store/store_format.h"

namespace varve {
namespace {

std::string StoredKey(RelationId relation, std::string_view handle,
                      const SnapshotInterval& interval) {
  return IsCurrent(interval.end) ? LiveKey(relation, handle)
                                 : EndedKey(relation, handle, interval.begin);
}

}  // namespace

absl::StatusOr<std::optional<StoredVersion>> Commit::FindStored(
    const RelationRef& relation, const std::string& key, const SnapshotInterval& interval,
    rocksdb::PinnableSlice* value) const {
  if (!is_first()) {
    return absl::InternalError("stored versions are changed behind other commits of a group");
  }
  const bool is_live = IsCurrent(interval.end);
  const rocksdb::Status status = base().store->db().Get(
      base().read_options(), family(is_live ? Family::kLive : Family::kEnded), key, value);
  if (status.IsNotFound()) {
    return std::nullopt;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, StrCat("reading ", relation->name)));
  StoredVersion version;
  if (!(is_live ? ParseLive(key, ToView(*value), &version)
                : ParseEnded(key, ToView(*value), &version))) {
    return MalformedPair(*relation, key);
  }
  return version.begin == interval.begin && version.end == interval.end ? std::optional(version)
                                                                        : std::nullopt;
}

absl::StatusOr<bool> Commit::EraseStored(const RelationRef& relation, std::string_view handle,
                                         SnapshotId begin, SnapshotId end) {
  const std::string key = StoredKey(relation->id, handle, {.begin = begin, .end = end});
  rocksdb::PinnableSlice value;
  VARVE_ASSIGN_OR_RETURN(const std::optional<StoredVersion> version,
                         FindStored(relation, key, {.begin = begin, .end = end}, &value));
  closes_group_ = true;
  if (!version.has_value()) {
    return false;
  }
  VARVE_RETURN_IF_ERROR(EraseFound(*relation, *version));
  return true;
}

absl::Status Commit::EraseFound(const RelationSchema& relation, const StoredVersion& version) {
  if (!is_first()) {
    return absl::InternalError("stored versions are changed behind other commits of a group");
  }
  closes_group_ = true;
  if (relation.id == kSnapshot) {
    VARVE_RETURN_IF_ERROR(CheckSnapshotMayGo(version.begin));
  }
  NoteChanged(relation.id);
  batch()
      .Delete(family(IsCurrent(version.end) ? Family::kLive : Family::kEnded),
              StoredKey(relation.id, version.handle, {.begin = version.begin, .end = version.end}))
      .PermitUncheckedError();
  const PreImage before = {.csn = version.csn, .end = version.end, .payload = version.payload};
  recorder_.RecordErase(relation.id, version.handle, version.begin, &before);
  if (relation.unique_column.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> id, UniqueIdOf(relation, version.handle));
    if (id.has_value()) {
      index_deletes_.insert(IndexKey(relation.id, *id));
    }
  }
  return absl::OkStatus();
}

absl::Status Commit::OverwriteStored(const RelationRef& relation, std::string_view handle,
                                     const SnapshotInterval& interval, std::string_view payload) {
  const std::string key = StoredKey(relation->id, handle, interval);
  rocksdb::PinnableSlice stored;
  VARVE_ASSIGN_OR_RETURN(const std::optional<StoredVersion> version,
                         FindStored(relation, key, interval, &stored));
  closes_group_ = true;
  if (!version.has_value()) {
    return absl::NotFoundError(StrCat(relation->name, " ", HandleToText(*relation, handle),
                                      ": there is no version ",
                                      DescribeInterval(interval.begin, interval.end)));
  }
  std::string value;
  if (IsCurrent(interval.end)) {
    AppendLiveValue(interval.begin, next_.csn, payload, &value);
  } else {
    AppendEndedValue(interval.end, next_.csn, payload, &value);
  }
  batch()
      .Put(family(IsCurrent(interval.end) ? Family::kLive : Family::kEnded), key, value)
      .PermitUncheckedError();
  const PreImage before = {.csn = version->csn, .end = interval.end, .payload = version->payload};
  recorder_.RecordImage(ChangeKind::kUpdate, relation->id, handle, interval, payload, &before);
  return absl::OkStatus();
}

}  // namespace varve
