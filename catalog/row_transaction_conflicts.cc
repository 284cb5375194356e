// Conflicts between a RowTransaction's ALTER, DROP or TRUNCATE and the writes of others. The first
// to commit wins.

#include <rocksdb/iterator.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <string_view>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/backup_holds.h"
#include "catalog/change_feed.h"
#include "catalog/commit_listener.h"
#include "catalog/ref_state.h"
#include "catalog/row_transaction_state.h"
#include "store/store_format.h"

namespace varve {
namespace {

struct CatalogSeal : CommitListener {
  std::atomic<bool> is_sealed = false;
};

// `verb`: what the other transaction did, "altered".
absl::Status RelationConflict(const RelationSchema& relation, std::string_view verb) {
  return absl::AbortedError(StrCat("could not serialize access due to concurrent update: ",
                                   relation.name, " was ", verb, " by another transaction"));
}

}  // namespace

absl::Status RowTransaction::State::CheckRelationsRemain(const RelationDirectory& latest) const {
  for (const auto& [before, after] : edits.described) {
    if (before->absent && !after->absent && !latest.FindById(before->id)->absent) {
      return DuplicateRelationError(after->name);
    }
  }
  for (const auto& [id, changes] : rows.relations()) {
    const RelationRef before = base.relations().FindById(id);
    if (before == nullptr || changes.empty()) {
      continue;
    }
    // A dynamic relation keeps its id only through renames, which leave rows as they are.
    const RelationRef now = latest.FindById(id);
    if (before->dynamic ? now == nullptr : now != before) {
      return RelationConflict(*before, "altered or dropped");
    }
  }
  return absl::OkStatus();
}

absl::Status RowTransaction::State::CheckEmptiedAreUnchanged(const CatalogState& latest) const {
  Csn oldest = latest.csn;
  for (const auto& [id, changes] : rows.relations()) {
    if (changes.emptied != RowChanges::kNever && id < kFirstProvisionalRelation) {
      oldest = std::min(oldest, changes.emptied_base);
    }
  }
  if (oldest == latest.csn) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const Csn feed_begin, FeedBegin(latest));
  if (oldest < feed_begin) {
    return absl::AbortedError(
        "could not serialize access due to concurrent update: the change feed no longer reaches "
        "back to this transaction's ALTER, DROP or TRUNCATE");
  }
  // The keys of the change feed name the relations that each commit wrote to.
  const std::unique_ptr<rocksdb::Iterator> feed(latest.store->db().NewIterator(
      latest.read_options(), latest.store->family(Family::kChanges)));
  for (feed->Seek(ChangesKey(oldest + 1, 0, 0)); feed->Valid(); feed->Next()) {
    ChangesKeyParts written;
    if (!ParseChangesKey(ToView(feed->key()), &written)) {
      return absl::DataLossError(
          StrCat("catalog ", latest.store->path(), ": the change feed has a malformed key"));
    }
    const RowChanges::OfRelation* const changes = rows.Find(written.relation);
    if (changes != nullptr && changes->emptied != RowChanges::kNever &&
        written.csn > changes->emptied_base) {
      return RelationConflict(*changes->relation, "written to");
    }
  }
  return FromRocksDb(feed->status(), "reading the change feed");
}

absl::Status RowTransaction::State::CheckNotSealed() const {
  return catalog->listener<CatalogSeal>().is_sealed
             ? absl::AbortedError(
                   "could not serialize access due to concurrent update: the schema was dropped "
                   "by another transaction")
             : absl::OkStatus();
}

absl::Status RowTransaction::SealCatalog() {
  const State& state = *state_;
  return state.catalog->WithoutCommits([&]() -> absl::Status {
    VARVE_RETURN_IF_ERROR(state.CheckNotSealed());
    const std::shared_ptr<const CatalogState> latest = state.catalog->LatestState();
    VARVE_RETURN_IF_ERROR(CheckHasNoRefs(*latest, "drop the lake"));
    for (const auto& [name, pin] : *latest->pins) {
      if (IsExpired(pin, absl::Now())) continue;
      return absl::FailedPreconditionError(
          StrCat("cannot drop the lake while it has the pin '", name, "'"));
    }
    VARVE_ASSIGN_OR_RETURN(const auto holds, ReadBackupHolds(*latest, absl::Now()));
    if (!holds.empty()) {
      return absl::FailedPreconditionError(
          StrCat("cannot drop the lake while a backup has the hold '", holds.begin()->first,
                 "'; see 'varve unpin'"));
    }
    VARVE_RETURN_IF_ERROR(state.CheckEmptiedAreUnchanged(*latest));
    VARVE_ASSIGN_OR_RETURN(const auto remaining, state.edits.Apply(latest->directory));
    for (const RelationRef& relation : remaining->relations()) {
      if (!relation->absent) {
        return RelationConflict(*relation, "created");
      }
    }
    state.catalog->listener<CatalogSeal>().is_sealed = true;
    return absl::OkStatus();
  });
}

void RowTransaction::UnsealCatalog() {
  state_->catalog->listener<CatalogSeal>().is_sealed = false;
}

}  // namespace varve
