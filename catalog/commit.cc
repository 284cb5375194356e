#include "catalog/commit.h"

#include <rocksdb/write_batch.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "relations/handle.h"
#include "relations/payload_codec.h"
#include "store/store_format.h"
#include "tiers/columnar_set.h"

namespace varve {
namespace {

bool HoldsNames(RelationId relation) {
  return relation == kSchema || relation == kTable || relation == kView || relation == kMacro;
}

}  // namespace

Commit::Commit(CommitGroup* group)
    : group_(group),
      next_(group->next_),
      live_eraser_(next_.store.get(), Family::kLive, &group->batch_),
      ended_eraser_(next_.store.get(), Family::kEnded, &group->batch_) {
  ++next_.csn;
}

const CatalogState& Commit::base() const {
  return *group_->base_;
}
const std::shared_ptr<const CatalogState>& Commit::base_state() const {
  return group_->base_;
}
bool Commit::is_first() const {
  return group_->commits_ == 0;
}
const std::vector<CommitFootprint>& Commit::earlier() const {
  return group_->footprints_;
}
rocksdb::WriteBatch& Commit::batch() {
  return group_->batch_;
}
rocksdb::ColumnFamilyHandle* Commit::family(Family family) const {
  return base().store->family(family);
}

absl::Status Commit::DropRelation(std::string_view name) {
  if (!is_first()) {
    return absl::InternalError("a relation is dropped behind other commits of a group");
  }
  const RelationRef relation = next_.directory->FindByName(name);
  if (relation == nullptr || !relation->dynamic) {
    return absl::NotFoundError(
        StrCat("there is no dynamic relation '", name, "' to drop; built-in relations stay"));
  }
  const RelationId id = relation->id;
  const std::string begin = RelationPrefix(id);
  const std::string end = RelationPrefix(id + 1);
  for (const Family rows : {Family::kLive, Family::kEnded}) {
    VARVE_RETURN_IF_ERROR(
        FromRocksDb(batch().DeleteRange(family(rows), begin, end), "dropping a relation"));
  }
  PutDefault(RelationKey(id), std::nullopt);
  // The change feed may still have to read its rows.
  PutDefault(DroppedRelationKey(next_.csn, id), SerializeRelation(*relation));
  recorder_.DropRelation(id);
  next_.directory = next_.directory->With({}, {&id, 1});
  return absl::OkStatus();
}

absl::Status Commit::DescribeRelations(std::vector<RelationSchema> relations) {
  if (!is_first()) {
    return absl::InternalError("relations are described behind other commits of a group");
  }
  closes_group_ = true;
  std::vector<RelationRef> described;
  for (RelationSchema& relation : relations) {
    if (!relation.dynamic) {
      VARVE_RETURN_IF_ERROR(CheckHasNoRefs(next_, "alter or drop DuckLake's tables"));
    }
    PutDefault(RelationKey(relation.id), SerializeRelation(relation));
    described.push_back(std::make_shared<const RelationSchema>(std::move(relation)));
  }
  next_.directory = next_.directory->With(described);
  return absl::OkStatus();
}

absl::StatusOr<RelationRef> Commit::CreateRelation(RelationSchema relation) {
  if (next_.directory->FindByName(relation.name) != nullptr) {
    return absl::AlreadyExistsError(StrCat("relation ", relation.name, " exists already"));
  }
  if (!relation.dynamic) {
    return absl::InvalidArgumentError(
        StrCat("relation ", relation.name, " is built in and cannot be created"));
  }
  VARVE_ASSIGN_OR_RETURN(relation.id, Counter<RelationId>(kNextRelationKey));
  PutDefault(std::string(kNextRelationKey), std::to_string(relation.id + 1));
  PutDefault(RelationKey(relation.id), SerializeRelation(relation));
  RelationRef created = std::make_shared<RelationSchema>(std::move(relation));
  next_.directory = next_.directory->With({&created, 1});
  return created;
}

void Commit::PutDefault(std::string key, std::optional<std::string> value) {
  defaults_[std::move(key)] = std::move(value);
}

absl::StatusOr<std::optional<std::string>> Commit::GetDefault(std::string_view key) const {
  if (const auto it = defaults_.find(key); it != defaults_.end()) {
    return it->second;
  }
  if (const auto it = group_->defaults_.find(key); it != group_->defaults_.end()) {
    return it->second;
  }
  return base().GetDefault(key);
}

void Commit::SetRetainFrom(SnapshotId snapshot) {
  next_.retain_from = std::max(next_.retain_from, snapshot);
  PutDefault(std::string(kRetainFromKey), std::to_string(next_.retain_from));
}

void Commit::SetColumnar(std::shared_ptr<const ColumnarSet> columnar) {
  PutDefault(std::string(kColumnarManifestKey), columnar->manifest().SerializeAsString());
  next_.columnar = std::move(columnar);
}

void Commit::DeleteChanges(std::string_view from_key, std::string_view to_key) {
  std::vector<std::pair<std::string, std::string>> spared;
  for (const auto& [name, ref] : refs()) {
    spared.emplace_back(ChangesKey(ref->flushed_csn, 0, 0), ChangesKey(ref->base + 1, 0, 0));
  }
  spared.emplace_back(to_key, to_key);
  std::ranges::sort(spared);
  std::string_view from = from_key;
  for (const auto& [begin, end] : spared) {
    if (from < begin && begin <= to_key) {
      // A batch reports only that it has grown too large, which its writing repeats.
      batch().DeleteRange(family(Family::kChanges), ToSlice(from), begin).PermitUncheckedError();
    }
    from = std::max<std::string_view>(from, end);
  }
}

template <typename Number>
absl::StatusOr<Number> Commit::Counter(std::string_view key) const {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, GetDefault(key));
  const std::optional<Number> number = ParseNumber<Number>(text.value_or(""));
  if (!number.has_value()) {
    return absl::DataLossError(StrCat("catalog ", base().store->path(), ": the counter '", key,
                                      "' is missing or no number; import the catalog again"));
  }
  return *number;
}

absl::StatusOr<int64_t> Commit::NextRowNumber() {
  VARVE_ASSIGN_OR_RETURN(const int64_t number, Counter<int64_t>(kNextRowNumberKey));
  PutDefault(std::string(kNextRowNumberKey), std::to_string(number + 1));
  return number;
}

absl::StatusOr<EncodedRow> Commit::Encode(const RelationRef& relation, std::span<const Datum> row) {
  EncodedRow encoded;
  VARVE_RETURN_IF_ERROR(EncodeRow(*relation, row, &encoded));
  if (relation->handle_kind == HandleKind::kRowNumber) {
    VARVE_ASSIGN_OR_RETURN(const int64_t number, NextRowNumber());
    AppendIntHandle(number, &encoded.handle);
  }
  return encoded;
}

absl::StatusOr<std::string> Commit::HandleOfKey(const RelationRef& relation,
                                                std::span<const Datum> key) const {
  std::string handle;
  if (relation->handle_kind != HandleKind::kRowNumber) {
    VARVE_RETURN_IF_ERROR(AppendHandle(*relation, key, &handle));
  } else if (key.size() == 1 && !key[0].is_null() && key[0].physical() == PhysicalType::kInt64) {
    AppendIntHandle(key[0].int64_value(), &handle);
  } else {
    return absl::InvalidArgumentError(
        StrCat(relation->name, " has no key columns; name the row by its row number"));
  }
  return handle;
}

VersionGroup* Commit::NewGroup(const RelationRef& relation, std::string handle) {
  std::string key = LiveKey(relation->id, handle);
  groups_.push_back(std::make_unique<VersionGroup>(relation, std::move(handle)));
  if (kept_overlaps_ != nullptr) {
    groups_.back()->AcceptOverlaps();
  }
  group_of_key_.emplace(std::move(key), groups_.back().get());
  return groups_.back().get();
}

absl::StatusOr<VersionGroup*> Commit::Group(const RelationRef& relation, std::string handle,
                                            SnapshotId from) {
  const std::string key = LiveKey(relation->id, handle);
  VersionGroup* group = nullptr;
  if (const auto it = group_of_key_.find(key); it != group_of_key_.end()) {
    group = it->second;
  } else if (const auto settled = group_->settled_.find(key); settled != group_->settled_.end()) {
    groups_.push_back(std::make_unique<VersionGroup>(*settled->second));
    group = groups_.back().get();
    group_of_key_.emplace(key, group);
  } else {
    group = NewGroup(relation, std::move(handle));
  }
  if (kept_overlaps_ != nullptr) {
    group->AcceptOverlaps();
  }
  if (base().directory->FindById(relation->id) != nullptr) {
    VARVE_RETURN_IF_ERROR(group->Load(base(), from));
  }
  return group;
}

absl::StatusOr<VersionGroup*> Commit::GroupToInsert(const RelationRef& relation, std::string handle,
                                                    SnapshotId from) {
  const std::string key = LiveKey(relation->id, handle);
  if (!group_of_key_.contains(key) && !group_->settled_.contains(key)) {
    if (!gaps_.has_value()) {
      gaps_.emplace(base());
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_free, gaps_->IsFree(*relation, handle));
    if (is_free) {
      return NewGroup(relation, std::move(handle));
    }
  }
  return Group(relation, std::move(handle), from);
}

absl::Status Commit::Insert(const RelationRef& relation, std::span<const Datum> row) {
  VARVE_ASSIGN_OR_RETURN(EncodedRow encoded, Encode(relation, row));
  VARVE_ASSIGN_OR_RETURN(VersionGroup* const group,
                         Group(relation, std::move(encoded.handle), encoded.interval.begin));
  group->Insert(encoded.interval, std::move(encoded.payload));
  return absl::OkStatus();
}

absl::Status Commit::Put(const RelationRef& relation, std::span<const Datum> row) {
  if (relation->begin_column.has_value()) {
    return absl::InvalidArgumentError(
        StrCat(relation->name, " is versioned: insert a new version instead of overwriting"));
  }
  VARVE_ASSIGN_OR_RETURN(EncodedRow encoded, Encode(relation, row));
  VARVE_ASSIGN_OR_RETURN(VersionGroup* const group,
                         GroupToInsert(relation, std::move(encoded.handle), 0));
  group->Put(std::move(encoded.payload));
  return absl::OkStatus();
}

absl::Status Commit::ApplyOne(const RowChange& change) {
  const RelationRef relation = next_.directory->FindByName(change.relation->name);
  if (relation == nullptr) {
    return absl::NotFoundError(StrCat("there is no relation ", change.relation->name));
  }
  switch (change.kind) {
    case RowChange::Kind::kInsert: return Insert(relation, change.row.values());
    case RowChange::Kind::kPut: return Put(relation, change.row.values());
    case RowChange::Kind::kEnd:
    case RowChange::Kind::kErase: break;
  }
  const bool ends = change.kind == RowChange::Kind::kEnd;
  VARVE_ASSIGN_OR_RETURN(std::string handle, HandleOfKey(relation, change.row.values()));
  VARVE_ASSIGN_OR_RETURN(VersionGroup* const group,
                         Group(relation, std::move(handle), ends ? kNoEnd : change.begin));
  return ends ? group->End(change.end) : group->Erase(change.begin);
}

absl::Status Commit::Apply(const ChangeSet& changes) {
  for (const std::string& name : changes.dropped()) {
    VARVE_RETURN_IF_ERROR(DropRelation(name));
  }
  for (const RelationSchema& relation : changes.created()) {
    VARVE_RETURN_IF_ERROR(CreateRelation(relation).status());
  }
  for (const RowChange& change : changes.changes()) {
    VARVE_RETURN_IF_ERROR(ApplyOne(change));
  }
  return absl::OkStatus();
}

void Commit::GiveUpLake(SnapshotId reach) {
  gives_up_lake_ = true;
  for (const RangeEnd& range : group_->next_.range_ends) RemoveRangeEnd(range);
  next_.draft_reach = reach;
  next_.last_snapshot = 0;
  next_.retain_from = 0;
  PutDefault(std::string(kRetainFromKey), "0");
  next_.names_csn = next_.csn;
  next_.table_shapes_csn = next_.csn;
}

void Commit::NoteChanged(RelationId relation) {
  if (HoldsNames(relation)) {
    next_.names_csn = next_.csn;
    closes_group_ = true;  // names are looked up in a state: the next commit must find these there
  }
  if (ShapesTables(relation)) {
    next_.table_shapes_csn = next_.csn;
  }
}

}  // namespace varve
