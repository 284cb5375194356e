#include "lake/transaction_rows.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/provisional_ids.h"
#include "lake/transaction_scan.h"
#include "relations/handle.h"
#include "relations/id_columns.h"
#include "relations/payload_codec.h"
#include "relations/row_reader.h"

namespace varve {
namespace {}  // namespace

bool HoldsProvisional(const RelationSchema& relation, const Datum& value) {
  if (value.is_null() || value.physical() != PhysicalType::kInt64) return false;
  const int64_t id = value.int64_value();
  // Discarded files have real ids, in the range of provisional catalog ids.
  return IsDiscardedFile(relation.id, id) ? id >= kFirstProvisionalFileId : IsProvisional(id);
}

absl::StatusOr<VersionedRow> TransactionRows::ToRow(const VersionGroup& group,
                                                    const GroupVersion& version) {
  VARVE_ASSIGN_OR_RETURN(Row values, group.RowOf(version));
  return VersionedRow{
      .values = std::move(values), .begin = version.begin, .end = version.end, .csn = version.csn};
}

TransactionRows::TransactionRows(ReadView base) : base_(std::move(base)) {}

// --- Relations ---

RelationRef TransactionRows::relation(RelationId id) const {
  for (const RelationRef& created : dynamic_.created) {
    if (created->id == id) {
      return created;
    }
  }
  for (const RelationRef& dropped : dynamic_.dropped) {
    if (dropped->id == id) {
      return nullptr;
    }
  }
  return base_.relations().FindById(id);
}

RelationRef TransactionRows::FindRelation(std::string_view name) const {
  for (const RelationRef& created : dynamic_.created) {
    if (EqualsIgnoreCase(created->name, name)) {
      return created;
    }
  }
  RelationRef found = base_.relations().FindByName(name);
  return found == nullptr ? nullptr : relation(found->id);
}

absl::StatusOr<RelationRef> TransactionRows::CreateRelation(RelationSchema relation) {
  if (FindRelation(relation.name) != nullptr) {
    return absl::AlreadyExistsError(StrCat("relation ", relation.name, " exists already"));
  }
  relation.id = kFirstProvisionalRelation;
  for (const RelationRef& created : dynamic_.created) {
    relation.id = std::max(relation.id, created->id + 1);
  }
  dynamic_.created.push_back(std::make_shared<RelationSchema>(std::move(relation)));
  return dynamic_.created.back();
}

absl::Status TransactionRows::DropRelation(const RelationRef& relation) {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  if (std::erase_if(dynamic_.created,
                    [&](const RelationRef& created) { return created->id == relation->id; }) == 0) {
    dynamic_.dropped.push_back(relation);
  }
  Changes& changes = changes_[relation->id];
  for (auto& [handle, change] : changes) {
    if (mark_ != 0 && change.mark != mark_) {
      undo_.push_back({.relation = relation->id,
                       .handle = handle,
                       .before = std::make_unique<Change>(std::move(change))});
    }
  }
  changes.clear();
  return absl::OkStatus();
}

absl::Status TransactionRows::CheckRelation(const RelationRef& relation) const {
  return relation != nullptr && this->relation(relation->id) != nullptr
             ? absl::OkStatus()
             : absl::NotFoundError(StrCat("there is no relation ",
                                          relation == nullptr ? "of this name" : relation->name));
}

// --- Reading ---

const TransactionRows::Change* TransactionRows::Find(RelationId relation,
                                                     std::string_view handle) const {
  const auto changes = changes_.find(relation);
  if (changes == changes_.end()) {
    return nullptr;
  }
  const auto it = changes->second.find(handle);
  return it == changes->second.end() ? nullptr : &it->second;
}

bool TransactionRows::HasChanges(RelationId relation) const {
  const auto changes = changes_.find(relation);
  return changes != changes_.end() && !changes->second.empty();
}

bool TransactionRows::empty() const {
  return dynamic_.created.empty() && dynamic_.dropped.empty() &&
         std::all_of(changes_.begin(), changes_.end(),
                     [](const auto& entry) { return entry.second.empty(); });
}

absl::StatusOr<bool> TransactionRows::ParentIsVisible(const RelationRef& relation,
                                                      std::span<const Datum> key) const {
  const RelationRef parent = this->relation(relation->parent);
  std::vector<Datum> parent_key;
  for (const size_t column : relation->parent_handle) {
    const auto position = std::find(relation->handle.begin(), relation->handle.end(), column);
    parent_key.push_back(key[static_cast<size_t>(position - relation->handle.begin())]);
  }
  std::string handle;
  VARVE_RETURN_IF_ERROR(AppendHandle(*parent, parent_key, &handle));
  if (const Change* const change = Find(parent->id, handle); change != nullptr) {
    return std::any_of(change->group.versions().begin(), change->group.versions().end(), IsSeen);
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, base_.Get(*parent, parent_key));
  return row.has_value();
}

absl::StatusOr<std::optional<VersionedRow>> TransactionRows::Get(const RelationRef& relation,
                                                                 std::span<const Datum> key) const {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  std::string handle;
  VARVE_RETURN_IF_ERROR(AppendHandle(*relation, key, &handle));
  const Change* const change = Find(relation->id, handle);
  const bool parent_changed =
      relation->versioning == Versioning::kViaParent && HasChanges(relation->parent);
  if (change != nullptr || parent_changed) {
    if (relation->versioning == Versioning::kViaParent) {
      VARVE_ASSIGN_OR_RETURN(const bool visible, ParentIsVisible(relation, key));
      if (!visible) {
        return std::nullopt;
      }
    }
    if (change != nullptr) {
      const auto& versions = change->group.versions();
      const auto seen = std::find_if(versions.begin(), versions.end(), IsSeen);
      if (seen == versions.end()) {
        return std::nullopt;
      }
      VARVE_ASSIGN_OR_RETURN(VersionedRow row, ToRow(change->group, *seen));
      return row;
    }
  }
  if (base_.relations().FindById(relation->id) == nullptr) {
    return std::nullopt;
  }
  return base_.Get(*relation, key);
}

absl::Status TransactionRows::ForEach(
    const RelationRef& relation, std::span<const Datum> prefix,
    const std::function<absl::Status(const VersionedRow&)>& visit) const {
  VARVE_ASSIGN_OR_RETURN(
      RowReader rows,
      RowReader::Open(*this, relation, {.key_prefix = {prefix.begin(), prefix.end()}}));
  while (rows.valid()) {
    VARVE_RETURN_IF_ERROR(visit({.values = rows.Copy(), .begin = rows.begin(), .end = rows.end()}));
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<VersionedRow>> TransactionRows::Rows(
    const RelationRef& relation, std::span<const Datum> prefix) const {
  std::vector<VersionedRow> rows;
  VARVE_RETURN_IF_ERROR(ForEach(relation, prefix, [&](const VersionedRow& row) {
    rows.push_back(row);
    return absl::OkStatus();
  }));
  return rows;
}

absl::StatusOr<std::vector<VersionedRow>> TransactionRows::Versions(
    const RelationRef& relation, std::span<const Datum> key) const {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  std::string handle;
  VARVE_RETURN_IF_ERROR(AppendHandle(*relation, key, &handle));
  const Change* const change = Find(relation->id, handle);
  if (change == nullptr) {
    if (base_.relations().FindById(relation->id) == nullptr) {
      return std::vector<VersionedRow>();
    }
    return base_.Versions(*relation, key);
  }
  // A group holds what its changes needed to see; here all of it is asked for.
  VersionGroup whole = change->group;
  if (!change->fresh) {
    VARVE_RETURN_IF_ERROR(whole.Load(*base_.state(), 0));
  }
  std::vector<VersionedRow> rows;
  for (const GroupVersion& version : whole.versions()) {
    if (!version.erased) {
      VARVE_ASSIGN_OR_RETURN(VersionedRow row, ToRow(whole, version));
      rows.push_back(std::move(row));
    }
  }
  std::stable_sort(rows.begin(), rows.end(),
                   [](const VersionedRow& a, const VersionedRow& b) { return a.begin < b.begin; });
  return rows;
}

absl::StatusOr<std::unique_ptr<RowScan>> TransactionRows::Scan(const RelationRef& relation,
                                                               const ScanOptions& options) const {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  return ScanTransactionRows(*this, relation, options);
}

// --- Changing ---

absl::StatusOr<TransactionRows::Change*> TransactionRows::TouchKey(const RelationRef& relation,
                                                                   std::span<const Datum> key,
                                                                   SnapshotId from) {
  std::string handle;
  VARVE_RETURN_IF_ERROR(AppendHandle(*relation, key, &handle));
  const auto is_provisional = [&](const Datum& part) { return HoldsProvisional(*relation, part); };
  return Touch(relation, std::move(handle), std::ranges::any_of(key, is_provisional), from);
}

absl::StatusOr<TransactionRows::Change*> TransactionRows::TouchRow(const RelationRef& relation,
                                                                   const Row& row,
                                                                   EncodedRow* encoded) {
  if (relation->handle_kind == HandleKind::kRowNumber) {
    return absl::InvalidArgumentError(
        StrCat(relation->name, " has no key columns; transactions cannot write to it"));
  }
  VARVE_RETURN_IF_ERROR(EncodeRow(*relation, row.values(), encoded));
  bool in_key = false;
  bool in_payload = false;
  for (size_t i = 0; i < row.size(); ++i) {
    if (HoldsProvisional(*relation, row[i])) {
      in_key |= relation->IsHandleColumn(i);
      // Outside the key, columns of dynamic relations are the user's: a large number is no id.
      in_payload |= relation->in_payload[i] && !relation->dynamic;
    }
  }
  VARVE_ASSIGN_OR_RETURN(Change* const change, Touch(relation, std::move(encoded->handle), in_key,
                                                     encoded->interval.begin));
  change->in_payload |= in_payload;
  return change;
}

absl::StatusOr<TransactionRows::Change*> TransactionRows::Touch(const RelationRef& relation,
                                                                std::string handle,
                                                                bool is_provisional,
                                                                SnapshotId from) {
  Changes& changes = changes_[relation->id];
  const auto [it, added] = changes.try_emplace(handle, Change{VersionGroup(relation, handle)});
  Change& change = it->second;
  if (added) {
    change.fresh = relation->id >= kFirstProvisionalRelation || is_provisional;
    // Files of dropped branches are queued under ids that main gives out too.
    if (relation->id == kFilesScheduledForDeletion) change.group.AcceptOverlaps();
  }
  if (mark_ != 0 && change.mark != mark_) {
    undo_.push_back({.relation = relation->id,
                     .handle = std::move(handle),
                     .before = added ? nullptr : std::make_unique<Change>(change)});
    change.mark = mark_;
  }
  if (!change.fresh) {
    VARVE_RETURN_IF_ERROR(change.group.Load(*base_.state(), from));
  }
  return &change;
}

absl::Status TransactionRows::Insert(const RelationRef& relation, Row row) {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  row = PaddedRow(*relation, std::move(row));
  if (relation->begin_column.has_value() && row[*relation->begin_column].is_null()) {
    row.Set(*relation->begin_column, Datum::Int64(static_cast<int64_t>(pending_snapshot())));
  }
  EncodedRow encoded;
  VARVE_ASSIGN_OR_RETURN(Change* const change, TouchRow(relation, row, &encoded));
  for (const GroupVersion& version : change->group.versions()) {
    if (!version.erased && !relation->repeats &&
        IntervalsOverlap(version.begin, version.end, encoded.interval.begin,
                         encoded.interval.end)) {
      return absl::AlreadyExistsError(StrCat(relation->name, " ",
                                             HandleToText(*relation, change->group.handle()),
                                             " exists already; end it first"));
    }
  }
  change->group.Insert(encoded.interval, std::move(encoded.payload));
  return absl::OkStatus();
}

absl::Status TransactionRows::End(const RelationRef& relation, std::span<const Datum> key) {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  VARVE_ASSIGN_OR_RETURN(Change* const change, TouchKey(relation, key, kNoEnd));
  const auto& versions = change->group.versions();
  const auto born_here =
      std::find_if(versions.begin(), versions.end(), [&](const GroupVersion& version) {
        return IsSeen(version) && !version.stored && version.begin >= pending_snapshot();
      });
  return born_here != versions.end() ? change->group.Erase(born_here->begin)
                                     : change->group.End(pending_snapshot());
}

absl::Status TransactionRows::Replace(const RelationRef& relation, std::span<const Datum> key,
                                      const std::function<void(Row*)>& change) {
  VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row, Get(relation, key));
  if (!row.has_value()) {
    return absl::NotFoundError(StrCat("there is no such row of ", relation->name));
  }
  Row successor = std::move(row->values);
  change(&successor);
  successor.Set(*relation->begin_column, Datum::Int64(static_cast<int64_t>(pending_snapshot())));
  VARVE_RETURN_IF_ERROR(End(relation, key));
  return Insert(relation, std::move(successor));
}

absl::Status TransactionRows::Erase(const RelationRef& relation, std::span<const Datum> key,
                                    SnapshotId begin) {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  VARVE_ASSIGN_OR_RETURN(Change* const change, TouchKey(relation, key, begin));
  return change->group.Erase(begin);
}

absl::Status TransactionRows::Put(const RelationRef& relation, Row row) {
  VARVE_RETURN_IF_ERROR(CheckRelation(relation));
  if (relation->begin_column.has_value()) {
    return absl::InvalidArgumentError(
        StrCat(relation->name, " is versioned: insert a new version instead of overwriting"));
  }
  EncodedRow encoded;
  VARVE_ASSIGN_OR_RETURN(Change* const change,
                         TouchRow(relation, PaddedRow(*relation, std::move(row)), &encoded));
  change->group.Put(std::move(encoded.payload));
  return absl::OkStatus();
}

// --- Taking back ---

void TransactionRows::Mark() {
  mark_ = ++last_mark_;
  undo_.clear();
  dynamic_before_ = dynamic_;
}

void TransactionRows::Rollback() {
  // Last first: a handle comes twice if its relation was dropped, and another got the same id.
  std::ranges::reverse(undo_);
  for (Undo& undo : undo_) {
    Changes& changes = changes_[undo.relation];
    changes.erase(undo.handle);
    if (undo.before != nullptr) {
      changes.emplace(undo.handle, std::move(*undo.before));
    }
  }
  dynamic_ = std::move(dynamic_before_);
  Forget();
}

void TransactionRows::Forget() {
  mark_ = 0;
  undo_.clear();
  dynamic_before_ = {};
}

}  // namespace varve
