#include "catalog/commit_view.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "catalog/relation_edits.h"
#include "catalog/removed_versions.h"
#include "relations/handle.h"
#include "store/store_format.h"
#include "store/version_seeker.h"
#include "tiers/large_change.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

StoredVersion AsVersion(const RowChanges::AddedRows::value_type& added) {
  const auto& [name, row] = added;
  return {
      .handle = name, .begin = row.interval.begin, .end = row.interval.end, .payload = row.payload};
}

// Reads the stored versions that a transaction has removed from a relation, in key order.
class RemovedReader {
 public:
  RemovedReader(const CatalogState* state, const RowChanges::OfRelation* rows,
                RemovedVersions* cache)
      : state_(*state), rows_(*rows), cache_(*cache), few_(*state) {}

  // Valid until the next call.
  absl::Status Next(std::string_view key, StoredVersion* version) {
    if (!many_.has_value()) return NextWithoutCursor(key, version);
    const std::optional<RemovedVersions::Found> found = many_->Next(key);
    if (!found.has_value()) return Gone();
    *version = found->version;
    return absl::OkStatus();
  }

 private:
  static absl::Status Gone() {
    return absl::AbortedError("could not serialize access due to concurrent update");
  }

  absl::Status NextWithoutCursor(std::string_view key, StoredVersion* version) {
    if (IsLargeChange(rows_.removed.size())) {
      VARVE_ASSIGN_OR_RETURN(many_, cache_.Read(state_, rows_));
      return Next(key, version);
    }
    VARVE_ASSIGN_OR_RETURN(
        const StoredVersion* const stored,
        few_.Find(*rows_.relation, HandleOfVersionKey(key), BeginOfVersionKey(key)));
    if (stored == nullptr) return Gone();
    *version = *stored;
    return absl::OkStatus();
  }

  const CatalogState& state_;
  const RowChanges::OfRelation& rows_;
  RemovedVersions& cache_;
  VersionSeeker few_;
  std::optional<RemovedVersions::Cursor> many_;
};

// Takes the version that `old` was updated to out of the written ones of its handle.
std::optional<StoredVersion> TakeSuccessor(const StoredVersion& old,
                                           std::vector<StoredVersion>* written) {
  auto found = std::find_if(written->begin(), written->end(), [&](const StoredVersion& version) {
    return version.begin == old.begin && version.payload == old.payload;
  });
  if (found == written->end()) {
    found = std::ranges::find(*written, old.begin, &StoredVersion::begin);
  }
  if (found == written->end()) return std::nullopt;
  const StoredVersion successor = *found;
  written->erase(found);
  return successor;
}

}  // namespace

const VisitedRow& VisitedRow::Reset(const StoredVersion& version) {
  version_ = version;
  has_key_ = false;
  has_values_ = false;
  return *this;
}

int64_t VisitedRow::Key(size_t position) const {
  if (!std::exchange(has_key_, true)) {
    status_.Update(
        DecodeHandle(*relation_, HandleWithoutOrdinal(*relation_, version_.handle), &key_));
  }
  return !status_.ok() || key_.key[position].is_null() ? -1 : key_.key[position].int64_value();
}

const std::vector<Datum>& VisitedRow::values() const {
  if (!std::exchange(has_values_, true)) {
    values_.resize(relation_->columns.num_columns());
    status_.Update(view_->DecoderOf(relation_).Decode(
        HandleWithoutOrdinal(*relation_, version_.handle), version_.begin, version_.end,
        version_.payload, &scratch_, values_));
    if (!status_.ok()) std::ranges::fill(values_, Datum());
  }
  return values_;
}

CommitView::CommitView(const RowTransaction* transaction,
                       std::shared_ptr<const CatalogState> before,
                       std::shared_ptr<const RelationDirectory> relations_after)
    : transaction_(transaction),
      before_(std::move(before)),
      relations_after_(std::move(relations_after)),
      last_snapshot_after_(
          std::max(before_->last_snapshot, transaction->last_snapshot().value_or(0))) {}

CommitView::CommitView(const RowTransaction* transaction)
    : CommitView(transaction, transaction->base().state(), transaction->directory()) {}

CommitView::CommitView(const std::shared_ptr<const CatalogState>& state)
    : transaction_(nullptr),
      before_(state),
      relations_after_(state->directory),
      last_snapshot_after_(state->last_snapshot) {}

const RowDecoder& CommitView::DecoderOf(const RelationRef& relation) const {
  const auto found = decoders_.find(relation.get());
  if (found != decoders_.end()) return found->second;
  return decoders_.try_emplace(relation.get(), relation, AllColumns(*relation)).first->second;
}

const RowChanges::OfRelation* CommitView::ChangesOf(RelationId relation) const {
  if (transaction_ == nullptr) return nullptr;
  const RowChanges::OfRelation* const changes = transaction_->row_changes().Find(relation);
  return changes == nullptr || changes->empty() || relations_after_->FindById(relation) == nullptr
             ? nullptr
             : changes;
}

std::vector<RelationRef> CommitView::ChangedRelations() const {
  std::vector<RelationRef> changed;
  if (transaction_ == nullptr) return changed;
  for (const auto& [id, changes] : transaction_->row_changes().relations()) {
    if (Changes(id)) changed.push_back(relations_after_->FindById(id));
  }
  return changed;
}

bool CommitView::adds_one_snapshot() const {
  const RowChanges::OfRelation* const snapshots = ChangesOf(kSnapshot);
  // A correction may have replaced the row that the client has sent.
  const auto is_there = [](const auto& entry) { return entry.second.is_there(); };
  return adds_snapshot() && snapshots != nullptr &&
         std::ranges::count_if(snapshots->added, is_there) == 1;
}

bool CommitView::Changes(RelationId relation) const {
  return ChangesOf(relation) != nullptr;
}

bool CommitView::Empties(RelationId relation) const {
  if (transaction_ == nullptr) return false;
  const RowChanges::OfRelation* const changes = transaction_->row_changes().Find(relation);
  return changes != nullptr && changes->emptied != RowChanges::kNever;
}

bool CommitView::EndsRange(RelationId files, int64_t table) const {
  return transaction_ != nullptr &&
         std::ranges::any_of(transaction_->range_ends(), [&](const RangeEnd& range) {
           return range.relation == files && range.table == table;
         });
}

absl::Status CommitView::ForEachChange(RelationId relation, ChangeVisitor visit) const {
  const RowChanges::OfRelation* const changes = ChangesOf(relation);
  if (changes == nullptr) return absl::OkStatus();
  const RelationRef schema = relations_after_->FindById(relation);
  VisitedRow before(this, schema);
  VisitedRow after(this, schema);
  auto added = changes->added.begin();
  auto removed = Empties(relation) ? changes->removed.end() : changes->removed.begin();
  const auto visit_inserts_below = [&](std::optional<std::string_view> handle) -> absl::Status {
    for (; added != changes->added.end() && (!handle || added->first < *handle); ++added) {
      if (!added->second.is_there()) continue;
      VARVE_RETURN_IF_ERROR(after.Outcome(visit(nullptr, &after.Reset(AsVersion(*added)))));
    }
    return absl::OkStatus();
  };
  std::vector<StoredVersion> written;
  StoredVersion old;
  RemovedReader stored(before_.get(), changes, &transaction_->removed_versions());
  while (removed != changes->removed.end()) {
    if (added == changes->added.end()) {  // no row is left that could be its successor
      VARVE_RETURN_IF_ERROR(stored.Next(removed->first, &old));
      ++removed;
      VARVE_RETURN_IF_ERROR(before.Outcome(visit(&before.Reset(old), nullptr)));
      continue;
    }
    const std::string_view handle =
        HandleWithoutOrdinal(*schema, HandleOfVersionKey(removed->first));
    VARVE_RETURN_IF_ERROR(visit_inserts_below(handle));
    written.clear();
    for (; added != changes->added.end() && added->first.starts_with(handle); ++added) {
      if (added->second.is_there()) written.push_back(AsVersion(*added));
    }
    for (; removed != changes->removed.end() && removed->first.starts_with(handle); ++removed) {
      VARVE_RETURN_IF_ERROR(stored.Next(removed->first, &old));
      const std::optional<StoredVersion> next = TakeSuccessor(old, &written);
      if (next && next->end == old.end && next->payload == old.payload) continue;
      const absl::Status status = visit(&before.Reset(old), next ? &after.Reset(*next) : nullptr);
      VARVE_RETURN_IF_ERROR(before.Outcome(after.Outcome(status)));
    }
    for (const StoredVersion& version : written) {
      VARVE_RETURN_IF_ERROR(after.Outcome(visit(nullptr, &after.Reset(version))));
    }
  }
  return visit_inserts_below(std::nullopt);
}

absl::Status CommitView::ForEachWritten(RelationId relation, Visitor visit) const {
  const RowChanges::OfRelation* const changes = ChangesOf(relation);
  if (changes == nullptr) return absl::OkStatus();
  VisitedRow row(this, relations_after_->FindById(relation));
  for (const auto& added : changes->added) {
    if (!added.second.is_there()) continue;
    VARVE_RETURN_IF_ERROR(row.Outcome(visit(row.Reset(AsVersion(added)))));
  }
  return absl::OkStatus();
}

absl::Status CommitView::ForEachRemovedKey(RelationId relation, Visitor visit) const {
  const RowChanges::OfRelation* const changes = ChangesOf(relation);
  if (changes == nullptr || Empties(relation)) return absl::OkStatus();
  VisitedRow row(this, relations_after_->FindById(relation));
  for (const auto& [key, removed] : changes->removed) {
    row.Reset({.handle = HandleOfVersionKey(key), .begin = BeginOfVersionKey(key)});
    VARVE_RETURN_IF_ERROR(row.Outcome(visit(row)));
  }
  return absl::OkStatus();
}

absl::Status CommitView::ForEachRowInRange(Side side, RelationId relation, std::string_view lower,
                                           std::string_view upper, VersionSet versions,
                                           Visitor visit) const {
  const RelationRef schema = relations(side).FindById(relation);
  if (schema == nullptr) return absl::OkStatus();
  const RowChanges::OfRelation* const changes =
      side == Side::kAfter ? ChangesOf(relation) : nullptr;
  VisitedRow row(this, schema);
  const auto visit_stored = [&](VersionSet set, std::string_view from,
                                std::string_view to) -> absl::Status {
    VersionCursor cursor(*before_, schema, set, from, to);
    VARVE_RETURN_IF_ERROR(cursor.Start());
    while (cursor.valid()) {
      const StoredVersion& version = cursor.version();
      if (changes == nullptr || !changes->Removes(version.handle, version.begin)) {
        VARVE_RETURN_IF_ERROR(row.Outcome(visit(row.Reset(version))));
      }
      VARVE_RETURN_IF_ERROR(cursor.Next());
    }
    return absl::OkStatus();
  };
  if (relation < kFirstProvisionalRelation && (changes == nullptr || !Empties(relation))) {
    std::vector<HandleRange> gone;  // what a large flush has left of an inlined table is little
    if (changes != nullptr && schema->dynamic && lower.empty() && upper.empty() &&
        IsLargeChange(changes->removed.size())) {
      VARVE_ASSIGN_OR_RETURN(gone,
                             transaction_->removed_versions().FindLiveRuns(*before_, *changes));
    }
    std::string_view from = lower;
    for (const HandleRange& run : gone) {
      VARVE_RETURN_IF_ERROR(visit_stored(versions, from, run.lower));
      if (versions != VersionSet::kLive) {
        VARVE_RETURN_IF_ERROR(visit_stored(VersionSet::kEnded, run.lower, run.upper));
      }
      from = run.upper;
    }
    VARVE_RETURN_IF_ERROR(visit_stored(versions, from, upper));
  }
  if (changes == nullptr) return absl::OkStatus();
  for (auto added = changes->added.lower_bound(lower);
       added != changes->added.end() && (upper.empty() || added->first < upper); ++added) {
    row.Reset(AsVersion(*added));
    if (added->second.is_there() &&
        versions != (row.is_live() ? VersionSet::kEnded : VersionSet::kLive)) {
      VARVE_RETURN_IF_ERROR(row.Outcome(visit(row)));
    }
  }
  return absl::OkStatus();
}

absl::Status CommitView::ForEachRow(Side side, RelationId relation, KeyPrefix key,
                                    VersionSet versions, Visitor visit) const {
  const RelationRef schema = relations(side).FindById(relation);
  if (schema == nullptr || key.size() == 0) {
    return ForEachRowInRange(side, relation, "", "", versions, visit);
  }
  absl::InlinedVector<Datum, 4> values;
  for (const int64_t value : key) values.push_back(Datum::Int64(value));
  std::string prefix;
  VARVE_RETURN_IF_ERROR(AppendHandlePrefix(*schema, values, &prefix));
  return ForEachRowInRange(side, relation, prefix, PrefixSuccessor(prefix), versions, visit);
}

absl::StatusOr<bool> CommitView::AnyRow(Side side, RelationId relation, KeyPrefix key,
                                        VersionSet versions,
                                        absl::FunctionRef<bool(const VisitedRow&)> matches) const {
  const absl::Status status = ForEachRow(side, relation, key, versions, [&](const VisitedRow& row) {
    return matches(row) ? absl::CancelledError() : absl::OkStatus();
  });
  if (absl::IsCancelled(status)) return true;
  VARVE_RETURN_IF_ERROR(status);
  return false;
}

}  // namespace varve
