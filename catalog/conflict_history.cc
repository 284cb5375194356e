#include "catalog/conflict_history.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_listener.h"
#include "store/version_cursor.h"

namespace varve {

// The base snapshots of a catalog's open and recently failed transactions.
class TransactionBases {
 public:
  void Add(SnapshotId base) {
    const std::lock_guard lock(mutex_);
    open_.insert(base);
  }
  void Remove(SnapshotId base) {
    const std::lock_guard lock(mutex_);
    open_.erase(open_.find(base));
  }
  void NoteSnapshot(SnapshotId snapshot) {
    const std::lock_guard lock(mutex_);
    last_snapshot_ = snapshot;
  }
  void HoldForRetry(SnapshotId base) {
    const std::lock_guard lock(mutex_);
    DropExpired();
    if (base < last_snapshot_) {  // otherwise it has lost no race
      failed_[base] = absl::Now() + kHoldForRetry;
    }
  }
  // `own`: an open base that does not count.
  bool HasBefore(SnapshotId snapshot, std::optional<SnapshotId> own) {
    const std::lock_guard lock(mutex_);
    DropExpired();
    auto oldest = open_.begin();
    if (oldest != open_.end() && *oldest == own) {
      ++oldest;
    }
    return (oldest != open_.end() && *oldest < snapshot) ||
           (!failed_.empty() && failed_.begin()->first < snapshot);
  }

 private:
  // Longer than DuckLake's longest default pause between two attempts, about 4 s.
  static constexpr absl::Duration kHoldForRetry = absl::Seconds(10);

  void DropExpired() {
    while (!failed_.empty() && failed_.begin()->second < absl::Now()) {
      failed_.erase(failed_.begin());
    }
  }

  std::mutex mutex_;
  SnapshotId last_snapshot_ = 0;
  std::multiset<SnapshotId> open_;
  std::map<SnapshotId, absl::Time> failed_;  // until when
};

namespace {

struct TransactionBasesListener : CommitListener {
  void Note(const std::vector<CommitFootprint>& commits) override {
    if (!commits.empty()) {
      bases->NoteSnapshot(commits.back().snapshot);
    }
  }

  const std::shared_ptr<TransactionBases> bases = std::make_shared<TransactionBases>();
};

// N, if the scan's only bound is `begin > N`; `since` if it has none.
std::optional<SnapshotId> ScannedSince(const RelationSchema& relation, const ScanOptions& options,
                                       std::optional<SnapshotId> since) {
  for (const Term& term : options.predicate.terms()) {
    if (term.column == relation.begin_column && term.op == Comparison::kGreater &&
        !term.constants[0].is_null() && term.constants[0].int64_value() >= 0) {
      since = static_cast<SnapshotId>(term.constants[0].int64_value());
    } else if (term.op != Comparison::kIsNotNull) {
      return std::nullopt;
    }
  }
  return since;
}

// The first snapshot from `first` on that has no row in `relation`, at most the one after the last.
absl::StatusOr<SnapshotId> FirstWithoutRow(const CatalogState& state, RelationId relation,
                                           SnapshotId first) {
  std::string handle;
  AppendIntHandle(static_cast<int64_t>(first), &handle);
  VersionCursor rows(state, state.directory->FindById(relation), VersionSet::kLive, handle, "");
  VARVE_RETURN_IF_ERROR(rows.Start());
  for (; rows.valid() && rows.version().begin == first; ++first) {
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return first;
}

}  // namespace

ConflictHistory::ConflictHistory(const Catalog* catalog, SnapshotId base)
    : bases_(catalog->listener<TransactionBasesListener>().bases), held_(base) {
  bases_->Add(base);
}

ConflictHistory::~ConflictHistory() {
  if (held_.has_value()) {
    bases_->HoldForRetry(checked_since_.value_or(*held_));
  }
  Release();
}

void ConflictHistory::Release() {
  if (held_.has_value()) {
    bases_->Remove(*held_);
    held_.reset();
  }
}

bool ConflictHistory::IsHeldByOthers(SnapshotId snapshot) const {
  return bases_->HasBefore(snapshot, held_);
}

void ConflictHistory::NoteScan(const RelationSchema& relation, const ScanOptions& options) {
  if (relation.id != kSnapshotChanges && relation.id != kDeleteFile) {
    return;
  }
  const std::optional<SnapshotId> since = ScannedSince(relation, options, retried_base_);
  if (!since.has_value()) {
    return;
  }
  const std::lock_guard lock(mutex_);
  if (relation.id == kDeleteFile) {
    checked_files_ = true;
    return;
  }
  // A listing of snapshots for a user also reads authors and messages.
  const auto is_for_conflicts = [&](size_t column) {
    return column == relation.begin_column || column == relation.columns.Find("changes_made");
  };
  if (options.columns.has_value() && std::ranges::all_of(*options.columns, is_for_conflicts)) {
    checked_since_ = since;
  }
}

std::optional<SnapshotId> ConflictHistory::checked_since() const {
  const std::lock_guard lock(mutex_);
  return checked_since_;
}

absl::Status ConflictHistory::CheckComplete(const CatalogState& state) const {
  const std::lock_guard lock(mutex_);
  if (!checked_since_.has_value() || *checked_since_ >= state.last_snapshot) {
    return absl::OkStatus();
  }
  const SnapshotId base = *checked_since_;
  VARVE_ASSIGN_OR_RETURN(SnapshotId missing, FirstWithoutRow(state, kSnapshotChanges, base + 1));
  if (checked_files_) {  // the row of a file goes with the last snapshot that shows it
    VARVE_ASSIGN_OR_RETURN(const SnapshotId expired, FirstWithoutRow(state, kSnapshot, base));
    missing = std::min(missing, base < state.retain_from ? base : expired);
  }
  if (missing > state.last_snapshot) {
    return absl::OkStatus();
  }
  return absl::AbortedError(
      StrCat("nothing was committed: the transaction began at snapshot ", base,
             " and cannot be checked against later commits, because snapshot ", missing,
             " has expired; run the transaction again"));
}

void ConflictHistory::NoteFilesToRemove(uint64_t change, std::vector<int64_t> data_files) {
  files_to_remove_[change] = std::move(data_files);
}

std::vector<int64_t> ConflictHistory::files_to_remove() const {
  std::vector<int64_t> all;
  for (const auto& [change, files] : files_to_remove_)
    all.insert(all.end(), files.begin(), files.end());
  return all;
}

void ConflictHistory::UndoFrom(uint64_t change) {
  files_to_remove_.erase(files_to_remove_.lower_bound(change), files_to_remove_.end());
}

bool IsHeldForConflicts(const Catalog& catalog, SnapshotId snapshot) {
  return catalog.listener<TransactionBasesListener>().bases->HasBefore(snapshot, std::nullopt);
}

}  // namespace varve
