// Versions that are changed where they are stored, without the rest of their handle.

#include "catalog/commit.h"

#include <rocksdb/write_batch.h>

#include <cassert>
#include <optional>
#include <string>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/committers.h"
#include "catalog/duplicate_key.h"
#include "relations/handle.h"
#include "store/change_record.h"
#include "store/store_format.h"

namespace varve {

absl::StatusOr<const StoredVersion*> Commit::FindStored(const RelationSchema& relation,
                                                        std::string_view handle,
                                                        const SnapshotInterval& interval) {
  if (!is_first()) {
    return absl::InternalError("stored versions are changed behind other commits of a group");
  }
  closes_group_ = true;
  if (!stored_.has_value()) stored_.emplace(base(), VersionSeeker::Order::kAscending);
  VARVE_ASSIGN_OR_RETURN(const StoredVersion* const version,
                         stored_->FindIn(IsCurrent(interval.end) ? Family::kLive : Family::kEnded,
                                         relation, handle, interval.begin));
  if (version == nullptr || (version->begin == interval.begin && version->end == interval.end)) {
    return version;
  }
  keeps_found_ = true;
  return nullptr;
}

absl::StatusOr<bool> Commit::EraseStored(const RelationRef& relation, std::string_view handle,
                                         SnapshotId begin, SnapshotId end) {
  VARVE_ASSIGN_OR_RETURN(const StoredVersion* const version,
                         FindStored(*relation, handle, {.begin = begin, .end = end}));
  if (version == nullptr) {
    return false;
  }
  VARVE_RETURN_IF_ERROR(EraseFound(*relation, *version, stored_->follows_last() && !keeps_found_));
  return true;
}

absl::Status Commit::DeleteFound(const RelationSchema& relation, const StoredVersion& version,
                                 bool follows_last) {
  if (!is_first()) {
    return absl::InternalError("stored versions are changed behind other commits of a group");
  }
  closes_group_ = true;
  NoteChanged(relation.id);
  key_.clear();
  AppendRelationPrefix(relation.id, &key_);
  key_.append(version.handle);
  if (IsCurrent(version.end)) {
    live_eraser_.Erase(key_, follows_last);
  } else {
    PutBigEndian(&key_, version.begin);
    ended_eraser_.Erase(key_, follows_last);
  }
  return absl::OkStatus();
}

absl::Status Commit::EndFound(const RelationSchema& relation, const StoredVersion& version,
                              SnapshotId end, bool follows_last) {
  VARVE_RETURN_IF_ERROR(DeleteFound(relation, version, follows_last));
  ended_eraser_.Finish();  // no range may come later and span the new key
  WriteVersion(relation.id, version.handle, {.begin = version.begin, .end = end}, version.payload);
  recorder_.RecordEnd(relation.id, version, end);
  return absl::OkStatus();
}

absl::Status Commit::EraseFound(const RelationSchema& relation, const StoredVersion& version,
                                bool follows_last) {
  if (relation.id == kSnapshot) {
    VARVE_RETURN_IF_ERROR(CheckSnapshotMayGo(version.begin));
    VARVE_RETURN_IF_ERROR(EraseCommitter(this, version.begin));
  }
  VARVE_RETURN_IF_ERROR(DeleteFound(relation, version, follows_last));
  const PreImage before = {.csn = version.csn, .end = version.end, .payload = version.payload};
  recorder_.RecordErase(relation.id, version.handle, version.begin, &before);
  if (relation.unique_column.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> id, UniqueIdOf(relation, version.handle));
    if (id.has_value()) {
      index_deletes_.push_back(IndexKey(relation.id, *id));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Commit::TryInsertFirst(const RelationSchema& relation, std::string_view handle,
                                            const SnapshotInterval& interval,
                                            std::string_view payload) {
  assert(is_first());
  if ((!relation.dynamic && relation.versioning != Versioning::kViaParent) ||
      relation.handle_kind == HandleKind::kRowNumber || relation.unique_column.has_value() ||
      is_draft()) {
    return false;
  }
  if (!gaps_.has_value()) gaps_.emplace(base());
  VARVE_ASSIGN_OR_RETURN(const bool is_free, gaps_->IsFree(relation, handle));
  if (!is_free) return false;
  closes_group_ = true;
  NoteChanged(relation.id);
  (IsCurrent(interval.end) ? live_eraser_ : ended_eraser_).Finish();  // as in EndFound
  WriteVersion(relation.id, handle, interval, payload);
  recorder_.RecordImage(ChangeKind::kInsert, relation.id, handle, interval, payload, nullptr);
  return true;
}

absl::Status Commit::OverwriteStored(const RelationRef& relation, std::string_view handle,
                                     const SnapshotInterval& interval, std::string_view payload) {
  VARVE_ASSIGN_OR_RETURN(const StoredVersion* const version,
                         FindStored(*relation, handle, interval));
  keeps_found_ = true;
  if (version == nullptr) {
    return absl::NotFoundError(StrCat(relation->name, " ", HandleToText(*relation, handle),
                                      ": there is no version ",
                                      DescribeInterval(interval.begin, interval.end)));
  }
  WriteVersion(relation->id, handle, interval, payload);
  const PreImage before = {.csn = version->csn, .end = interval.end, .payload = version->payload};
  recorder_.RecordImage(ChangeKind::kUpdate, relation->id, handle, interval, payload, &before);
  return absl::OkStatus();
}

}  // namespace varve
