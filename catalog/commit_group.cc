// Commits are checked as a whole, and written together.

#include "catalog/commit.h"

#include <rocksdb/write_batch.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/coding.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/change_feed.h"
#include "catalog/commit_log.h"
#include "catalog/committers.h"
#include "catalog/duplicate_key.h"
#include "catalog/footprint.h"
#include "catalog/ref_state.h"
#include "catalog/retained.h"
#include "catalog/write_notes.h"
#include "relations/ducklake_version.h"
#include "relations/handle.h"
#include "relations/payload_codec.h"
#include "store/change_record.h"
#include "store/refs/ref_batches.h"
#include "store/store_format.h"

namespace varve {
namespace {

// To keep more for the next commit of a group costs more than a write of its own.
constexpr size_t kMostHandlesPassedOn = 1'000;
// Bytes of change records from which a commit keeps no second copy beside its batch.
constexpr size_t kLargeChangeBytes = size_t{1} << 20;

absl::Status BatchStatus(const rocksdb::Status& status) {
  return FromRocksDb(status, "collecting a commit");
}

// A batch that grows by doubling needs its size twice over. Drops the save points.
void ReserveMore(size_t bytes, rocksdb::WriteBatch* batch) {
  std::string data;
  data.reserve(batch->GetDataSize() + bytes);
  data.append(batch->Data());
  *batch = rocksdb::WriteBatch(std::move(data));
}

bool ChangesPayloads(const VersionGroup& group) {
  std::set<std::string_view> before;
  std::set<std::string_view> after;
  for (const GroupVersion& version : group.versions()) {
    if (version.stored) {
      before.insert(version.stored_payload.has_value() ? *version.stored_payload : version.payload);
    }
    if (!version.erased) after.insert(version.payload);
  }
  return before != after;
}

}  // namespace

CommitGroup::CommitGroup(std::shared_ptr<const CatalogState> base)
    : base_(std::move(base)), next_(*base_) {}

absl::Status CommitGroup::Add(const PrepareCommit& prepare) {
  if (!empty()) batch_.SetSavePoint();
  Commit commit(this);
  absl::Status status = prepare(commit);
  if (status.ok()) {
    status = commit.Finish();
  }
  if (!status.ok()) {
    if (empty()) {
      batch_.Clear();
    } else {
      VARVE_RETURN_IF_ERROR(BatchStatus(batch_.RollbackToSavePoint()));
    }
    return status;
  }
  if (!empty()) VARVE_RETURN_IF_ERROR(BatchStatus(batch_.PopSavePoint()));
  ++commits_;
  closed_ = closed_ || commit.closes_group_;
  next_ = std::move(commit.next_);
  for (auto& [key, value] : commit.defaults_) {
    defaults_[key] = std::move(value);
  }
  closed_ = closed_ || commit.groups_.size() > kMostHandlesPassedOn;
  if (!closed_) {
    for (std::unique_ptr<VersionGroup>& group : commit.groups_) {
      group->TakeAsStored(next_.csn);
      std::string key = LiveKey(group->relation()->id, group->handle());
      settled_[std::move(key)] = std::move(group);
    }
  }
  if (changes_.has_value() && commit.changes_.has_value()) {
    std::ranges::move(*commit.changes_, std::back_inserter(*changes_));
  } else {
    changes_.reset();
  }
  if (commit.footprint_ != nullptr) {
    footprints_.push_back({.csn = next_.csn,
                           .snapshot = next_.last_snapshot,
                           .footprint = std::move(commit.footprint_)});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<CatalogState>> CommitGroup::Write(CommitLog* log) {
  if (!next_.refs->empty()) {
    VARVE_RETURN_IF_ERROR(KeepForRefs(*base_, BasesOf(*next_.refs), next_.csn, &batch_));
  }
  rocksdb::WriteBatch batch = std::move(batch_);  // freed before the MemRowSets grow
  VARVE_RETURN_IF_ERROR(log->Append(base_->store.get(), &batch, next_.csn));
  auto next = std::make_shared<CatalogState>(next_);
  next->snapshot = TakeSnapshot(next->store).snapshot;
  next->memory = nullptr;  // until the commits are applied to it
  return next;
}

absl::Status Commit::Finish() {
  VARVE_RETURN_IF_ERROR(Check());
  for (const auto& group : groups_) {
    NoteChanged(group->relation()->id);
  }
  VARVE_RETURN_IF_ERROR(DeriveFootprint());
  live_eraser_.Finish();
  ended_eraser_.Finish();
  VARVE_RETURN_IF_ERROR(WriteIndex());
  WriteGroups();
  WriteChanges();
  PutDefault(std::string(kLastCsnKey), std::to_string(next_.csn));
  PutDefault(std::string(kLastSnapshotKey), std::to_string(next_.last_snapshot));
  for (const auto& [key, value] : defaults_) {
    rocksdb::ColumnFamilyHandle* const family = this->family(Family::kDefault);
    (value.has_value() ? batch().Put(family, key, *value) : batch().Delete(family, key))
        .PermitUncheckedError();
  }
  return absl::OkStatus();
}

absl::Status Commit::Check() {
  if (gives_up_lake_) {
    VARVE_RETURN_IF_ERROR(CheckHasNoRefs(next_, "drop the lake"));
    PutDefault(std::string(kDroppedAtKey), std::to_string(next_.csn));
  }
  VARVE_ASSIGN_OR_RETURN(const SnapshotId reach, CheckSnapshots());
  for (const auto& group : groups_) {
    absl::Status settled = group->Settle(reach);
    if (absl::IsAlreadyExists(settled) && group->relation()->declared_key) {
      settled = WithDuplicateKey(std::move(settled), *group->relation(), group->handle());
    }
    VARVE_RETURN_IF_ERROR(settled);
    if (kept_overlaps_ != nullptr) {
      *kept_overlaps_ += group->overlaps();
    }
    if (group->relation()->id == kSnapshot && group->IsEmpty() && !group->WasEmpty()) {
      VARVE_RETURN_IF_ERROR(CheckSnapshotMayGo(group->versions().front().begin));
      VARVE_RETURN_IF_ERROR(EraseCommitter(this, group->versions().front().begin));
    }
    VARVE_RETURN_IF_ERROR(CheckSetting(*group));
    VARVE_RETURN_IF_ERROR(CheckRangeEndsAllow(*group));
    VARVE_RETURN_IF_ERROR(NoteIndex(*group));
  }
  return absl::OkStatus();
}

absl::Status Commit::CheckSetting(const VersionGroup& group) const {
  if (group.relation()->id != kMetadata) return absl::OkStatus();
  DecodedHandle handle;
  VARVE_RETURN_IF_ERROR(DecodeHandle(*group.relation(), group.handle(), &handle));
  const std::string_view key = handle.key[0].bytes();
  // Clients lock the version's row by an update that changes nothing.
  if ((key != "version" && key != "data_path") || !ChangesPayloads(group)) return absl::OkStatus();
  for (const GroupVersion& version : group.versions()) {
    if (key != "version" || version.erased || !handle.key[1].is_null()) continue;
    VARVE_ASSIGN_OR_RETURN(const Row row, group.RowOf(version));
    const Datum& value = row[*group.relation()->columns.Find("value")];
    // Varve does not interpret such a lake, but a client can migrate it.
    if (value == Datum::Bytes("0.1") || value == Datum::Bytes("0.2")) continue;
    if (!value.is_null() && !ParseDuckLakeVersion(value.bytes(), "").ok()) {
      return absl::FailedPreconditionError(
          StrCat("unknown DuckLake version '", value.bytes(), "'; ", kLaterDuckLakeAdvice));
    }
  }
  return CheckHasNoRefs(next_, key == "version" ? "migrate" : "change the data path");
}

absl::StatusOr<SnapshotId> Commit::CheckSnapshots() {
  bool has_snapshot = false;
  for (const auto& group : groups_) {
    if (group->relation()->id == kSnapshot) {
      for (const GroupVersion& version : group->versions()) {
        if (!version.erased) {
          has_snapshot = true;
          next_.last_snapshot = std::max(next_.last_snapshot, version.begin);
        }
      }
    }
  }
  const bool was_draft = next_.draft_reach.has_value();
  if (!was_draft && (has_snapshot || kept_overlaps_ == nullptr)) {
    return next_.last_snapshot;
  }
  // Rows may come before the snapshots they belong to: any while a lake is being made, and into a
  // lake what clients write of its next snapshot.
  SnapshotId reach = next_.draft_reach.value_or(next_.last_snapshot);
  for (const auto& group : groups_) {
    for (const GroupVersion& version : group->versions()) {
      if (!version.erased && group->relation()->id != kSnapshot) {
        reach = std::max({reach, version.begin, IsCurrent(version.end) ? 0 : version.end});
      }
    }
  }
  if (!was_draft && reach != next_.last_snapshot + 1) {
    return next_.last_snapshot;
  }
  const bool is_whole = has_snapshot && next_.last_snapshot >= reach;
  next_.draft_reach = is_whole ? std::nullopt : std::optional(reach);
  PutDefault(std::string(kDraftReachKey),
             is_whole ? std::nullopt : std::optional(std::to_string(reach)));
  if (is_whole) {
    PutDefault(std::string(kWholeSinceKey), std::to_string(next_.csn));
  }
  return is_whole ? next_.last_snapshot : kMaxSnapshotId;
}

absl::Status Commit::CheckSnapshotMayGo(SnapshotId snapshot) const {
  const bool is_draft = gives_up_lake_ || group_->next_.draft_reach.has_value();
  if (snapshot == group_->next_.last_snapshot && !is_draft) {
    return absl::FailedPreconditionError(
        StrCat("snapshot ", snapshot, " is the last one and cannot be deleted"));
  }
  const std::string_view holder = HolderOf(next_, snapshot, absl::Now());
  if (!holder.empty()) {
    return absl::FailedPreconditionError(StrCat("snapshot ", snapshot, " is held by pin '", holder,
                                                "' and cannot be deleted; remove the pin first"));
  }
  return absl::OkStatus();
}

absl::Status Commit::DeriveFootprint() {
  if (footprint_ != nullptr) {
    NoteActs(this, *footprint_);
    return absl::OkStatus();
  }
  std::shared_ptr<Footprint> all;  // a merge has several snapshots
  for (const auto& group : groups_) {
    if (group->relation()->id != kSnapshotChanges) {
      continue;
    }
    const RowDecoder decoder(group->relation(), {*group->relation()->columns.Find("changes_made")});
    DecodedHandle scratch;
    for (const GroupVersion& version : group->versions()) {
      if (version.stored || version.erased) {
        continue;
      }
      Datum changes_made;
      VARVE_RETURN_IF_ERROR(decoder.Decode(group->handle(), version.begin, version.end,
                                           version.payload, &scratch, {&changes_made, 1}));
      if (changes_made.is_null()) {
        continue;
      }
      // A row set may say what it likes there; what cannot be read is no reason to refuse it.
      absl::StatusOr<Footprint> footprint = Footprint::FromChangesMade(changes_made.bytes());
      if (!footprint.ok()) {
        continue;
      }
      NoteActs(this, *footprint);
      if (all == nullptr) {
        all = std::make_shared<Footprint>(*std::move(footprint));
      } else {
        for (const Action& action : footprint->actions()) all->Add(action);
      }
    }
  }
  footprint_ = std::move(all);
  return absl::OkStatus();
}

// Remembers what becomes of the index entry of the group's row.
absl::Status Commit::NoteIndex(const VersionGroup& group) {
  const RelationSchema& relation = *group.relation();
  if (!relation.unique_column.has_value() || group.IsEmpty() == group.WasEmpty()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> id, UniqueIdOf(relation, group.handle()));
  if (!id.has_value()) {
    return absl::InvalidArgumentError(StrCat(relation.name, ": ",
                                             relation.columns.column(*relation.unique_column).name,
                                             " is NULL; it identifies the row and needs a value"));
  }
  const std::string key = IndexKey(relation.id, *id);
  if (group.IsEmpty()) {
    index_deletes_.push_back(key);
    return absl::OkStatus();
  }
  if (!index_puts_.emplace(key, group.handle()).second) {
    return WithDuplicateKey(
        absl::AlreadyExistsError(StrCat(relation.name, " ", HandleToText(relation, group.handle()),
                                        ": the id is given twice in this commit")),
        relation, group.handle());
  }
  return absl::OkStatus();
}

absl::Status Commit::WriteIndex() {
  std::ranges::sort(index_deletes_);  // a memtable also takes keys faster in order
  const auto held_by_store = [&](const std::string& key) -> absl::StatusOr<std::string> {
    if (const auto it = group_->index_.find(key); it != group_->index_.end()) {
      return it->second.value_or("");
    }
    std::string held;
    const rocksdb::Status status =
        base().store->db().Get(base().read_options(), family(Family::kLive), key, &held);
    if (!status.ok() && !status.IsNotFound()) {
      return FromRocksDb(status, "reading an index entry");
    }
    return held;
  };
  for (const auto& [key, handle] : index_puts_) {
    VARVE_ASSIGN_OR_RETURN(const std::string held, held_by_store(key));
    if (!held.empty() && held != handle && !std::ranges::binary_search(index_deletes_, key)) {
      std::string_view rest = key;
      uint32_t prefix = 0;
      GetBigEndian(&rest, &prefix);
      const RelationRef relation = next_.directory->FindById(prefix & ~kIndexRelation);
      return WithDuplicateKey(
          absl::AlreadyExistsError(StrCat(relation->name, " ", HandleToText(*relation, handle),
                                          ": the id belongs to ", HandleToText(*relation, held),
                                          " already")),
          *relation, handle);
    }
  }
  // Only now: nothing of a refused commit may remain in the group.
  for (const std::string& key : index_deletes_) {
    if (!index_puts_.contains(key)) {
      batch().Delete(family(Family::kLive), key).PermitUncheckedError();
      if (!closes_group_) group_->index_[key] = std::nullopt;
    }
  }
  for (const auto& [key, handle] : index_puts_) {
    batch().Put(family(Family::kLive), key, handle).PermitUncheckedError();
    group_->index_[key] = handle;
  }
  return absl::OkStatus();
}

void Commit::WriteGroups() {
  for (const auto& group : groups_) {
    // Removals first: a version may give up its place to another one of its handle.
    for (const GroupVersion& version : group->versions()) {
      if (version.stored && (version.erased || version.end != version.stored_end)) {
        EraseVersion(*group, version);
      }
    }
    for (const GroupVersion& version : group->versions()) {
      if (version.erased ? version.stored : version.changed) {
        recorder_.Record(*group, version);
      }
      if (!version.erased && version.changed) {
        WriteVersion(group->relation()->id, group->HandleOf(version),
                     {.begin = version.begin, .end = version.end}, version.payload);
      }
    }
  }
}

void Commit::WriteChanges() {
  auto entries = recorder_.Finish(next_.csn, next_.last_snapshot);
  if (!entries.empty() || next_.directory != group_->next_.directory) NoteAnyChange(this);
  size_t bytes = 0;
  for (const auto& [key, value] : entries) bytes += key.size() + value.size();
  if (bytes < kLargeChangeBytes) {
    changes_.emplace();
  } else if (is_first()) {
    for (const auto& [key, value] : defaults_) bytes += value.has_value() ? value->size() : 0;
    ReserveMore(bytes + kLargeChangeBytes, &batch());  // with room for what follows them
  }
  for (auto& [key, value] : entries) {
    std::string records = std::move(value);
    batch().Put(family(Family::kChanges), key, records).PermitUncheckedError();
    if (!changes_.has_value()) continue;
    ChangesKeyParts parts;
    ParseChangesKey(key, &parts);
    if (RoleOfChunk(parts.chunk) == ChunkRole::kErasedRange) continue;
    changes_->push_back(
        {.csn = next_.csn, .relation = parts.relation, .records = std::move(records)});
  }
}

void Commit::EraseVersion(const VersionGroup& group, const GroupVersion& version) {
  const RelationId id = group.relation()->id;
  const std::string handle = group.HandleOf(version);
  // WriteBatch reports only a batch grown too large, which Write's own status repeats.
  if (version.stored_end == kNoEnd) {
    batch().Delete(family(Family::kLive), LiveKey(id, handle)).PermitUncheckedError();
  } else {
    batch()
        .Delete(family(Family::kEnded), EndedKey(id, handle, version.begin))
        .PermitUncheckedError();
  }
}

void Commit::WriteVersion(RelationId relation, std::string_view handle,
                          const SnapshotInterval& interval, std::string_view payload) {
  value_.clear();
  if (IsCurrent(interval.end)) {
    AppendLiveValue(interval.begin, next_.csn, payload, &value_);
    batch().Put(family(Family::kLive), LiveKey(relation, handle), value_).PermitUncheckedError();
  } else {
    AppendEndedValue(interval.end, next_.csn, payload, &value_);
    batch()
        .Put(family(Family::kEnded), EndedKey(relation, handle, interval.begin), value_)
        .PermitUncheckedError();
  }
}

}  // namespace varve
