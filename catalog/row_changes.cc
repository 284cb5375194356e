#include "catalog/row_changes.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "base/coding.h"
#include "base/key_codec.h"
#include "catalog/duplicate_key.h"
#include "relations/handle.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

// Row numbers are given at commit; until then a row stands behind all there are.
constexpr int64_t kFirstOwnRowNumber = int64_t{1} << 62;

// What a version of the base is removed under. Relations without begin have 0. Valid until the
// thread's next call.
std::string_view RemovalKey(const RelationSchema& relation, std::string_view handle,
                            SnapshotId begin) {
  thread_local std::string key;
  key.clear();
  AppendVersionKey(handle, relation.begin_column.has_value() ? begin : 0, &key);
  return key;
}

// With the nodes of their maps, and what undoes and locks them.
uint64_t BytesOfAdded(const RowChanges::AddedRows::value_type& added) {
  constexpr uint64_t kOverhead = 220;
  return kOverhead + added.first.size() + added.second.payload.size();
}
uint64_t BytesOfRemoved(std::string_view key) {
  constexpr uint64_t kOverhead = 80;
  return kOverhead + key.size();
}

}  // namespace

uint64_t RowChanges::BytesToRemove(uint64_t versions) {
  return versions * BytesOfRemoved("");
}

bool RowChanges::IsOwnName(const RelationSchema& relation, std::string_view name) {
  std::string_view ordinal = name.substr(HandleWithoutOrdinal(relation, name).size());
  uint32_t marked = 0;
  return ordinal.size() == kOrdinalSize && GetBigEndian(&ordinal, &marked) &&
         (marked & ~kOrdinalMark) > kMaxOrdinal;
}

bool RowChanges::OfRelation::Removes(std::string_view handle, SnapshotId begin, uint64_t before,
                                     VersionMap<RemovedVersion>::Hint* hint) const {
  if (emptied < before) {
    return true;
  }
  if (removed.empty()) {
    return false;
  }
  const std::string_view key = RemovalKey(*relation, handle, begin);
  const RemovedVersion* const version =
      hint == nullptr ? removed.Find(key) : removed.Find(key, hint);
  return version != nullptr && version->removed < before;
}

bool RowChanges::OfRelation::HasRow(std::string_view handle) const {
  for (auto it = added.lower_bound(handle);
       it != added.end() && std::string_view(it->first).starts_with(handle); ++it) {
    if (it->second.is_there()) {
      return true;
    }
  }
  return false;
}

const RowChanges::OfRelation* RowChanges::Find(RelationId relation) const {
  const auto it = relations_.find(relation);
  return it == relations_.end() ? nullptr : &it->second;
}

bool RowChanges::empty() const {
  return std::all_of(relations_.begin(), relations_.end(),
                     [](const auto& entry) { return entry.second.empty(); });
}

RowChanges::OfRelation* RowChanges::Open(const RelationRef& relation) {
  OfRelation& rows = relations_[relation->id];
  if (rows.relation != relation) {
    rows.relation = relation;  // its description may have changed
  }
  return &rows;
}

void RowChanges::Count(OfRelation* rows, std::string_view name, int change) {
  if (!rows->relation->unique_column.has_value()) {
    return;
  }
  const absl::StatusOr<std::optional<int64_t>> id =
      UniqueIdOf(*rows->relation, HandleWithoutOrdinal(*rows->relation, name));
  if (id.ok() && id->has_value()) {
    uint32_t& count = rows->unique_ids[**id];
    count = static_cast<uint32_t>(static_cast<int64_t>(count) + change);
    if (count == 0) {
      rows->unique_ids.erase(**id);
    }
  }
}

void RowChanges::Add(const RelationRef& relation, std::string_view handle,
                     SnapshotInterval interval, std::string_view payload) {
  OfRelation* const rows = Open(relation);
  name_.assign(handle);
  if (relation->handle_kind == HandleKind::kRowNumber) {
    name_.clear();
    AppendIntHandle(kFirstOwnRowNumber + names_, &name_);
  }
  AppendOrdinal(kMaxOrdinal + 1 + names_++, &name_);
  const auto arena = rows->added.get_allocator();
  const AddedRow row = {
      .payload = arena.Copy(payload), .interval = interval, .added = next_change_};
  // Clients mostly send rows in key order.
  const auto it = rows->added.emplace_hint(rows->added.end(), arena.Copy(name_), row);
  Count(rows, it->first, 1);
  bytes_ += BytesOfAdded(*it);
  undo_.push_back({.change = next_change_++, .rows = rows, .added = it, .kind = Kind::kAdd});
}

bool RowChanges::Remove(const RelationRef& relation, std::string_view name, SnapshotId begin,
                        Csn csn) {
  OfRelation* const rows = Open(relation);
  if (IsOwnName(*relation, name)) {
    const auto it = rows->added.find(name);
    if (it == rows->added.end() || !it->second.is_there()) {
      return false;
    }
    it->second.removed = next_change_;
    Count(rows, name, -1);
    undo_.push_back(
        {.change = next_change_++, .rows = rows, .added = it, .kind = Kind::kRemoveOwn});
    return true;
  }
  if (rows->emptied != kNever) {
    return false;
  }
  const auto [it, inserted] = rows->removed.Insert(RemovalKey(*relation, name, begin),
                                                   {.removed = next_change_, .seen = csn});
  if (inserted) NoteRemoval(rows, it->first);
  return inserted;
}

void RowChanges::RemoveAll(const RelationRef& relation, VersionMap<RemovedVersion> versions,
                           Csn csn) {
  OfRelation* const rows = Open(relation);
  assert(rows->empty());
  rows->removed.Take(std::move(versions), [&](std::string_view key) {
    bytes_ += BytesOfRemoved(key);
    return RemovedVersion{.removed = next_change_, .seen = csn};
  });
  undo_.push_back({.change = next_change_, .rows = rows, .kind = Kind::kRemoveAll});
  next_change_ += rows->removed.size();  // callers size a commit by this number
}

void RowChanges::NoteRemoval(OfRelation* rows, std::string_view key) {
  const bool continues = !undo_.empty() && undo_.back().kind == Kind::kRemoveVersion &&
                         undo_.back().rows == rows &&
                         undo_.back().change + undo_.back().versions == next_change_;
  if (!continues) {
    undo_.push_back({.change = next_change_, .rows = rows, .kind = Kind::kRemoveVersion});
  }
  ++undo_.back().versions;
  ++next_change_;
  removal_order_.push_back(key);
  bytes_ += BytesOfRemoved(key);
}

void RowChanges::UndoRemovals(uint64_t change, Undo* undo) {
  for (; undo->versions > 0 && undo->change + undo->versions > change; --undo->versions) {
    bytes_ -= BytesOfRemoved(removal_order_.back());
    undo->rows->removed.Erase(removal_order_.back());
    removal_order_.pop_back();
  }
}

void RowChanges::Empty(const RelationRef& relation, Csn csn) {
  OfRelation* const rows = Open(relation);
  for (auto it = rows->added.begin(); it != rows->added.end(); ++it) {
    if (it->second.is_there()) {
      it->second.removed = next_change_;
      Count(rows, it->first, -1);
      undo_.push_back(
          {.change = next_change_++, .rows = rows, .added = it, .kind = Kind::kRemoveOwn});
    }
  }
  if (rows->emptied == kNever) {
    rows->emptied = next_change_;
    rows->emptied_base = csn;
    undo_.push_back({.change = next_change_++, .rows = rows, .kind = Kind::kEmpty});
  }
}

void RowChanges::UndoFrom(uint64_t change) {
  for (; !undo_.empty() && undo_.back().change >= change; undo_.pop_back()) {
    Undo& undo = undo_.back();
    switch (undo.kind) {
      case Kind::kAdd:
        Count(undo.rows, undo.added->first, -1);
        bytes_ -= BytesOfAdded(*undo.added);
        undo.rows->added.erase(undo.added);
        break;
      case Kind::kRemoveOwn:
        undo.added->second.removed = kNever;
        Count(undo.rows, undo.added->first, 1);
        break;
      case Kind::kRemoveVersion: UndoRemovals(change, &undo); break;
      case Kind::kRemoveAll:
        for (const auto& [key, version] : undo.rows->removed) bytes_ -= BytesOfRemoved(key);
        undo.rows->removed.Clear();
        break;
      case Kind::kEmpty: undo.rows->emptied = kNever; break;
    }
  }
  if (!undo_.empty()) UndoRemovals(change, &undo_.back());
}

}  // namespace varve
