// How a RowTransaction becomes a commit.
//
// Rows of one handle are put into its VersionGroup together. A version that the transaction removed
// must be there as it was read; one that it added again at the same begin is that version changed.

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "catalog/commit_view.h"
#include "catalog/duplicate_key.h"
#include "catalog/removed_versions.h"
#include "catalog/restore_guard.h"
#include "catalog/retraction_guard.h"
#include "catalog/row_transaction_state.h"
#include "relations/handle.h"
#include "store/bulk_writes.h"
#include "store/version_cursor.h"
#include "tiers/large_change.h"
#include "tiers/memory_format.h"
#include "tiers/memory_set.h"

namespace varve {
namespace {

using AddedRow = RowChanges::AddedRow;

// From so many on, the memtables are flushed first, so that runs of keys become range tombstones
// (store/key_eraser.h). Point tombstones for them would cost more than the flush, and under the
// lock.
constexpr size_t kRemovedWorthFlushing = 50'000;

size_t CountRemoved(const RowChanges& rows) {
  size_t count = 0;
  for (const auto& [id, changes] : rows.relations()) {
    count += changes.removed.size();
  }
  return count;
}

// Whether a memtable has a key between the first and the last of many removed versions.
bool RemovesFromMemtable(const RowStore& store, const RowChanges::OfRelation& rows) {
  if (!IsLargeChange(rows.removed.size())) return false;
  const auto key_of = [&](const auto& removed) {
    return LiveKey(rows.relation->id, HandleOfVersionKey(removed.first));
  };
  const std::string first = key_of(*rows.removed.begin());
  const std::string end = PrefixSuccessor(key_of(*std::prev(rows.removed.end())));
  return HasKeysInMemtable(store, store.family(Family::kLive), first, end) ||
         HasKeysInMemtable(store, store.family(Family::kEnded), first, end);
}

bool AddsMany(const RowChanges::OfRelation& rows) {
  return IsLargeChange(rows.added.size());
}

absl::Status ConcurrentUpdate(const RelationSchema& relation, std::string_view handle) {
  return absl::AbortedError(
      StrCat("could not serialize access due to concurrent update: ", relation.name, " ",
             HandleToText(relation, handle), " was changed by another transaction"));
}

absl::Status CheckEndFollowsBegin(const RelationSchema& relation, std::string_view handle,
                                  SnapshotInterval interval) {
  if (interval.begin <= interval.end) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      StrCat(relation.name, " ", HandleToText(relation, handle), ": column ",
             relation.columns.column(*relation.end_column).name, " is ", interval.end,
             ", before the begin ", interval.begin));
}

class RowTransactionCommit {
 public:
  // `stored` null: the transaction removes few versions. Otherwise the commit is the first of its
  // group, so the store has the latest ones.
  RowTransactionCommit(RowTransaction::State* state, RemovedVersions* stored, Commit* commit)
      : state_(*state),
        commit_(*commit),
        stored_(stored),
        last_snapshot_(std::max(commit->last_snapshot(), state->LastSnapshot().value_or(0))) {}

  absl::Status Run() {
    VARVE_RETURN_IF_ERROR(state_.CheckNotSealed());
    VARVE_RETURN_IF_ERROR(state_.CheckRelationsRemain(commit_.directory()));
    VARVE_RETURN_IF_ERROR(CheckBuiltins());
    VARVE_RETURN_IF_ERROR(state_.CheckEmptiedAreUnchanged(commit_.base()));
    VARVE_RETURN_IF_ERROR(CheckAgainstRetractions(state_.rows, commit_));
    VARVE_RETURN_IF_ERROR(GuardExpiry(state_.rows, &commit_));
    if (state_.edits.gives_up_lake || DropsRestOfLake()) {
      commit_.GiveUpLake(HasRest() ? commit_.last_snapshot() : 0);
    }
    VARVE_RETURN_IF_ERROR(EmptyRelations());
    VARVE_RETURN_IF_ERROR(ChangeRelations());
    for (auto& [id, rows] : *state_.rows.mutable_relations()) {
      VARVE_RETURN_IF_ERROR(ApplyRelation(&rows));
    }
    return inverted_;
  }

 private:
  // A version of the base that the transaction removed.
  struct Removed {
    std::string_view name;  // its handle with the ordinal
    SnapshotId begin = 0;
    Csn seen = 0;
    std::optional<RemovedVersions::Found> found;  // only with `stored_`

    bool IsAsSeen() const { return found.has_value() && found->version.csn <= seen; }
  };

  // Advances the cursor, if there is one.
  static Removed RemovedAt(const VersionMap<RowChanges::RemovedVersion>::Entries::value_type& entry,
                           std::optional<RemovedVersions::Cursor>* stored) {
    return {.name = HandleOfVersionKey(entry.first),
            .begin = BeginOfVersionKey(entry.first),
            .seen = entry.second.seen,
            .found = stored->has_value() ? (*stored)->Next(entry.first) : std::nullopt};
  }

  bool IsEmptied(RelationId relation) const {
    const RowChanges::OfRelation* const rows = state_.rows.Find(relation);
    return rows != nullptr && rows->emptied != RowChanges::kNever;
  }

  // Whether the handle at hand is the snapshot_changes row of a snapshot that this transaction
  // expires, and another transaction may still read it (conflict_history.h).
  bool IsHeldHistory(const RelationSchema& relation, std::string_view handle) const {
    if (relation.id != kSnapshotChanges || !added_.empty()) {
      return false;
    }
    const SnapshotId snapshot = removed_.front().begin;
    const RowChanges::OfRelation* const snapshots = state_.rows.Find(kSnapshot);
    return snapshots != nullptr && snapshots->Removes(handle, snapshot) &&
           state_.history.IsHeldByOthers(snapshot);
  }

  absl::Status CheckBuiltins() const;
  bool HasRest() const;
  bool DropsRestOfLake() const;
  absl::Status EmptyRelations();
  absl::Status ChangeRelations();
  absl::Status ApplyRelation(RowChanges::OfRelation* rows);
  absl::Status ApplyHandle(const RelationRef& relation, std::string_view handle);
  // Where nothing is added under its handle.
  absl::Status EraseRemoved(const RelationSchema& relation, const Removed& removed);
  // Whether the one version of a declared key is updated and keeps its begin, in a large commit.
  bool UpdatesKey(const RelationSchema& relation, std::string_view handle) const;
  // Whether such an update does nothing but end a live version at a snapshot of the lake.
  bool OnlyEndsKey() const;
  // Whether the one change of the handle is a new row within the snapshots of the lake.
  bool OnlyInsertsOne() const;
  // For a version that the caller gives to EraseFound or EndFound.
  bool FollowsLastDeleted(const RemovedVersions::Found& found);
  // The versions of the handle, to put the rows at hand among them.
  absl::StatusOr<VersionGroup*> OpenGroup(const RelationRef& relation, std::string handle);
  // The same where UpdatesKey.
  VersionGroup* OpenUpdatedKey(const RelationRef& relation, std::string handle);
  // Takes the removed versions out, or changes them into added ones that begin where they do; those
  // are no longer at hand then.
  absl::Status ApplyRemoved(VersionGroup* group);

  RowTransaction::State& state_;
  Commit& commit_;
  RemovedVersions* const stored_;
  const SnapshotId last_snapshot_;  // with the commit
  // By whether they are live: a found version was not deleted as such, so no run goes on after it.
  std::array<bool, 2> is_run_broken_ = {};
  absl::flat_hash_map<RelationId, RelationRef> created_;  // by the id of the transaction
  // Names the first row that ends before it begins. A duplicate key is reported before it.
  absl::Status inverted_;
  // Of the handle at hand.
  std::vector<AddedRow*> added_;
  std::vector<Removed> removed_;
  DecodedHandle decoded_;
};

// Rows that were written for other columns than there are now would say something else.
absl::Status RowTransactionCommit::CheckBuiltins() const {
  const bool are_same = state_.base.state()->directory.get() == &commit_.directory() ||
                        state_.base.relations().HasBuiltinsOf(commit_.directory());
  return are_same ? absl::OkStatus()
                  : absl::AbortedError(
                        "could not serialize access due to concurrent update: DuckLake's tables "
                        "were altered by another transaction");
}

// Whether a relation stays whose rows may reach up to some snapshot.
bool RowTransactionCommit::HasRest() const {
  return std::ranges::any_of(commit_.directory().relations(), [&](const RelationRef& relation) {
    return !relation->absent && relation->begin_column.has_value() && !IsEmptied(relation->id);
  });
}

// A lake was dropped table by table. The next one need not reach as far as it did.
bool RowTransactionCommit::DropsRestOfLake() const {
  return !state_.edits.empty() && commit_.base().draft_reach.value_or(0) > 0 &&
         commit_.directory().FindById(kSnapshot)->absent && !HasRest();
}

absl::Status RowTransactionCommit::EmptyRelations() {
  for (const auto& entry : state_.rows.relations()) {
    const RelationId id = entry.first;
    const RelationRef relation = commit_.directory().FindById(id);
    const bool is_dropped = state_.directory->FindById(id) == nullptr;  // with its rows
    if (!IsEmptied(id) || relation == nullptr || is_dropped) {
      continue;
    }
    VersionCursor cursor(commit_.base(), relation, VersionSet::kBoth, "");
    VARVE_RETURN_IF_ERROR(cursor.Start());
    while (cursor.valid()) {
      const StoredVersion& version = cursor.version();
      VARVE_RETURN_IF_ERROR(
          commit_.EraseStored(relation, version.handle, version.begin, version.end).status());
      VARVE_RETURN_IF_ERROR(cursor.Next());
    }
  }
  return absl::OkStatus();
}

absl::Status RowTransactionCommit::ChangeRelations() {
  if (state_.edits.empty()) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(
      state_.edits.Apply(std::make_shared<const RelationDirectory>(commit_.directory())).status());
  for (const RelationRef& dropped : state_.edits.dropped) {
    VARVE_RETURN_IF_ERROR(commit_.DropRelation(dropped->name));
  }
  std::vector<RelationSchema> described;
  for (const auto& [before, after] : state_.edits.described) {
    described.push_back(*after);
  }
  if (!described.empty()) {
    VARVE_RETURN_IF_ERROR(commit_.DescribeRelations(std::move(described)));
  }
  for (const RelationRef& relation : state_.edits.created) {
    VARVE_ASSIGN_OR_RETURN(created_[relation->id], commit_.CreateRelation(*relation));
  }
  return absl::OkStatus();
}

absl::Status RowTransactionCommit::ApplyRelation(RowChanges::OfRelation* rows) {
  if (rows->added.empty() && rows->removed.empty()) {
    return absl::OkStatus();
  }
  const RelationId id = rows->relation->id;
  if (state_.directory->FindById(id) == nullptr) {
    return absl::OkStatus();  // the transaction has dropped it since
  }
  const auto created = created_.find(id);
  const RelationRef relation =
      created != created_.end() ? created->second : commit_.directory().FindById(id);
  auto added = rows->added.begin();
  auto removed = rows->emptied == RowChanges::kNever ? rows->removed.begin() : rows->removed.end();
  std::optional<RemovedVersions::Cursor> stored;
  if (stored_ != nullptr && removed != rows->removed.end()) {
    VARVE_ASSIGN_OR_RETURN(stored, stored_->Read(commit_.base(), *rows));
  }
  while (true) {
    while (added != rows->added.end() && !added->second.is_there()) {
      ++added;
    }
    if (added == rows->added.end() && removed == rows->removed.end()) {
      return absl::OkStatus();
    }
    if (added == rows->added.end() && stored.has_value() && relation->dynamic) {
      for (const auto end = rows->removed.end(); removed != end; ++removed) {
        VARVE_RETURN_IF_ERROR(EraseRemoved(*relation, RemovedAt(*removed, &stored)));
      }
      return absl::OkStatus();
    }
    // No handle without its ordinal is a prefix of another.
    const bool is_added_first = removed == rows->removed.end() ||
                                (added != rows->added.end() && added->first < removed->first);
    const std::string_view handle = HandleWithoutOrdinal(
        *relation, is_added_first ? added->first : HandleOfVersionKey(removed->first));
    added_.clear();
    for (; added != rows->added.end() && added->first.starts_with(handle); ++added) {
      if (added->second.is_there()) {
        added_.push_back(&added->second);
        inverted_.Update(CheckEndFollowsBegin(*relation, handle, added->second.interval));
      }
    }
    removed_.clear();
    for (; removed != rows->removed.end() && removed->first.starts_with(handle); ++removed) {
      removed_.push_back(RemovedAt(*removed, &stored));
    }
    if (AddsMany(*rows) && OnlyInsertsOne()) {
      const AddedRow& row = *added_.front();
      VARVE_ASSIGN_OR_RETURN(const bool is_written,
                             commit_.TryInsertFirst(*relation, handle, row.interval, row.payload));
      if (is_written) continue;
    }
    VARVE_RETURN_IF_ERROR(ApplyHandle(relation, handle));
  }
}

bool RowTransactionCommit::UpdatesKey(const RelationSchema& relation,
                                      std::string_view handle) const {
  return stored_ != nullptr && relation.declared_key && removed_.size() == 1 &&
         added_.size() == 1 && removed_.front().name == handle &&
         removed_.front().begin == added_.front()->interval.begin;
}

bool RowTransactionCommit::OnlyEndsKey() const {
  const StoredVersion& before = removed_.front().found->version;
  const AddedRow& after = *added_.front();
  return IsCurrent(before.end) && before.begin < after.interval.end &&
         after.interval.end <= last_snapshot_ && before.payload == after.payload &&
         !commit_.is_draft() && !state_.closes_gaps;
}

bool RowTransactionCommit::OnlyInsertsOne() const {
  if (!removed_.empty() || added_.size() != 1) return false;
  const SnapshotInterval& interval = added_.front()->interval;
  return interval.begin < interval.end &&
         !ReachesBeyond(interval.begin, interval.end, last_snapshot_);
}

bool RowTransactionCommit::FollowsLastDeleted(const RemovedVersions::Found& found) {
  const bool is_broken = std::exchange(is_run_broken_[IsCurrent(found.version.end) ? 1 : 0], false);
  return found.follows_last && !is_broken;
}

absl::StatusOr<VersionGroup*> RowTransactionCommit::OpenGroup(const RelationRef& relation,
                                                              std::string handle) {
  if (relation->handle_kind == HandleKind::kRowNumber && !added_.empty()) {
    VARVE_ASSIGN_OR_RETURN(const int64_t number, commit_.NextRowNumber());
    handle.clear();
    AppendIntHandle(number, &handle);
    return commit_.NewGroup(relation, std::move(handle));
  }
  if (IsEmptied(relation->id)) {
    return commit_.NewGroup(relation, std::move(handle));
  }
  if (UpdatesKey(*relation, handle)) {
    return OpenUpdatedKey(relation, std::move(handle));
  }
  SnapshotId from = kNoEnd;
  for (const AddedRow* const row : added_) {
    from = std::min(from, row->interval.begin);
  }
  for (const Removed& version : removed_) {
    from = std::min(from, version.begin);
  }
  return removed_.empty() ? commit_.GroupToInsert(relation, std::move(handle), from)
                          : commit_.Group(relation, std::move(handle), from);
}

VersionGroup* RowTransactionCommit::OpenUpdatedKey(const RelationRef& relation,
                                                   std::string handle) {
  const StoredVersion* const version = &removed_.front().found->version;
  VersionGroup* const group = commit_.NewGroup(relation, std::move(handle));
  group->mutable_versions()->push_back({.begin = version->begin,
                                        .end = version->end,
                                        .csn = version->csn,
                                        .payload = std::string(version->payload),
                                        .stored = true,
                                        .stored_end = version->end});
  return group;
}

absl::Status RowTransactionCommit::ApplyRemoved(VersionGroup* group) {
  for (const Removed& removed : removed_) {
    VARVE_RETURN_IF_ERROR(DecodeHandle(*group->relation(), removed.name, &decoded_));
    GroupVersion* version = group->Find(decoded_.ordinal, removed.begin);
    if (version == nullptr) {
      // One that ends before it begins, or there: damaged catalogs hold some.
      VARVE_RETURN_IF_ERROR(commit_.Group(group->relation(), group->handle(), 0).status());
      version = group->Find(decoded_.ordinal, removed.begin);
    }
    if (version == nullptr || version->erased || version->csn > removed.seen) {
      return ConcurrentUpdate(*group->relation(), group->handle());
    }
    const auto successor = std::find_if(added_.begin(), added_.end(), [&](const AddedRow* row) {
      return row->interval.begin == version->begin;
    });
    if (successor == added_.end()) {
      version->erased = true;
      continue;
    }
    AddedRow& row = **successor;
    // An update to the same values is a write too: clients use it to make others conflict.
    version->changed = true;
    version->end = row.interval.end;
    if (version->payload != row.payload) {
      version->SetPayload(std::string(row.payload));
    }
    added_.erase(successor);
  }
  return absl::OkStatus();
}

absl::Status RowTransactionCommit::EraseRemoved(const RelationSchema& relation,
                                                const Removed& removed) {
  if (!removed.IsAsSeen()) {
    return ConcurrentUpdate(relation, HandleWithoutOrdinal(relation, removed.name));
  }
  return commit_.EraseFound(relation, removed.found->version, FollowsLastDeleted(*removed.found));
}

absl::Status RowTransactionCommit::ApplyHandle(const RelationRef& relation,
                                               std::string_view handle) {
  if (IsHeldHistory(*relation, handle)) {
    is_run_broken_.fill(true);
    return absl::OkStatus();
  }
  // The commit checks a change of metadata in its group.
  if (stored_ != nullptr && added_.empty() && relation->id != kMetadata) {
    for (const Removed& removed : removed_) VARVE_RETURN_IF_ERROR(EraseRemoved(*relation, removed));
    return absl::OkStatus();
  }
  if (UpdatesKey(*relation, handle)) {
    const Removed& old = removed_.front();
    if (!old.IsAsSeen()) {
      return ConcurrentUpdate(*relation, handle);
    }
    if (OnlyEndsKey()) {
      return commit_.EndFound(*relation, old.found->version, added_.front()->interval.end,
                              FollowsLastDeleted(*old.found));
    }
  }
  if (!removed_.empty()) is_run_broken_.fill(true);
  VARVE_ASSIGN_OR_RETURN(VersionGroup* const group, OpenGroup(relation, std::string(handle)));
  if (state_.closes_gaps) {
    group->CloseGaps();
  }
  VARVE_RETURN_IF_ERROR(ApplyRemoved(group));
  if (!added_.empty() && relation->declared_key && !group->IsEmpty()) {
    return DuplicateKeyError(*relation, group->handle());
  }
  for (AddedRow* const row : added_) {
    if (relation->id == kSnapshot && !commit_.is_draft() &&
        row->interval.begin <= commit_.last_snapshot()) {
      return absl::FailedPreconditionError(
          StrCat("snapshot ", row->interval.begin, " cannot be added: the last one is ",
                 commit_.last_snapshot(), ", and ids of snapshots only grow"));
    }
    group->Insert(row->interval, std::string(row->payload));
  }
  return absl::OkStatus();
}

// Extra columns of DuckLake's own relations: MemRowSets keep the columns they began with.
bool AddsToBuiltin(const RelationSchema& before, const RelationSchema& after) {
  return !after.dynamic && before.columns.num_columns() != after.columns.num_columns();
}

// Requires: the MemRowSets were waited for.
absl::Status CheckExtraColumns(const RelationEdits& edits, const CatalogState& base) {
  for (const auto& [before, after] : edits.described) {
    for (const MemorySet* set = base.memory.get(); set != nullptr && AddsToBuiltin(*before, *after);
         set = set->older.get()) {
      if (set->Find(before->id) != nullptr) {
        return absl::FailedPreconditionError(StrCat(
            "table \"", before->name,
            "\" is one of DuckLake's and was written to: it cannot get columns that DuckLake "
            "does not have; keep them in a table of your own"));
      }
    }
  }
  return absl::OkStatus();
}

absl::Status RunCommitChecks(const RowTransaction* transaction,
                             const std::vector<RowTransaction::CommitCheck>& checks,
                             const Commit& commit) {
  if (checks.empty()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(auto relations,
                         transaction->relation_edits().Apply(commit.base().directory));
  const CommitView view(transaction, commit.base_state(), std::move(relations));
  for (const RowTransaction::CommitCheck& check : checks) {
    VARVE_RETURN_IF_ERROR(check(view));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RowTransaction::PrepareToRemove(size_t versions) const {
  return versions >= kRemovedWorthFlushing && base().state()->ref == nullptr
             ? state_->catalog->store().Flush()
             : absl::OkStatus();
}

absl::StatusOr<RowTransaction::Result> RowTransaction::State::Commit(
    const RowTransaction* self, std::function<void()> on_written, Publication* publication) {
  Result result = {.csn = base.csn(), .last_snapshot = LastSnapshot().value_or(0)};
  if (rows.empty() && edits.empty() && steps.empty()) {
    VARVE_RETURN_IF_ERROR(catalog->WaitForPublication(base));
    history.Release();
    return result;
  }
  if (result.last_snapshot > base.last_snapshot()) {
    VARVE_RETURN_IF_ERROR(history.CheckComplete(*base.state()));
  }
  if (std::any_of(edits.described.begin(), edits.described.end(),
                  [](const auto& edit) { return AddsToBuiltin(*edit.before, *edit.after); })) {
    VARVE_RETURN_IF_ERROR(catalog->WaitForMemory());
  }
  const size_t removed = CountRemoved(rows);
  // Its versions are read before the commit lock, and erased without a look at their handles.
  const bool is_large = IsLargeChange(removed);
  if (is_large) {
    if (base.state()->ref == nullptr &&
        std::ranges::any_of(rows.relations(), [&](const auto& entry) {
          return RemovesFromMemtable(catalog->store(), entry.second);
        })) {
      VARVE_RETURN_IF_ERROR(self->PrepareToRemove(removed));
    }
    const ReadView latest = catalog->Written();
    for (const auto& [id, changes] : rows.relations()) {
      if (changes.removed.empty() || changes.emptied != RowChanges::kNever) continue;
      VARVE_RETURN_IF_ERROR(removed_versions.Read(*latest.state(), changes).status());
    }
  }
  const bool adds_many = std::ranges::any_of(
      rows.relations(), [](const auto& entry) { return AddsMany(entry.second); });
  const bool erases_widely =
      is_large ||
      std::any_of(rows.relations().begin(), rows.relations().end(),
                  [](const auto& entry) { return entry.second.emptied != RowChanges::kNever; });
  const absl::Status status = catalog->Commit(
      {.prepare =
           [&](varve::Commit& commit) {
             result.csn = commit.csn();
             result.last_snapshot = std::max(result.last_snapshot, commit.last_snapshot());
             commit.AcceptOverlaps(&result.overlapping_rows);
             VARVE_RETURN_IF_ERROR(CheckExtraColumns(edits, commit.base()));
             VARVE_RETURN_IF_ERROR(AppendAudit(&commit, audit));
             VARVE_RETURN_IF_ERROR(
                 RowTransactionCommit(this, is_large ? &removed_versions : nullptr, &commit).Run());
             VARVE_RETURN_IF_ERROR(RunCommitChecks(self, checks, commit));
             for (const auto& step : steps) {
               VARVE_RETURN_IF_ERROR(step(commit));
             }
             if (is_large || adds_many) {  // makes room for the batch and the MemRowSets
               removed_versions = {};
               rows = RowChanges();
             }
             return absl::OkStatus();
           },
       .reads_widely = erases_widely || !edits.dropped.empty() || !edits.described.empty(),
       .on_written = std::move(on_written),
       .publication = publication,
       .leads_group = adds_many || !checks.empty() || !steps.empty()});
  rows = RowChanges();
  if (const std::optional<DuplicateKey> key = DuplicateKeyOf(status); key.has_value()) {
    return DuplicateKeyError(*key);
  }
  VARVE_RETURN_IF_ERROR(status);
  history.Release();
  return result;
}

}  // namespace varve
