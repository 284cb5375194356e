#include "lake/retract/commits_in_doubt.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/change_feed.h"
#include "catalog/commit_view.h"
#include "catalog/view_registry.h"
#include "catalog/write_notes.h"
#include "lake/inspect/table_history.h"
#include "lake/retract/abandoned_commits.h"
#include "lake/retract/dependents.h"
#include "lake/retract/pending_commit.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// DuckDB deletes its files within milliseconds of noticing that its connection is broken.
constexpr std::chrono::seconds kDoubtHold(2);
// The hold lasts this much longer at most, if the storage is slow to answer.
constexpr std::chrono::seconds kLongestCheck(5);
// For a flush whose follow-up runs on another connection of the client's pool.
constexpr std::chrono::milliseconds kFollowUpHold(500);
// A failed follow-up query is blamed on flushes up to this age.
constexpr std::chrono::seconds kRecentFlush(10);
constexpr std::chrono::milliseconds kFirstCheckPause(200);
// Linux gives up a silent connection after 2 hours and 11 minutes (tcp(7)).
constexpr std::chrono::hours kLongestCheckPause(3);
constexpr std::chrono::seconds kLongestPauseIfUnrepaired(30);
// The client of an older commit is unlikely to give up just when a new writer starts.
constexpr absl::Duration kRecentInheritedCommit = absl::Minutes(1);

ViewRegistry::Token RetainAt(const Catalog& catalog, ViewRegistry::Held held) {
  return catalog.views()
      .HoldWith([&] { return absl::StatusOr<ViewRegistry::Held>(held); })
      .value_or(nullptr);
}

// Null: the change feed does not reach back to the commit, so it cannot be retracted anyway.
ViewRegistry::Token RetainBefore(const Catalog& catalog, SnapshotId snapshot) {
  const ReadView view = catalog.Current();
  const std::optional<Csn> csn = LastCsnUpTo(view, snapshot - 1).value_or(std::nullopt);
  if (!csn.has_value()) return nullptr;
  return RetainAt(catalog,
                  {.snapshot = std::max(snapshot - 1, view.state()->retain_from), .csn = *csn});
}

bool IsRecentSnapshot(const ReadView& view, SnapshotId snapshot) {
  const std::optional<absl::Time> made =
      TimeOf(ReadView(view.state(), snapshot)).value_or(std::nullopt);
  return made.has_value() && absl::Now() - *made < kRecentInheritedCommit;
}

absl::StatusOr<bool> HasDeletedFrom(const ReadView& view, SnapshotId snapshot, int64_t table) {
  bool has_deleted = false;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kSnapshotChanges, {"changes_made"},
                 {.rows = ScanRows::kAllVersions,
                  .key_prefix = {Datum::Int64(static_cast<int64_t>(snapshot))}},
                 [&](const RowReader& row) {
                   const absl::StatusOr<Footprint> listed = Footprint::FromChangesMade(row.Text(0));
                   has_deleted = listed.ok() && ActsOf(*listed)[table].contains(Act::kDelete);
                 }));
  return has_deleted;
}

}  // namespace

bool CommitsInDoubt::Entry::Holds(Clock::time_point now) const {
  if (!held_until.has_value()) return false;
  return now < (stage == Stage::kFollowUp ? *held_until : *held_until + kLongestCheck);
}

bool CommitsInDoubt::Entry::NeedsHistory() const {
  if (abandonment.has_value()) return Refuses() || abandonment->is_current;
  return stage != Stage::kFollowUp && may_be_unanswered && held_until.has_value();
}

void CommitsInDoubt::Entry::Doubt() {
  stage = Stage::kInDoubt;
  next_check = Clock::now();
  pause = kFirstCheckPause;
}

void CommitsInDoubt::Entry::Release() {
  held_until.reset();
  dependents.reset();
  if (Clock::now() >= retained_until) retention.reset();
}

void CommitsInDoubt::Entry::ScheduleCheck(Clock::time_point checked) {
  if (abandonment.has_value() || NeedsHistory()) {
    pause = std::min<Clock::duration>(pause, kLongestPauseIfUnrepaired);
  }
  next_check = checked + pause;
  if (held_until > checked) next_check = std::min(next_check, *held_until);
  if (retained_until > checked) next_check = std::min(next_check, retained_until);
  pause *= 2;
}

void CommitsInDoubt::Update(Id id, const std::function<bool(Entry&)>& change) {
  std::vector<std::function<void()>> waiters;
  {
    const std::lock_guard lock(mutex_);
    const auto found = entries_.find(id);
    if (found == entries_.end()) return;
    Entry& entry = found->second;
    const bool was_sound = entry.stage != Stage::kInDoubt;
    const bool stays = change(entry);
    // Those who began to wait longer ago poll, and their server may be gone by now.
    if (was_sound && (!stays || !entry.held_until.has_value())) waiters.swap(entry.waiters);
    if (!stays) entries_.erase(found);
  }
  for (const std::function<void()>& wake : waiters) wake();
}

void CommitsInDoubt::NoteRole(const Catalog& catalog) {
  if (catalog.takes_commits() == is_writer_) return;
  const std::lock_guard role_lock(role_mutex_);
  const bool is_writer = catalog.takes_commits();
  if (is_writer == is_writer_) return;
  if (!is_writer) {
    const std::lock_guard lock(mutex_);
    entries_.clear();
  } else if (const absl::Status status = Inherit(catalog); !status.ok()) {
    LogWarning(StrCat(catalog.path(), ": cannot check the last commits: ", MessageOf(status)));
  }
  is_writer_ = is_writer;
}

absl::Status CommitsInDoubt::Inherit(const Catalog& catalog) {
  const ReadView view = catalog.Current();
  if (!CheckHasLake(*view.state()).ok()) return absl::OkStatus();
  const DoubtRecord record = ReadDoubtRecord(catalog);
  VARVE_ASSIGN_OR_RETURN(const auto unanswered, FindUnansweredSnapshots(catalog, record));
  VARVE_ASSIGN_OR_RETURN(std::set<SnapshotId> suspects, SuspectSnapshots(view, record));
  suspects.insert(unanswered.begin(), unanswered.end());
  for (const SnapshotId snapshot : suspects) {
    if (record.IsSettled(snapshot)) continue;
    Entry entry{.snapshot = snapshot,
                .may_be_unanswered = unanswered.contains(snapshot),
                .retention = RetainBefore(catalog, snapshot)};
    entry.held_until = IsRecentSnapshot(view, snapshot) ? entry.added + kDoubtHold : entry.added;
    entry.Doubt();
    const std::lock_guard lock(mutex_);
    entries_.emplace(next_id_++, std::move(entry));
  }
  return absl::OkStatus();
}

std::optional<CommitsInDoubt::Id> CommitsInDoubt::Add(const Catalog& catalog,
                                                      const RowTransaction& transaction,
                                                      Committer who) {
  const CommitView commit(&transaction);
  if (!commit.adds_snapshot() || !AddsClientFiles(commit)) return std::nullopt;
  Entry entry{.snapshot = commit.last_snapshot(CommitView::Side::kAfter),
              .who = who,
              .is_inherited = false,
              .may_define = ChangesDefinitions(transaction)};
  if (who.is_duckdb) {
    const ReadView& base = transaction.base();
    entry.held_until = entry.added + kDoubtHold;
    entry.retention = RetainAt(catalog, {.snapshot = base.last_snapshot(), .csn = base.csn()});
  }
  const std::lock_guard lock(mutex_);
  return entries_.emplace(next_id_++, std::move(entry)).first->first;
}

void CommitsInDoubt::NoteFailed(Id id) {
  Update(id, [](Entry& /*entry*/) { return false; });
}

void CommitsInDoubt::NoteAnswered(Id id) {
  Update(id, [](Entry& entry) {
    if (entry.abandonment.has_value()) return true;
    if (!entry.who.is_duckdb || !entry.who.flushes) return false;
    entry.stage = Stage::kFollowUp;
    entry.added = Clock::now();
    entry.held_until = entry.added + kFollowUpHold;
    return true;
  });
}

void CommitsInDoubt::NoteFollowedUp(Id id) {
  Update(id, [](Entry& entry) {
    if (entry.stage == Stage::kFollowUp) entry.Release();
    return true;
  });
}

void CommitsInDoubt::NoteDisconnected(Id id) {
  Update(id, [](Entry& entry) {
    entry.Doubt();
    if (entry.who.is_duckdb) entry.held_until = Clock::now() + kDoubtHold;
    return true;
  });
}

void CommitsInDoubt::NoteFailedFollowUp() {
  const std::lock_guard lock(mutex_);
  for (auto& [id, entry] : entries_) {
    if (entry.stage != Stage::kFollowUp) continue;
    entry.Doubt();
    entry.held_until = Clock::now() + kDoubtHold;
  }
}

absl::StatusOr<std::vector<CommitsInDoubt::Id>> CommitsInDoubt::FindDependencies(
    const RowTransaction& transaction) {
  struct Candidate {
    Id id = 0;
    SnapshotId snapshot = 0;
    std::shared_ptr<const Dependents> dependents;
  };
  std::vector<Id> ids;
  std::vector<Candidate> candidates;
  const bool only_appends = OnlyAppends(transaction);
  const bool edits_history = EditsHistory(transaction);
  // A restore needs the snapshot before the commit, even if no other row would go with it.
  const bool expires = ExpiresSnapshots(transaction);
  // This includes DuckDB's clean-up after a flush, which must never be refused.
  if (only_appends && edits_history && !expires) return ids;
  {
    const std::lock_guard lock(mutex_);
    const Clock::time_point now = Clock::now();
    for (const auto& [id, entry] : entries_) {
      if (entry.snapshot > transaction.base().last_snapshot()) continue;
      if (expires && entry.NeedsHistory()) {
        ids.push_back(id);
      } else if ((entry.Holds(now) || entry.Refuses() || entry.IsUnseen() ||
                  (edits_history && entry.NeedsHistory())) &&
                 (entry.may_define || !only_appends)) {
        candidates.push_back({id, entry.snapshot, entry.dependents});
      }
    }
  }
  for (Candidate& candidate : candidates) {
    if (candidate.dependents == nullptr) {
      VARVE_ASSIGN_OR_RETURN(candidate.dependents,
                             DependentsOf(transaction.base(), candidate.snapshot));
      Update(candidate.id, [&](Entry& entry) {
        entry.dependents = candidate.dependents;
        return true;
      });
    }
    VARVE_ASSIGN_OR_RETURN(const bool builds_on_it, BuildsOn(transaction, *candidate.dependents));
    if (builds_on_it) ids.push_back(candidate.id);
  }
  return ids;
}

bool CommitsInDoubt::MustWaitFor(std::span<const Id> ids, const std::function<void()>& wake) {
  const std::lock_guard lock(mutex_);
  for (const Id id : ids) {
    const auto found = entries_.find(id);
    if (found == entries_.end() || !found->second.Holds(Clock::now())) continue;
    if (wake && found->second.stage != Stage::kInDoubt) found->second.waiters.push_back(wake);
    return true;
  }
  return false;
}

std::optional<SnapshotId> CommitsInDoubt::FindAbandoned(std::span<const Id> ids) const {
  return Find(ids, &Entry::Refuses);
}

std::optional<SnapshotId> CommitsInDoubt::FindUnseen(std::span<const Id> ids) const {
  return Find(ids, &Entry::IsUnseen);
}

std::optional<SnapshotId> CommitsInDoubt::FindUnrepaired(std::span<const Id> ids) const {
  return Find(ids, &Entry::NeedsHistory);
}

std::optional<SnapshotId> CommitsInDoubt::Find(std::span<const Id> ids,
                                               bool (Entry::*is_wanted)() const) const {
  const std::lock_guard lock(mutex_);
  for (const Id id : ids) {
    const auto found = entries_.find(id);
    if (found != entries_.end() && (found->second.*is_wanted)()) return found->second.snapshot;
  }
  return std::nullopt;
}

void CommitsInDoubt::AwaitUpTo(SnapshotId last) {
  std::vector<Id> ids;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, entry] : entries_) {
      if (entry.snapshot <= last) ids.push_back(id);
    }
  }
  while (MustWaitFor(ids, nullptr)) std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

absl::Status CommitsInDoubt::AwaitDeletes(const ReadView& view, int64_t table) {
  const SnapshotId last = view.last_snapshot();
  std::map<Id, SnapshotId> candidates;
  {
    const std::lock_guard lock(mutex_);
    const Clock::time_point now = Clock::now();
    for (const auto& [id, entry] : entries_) {
      if (entry.snapshot <= last && (entry.Holds(now) || entry.retracted_by > last)) {
        candidates.emplace(id, entry.snapshot);
      }
    }
  }
  for (const auto& [id, snapshot] : candidates) {
    VARVE_ASSIGN_OR_RETURN(const bool has_deleted, HasDeletedFrom(view, snapshot, table));
    if (!has_deleted) continue;
    while (MustWaitFor({&id, 1}, nullptr))
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    const std::lock_guard lock(mutex_);
    const auto found = entries_.find(id);
    if (found != entries_.end() && found->second.retracted_by > last) {
      return absl::AbortedError(StrCat("nothing was committed: the transaction reads snapshot ",
                                       snapshot, ", which has been retracted; run it again"));
    }
  }
  return absl::OkStatus();
}

std::vector<CommitsInDoubt::Check> CommitsInDoubt::DueChecks() {
  const std::lock_guard lock(mutex_);
  const Clock::time_point now = Clock::now();
  std::erase_if(entries_, [now](const auto& numbered) {
    const Entry& entry = numbered.second;
    return entry.stage == Stage::kFollowUp ? now > entry.added + kRecentFlush
                                           : entry.pause > 2 * kLongestCheckPause;
  });
  std::vector<Check> checks;
  for (auto& [id, entry] : entries_) {
    if (entry.held_until.has_value() && now >= *entry.held_until) {
      if (entry.stage == Stage::kUnanswered) entry.Doubt();
      if (entry.stage == Stage::kFollowUp) entry.Release();
    }
    if (entry.stage == Stage::kInDoubt && now >= entry.next_check) {
      checks.push_back({.id = id,
                        .snapshot = entry.snapshot,
                        .begun = now,
                        .may_be_unanswered = entry.may_be_unanswered});
    }
  }
  std::ranges::sort(checks, std::ranges::greater(), &Check::snapshot);
  return checks;
}

bool CommitsInDoubt::NoteChecked(const Catalog& catalog, const Check& check,
                                 std::optional<Abandonment> found) {
  ViewRegistry::Token retention =
      found.has_value() ? RetainBefore(catalog, check.snapshot) : nullptr;
  bool is_news = false;
  Update(check.id, [&](Entry& entry) {
    if (entry.stage != Stage::kInDoubt) return true;  // the answer has arrived meanwhile
    if (entry.retained_until - kDoubtHold > check.begun) found.reset();  // retracted meanwhile
    is_news = entry.abandonment != found;
    entry.has_failed_check = false;
    entry.abandonment = std::move(found);
    if (entry.abandonment.has_value() && entry.NeedsHistory()) {
      entry.held_until.reset();
      // A new hold would not reach below a horizon that has been raised since.
      if (entry.retention == nullptr) entry.retention = std::move(retention);
    } else if (entry.abandonment.has_value() || entry.held_until <= check.begun) {
      entry.Release();
    }
    entry.ScheduleCheck(check.begun);
    return true;
  });
  return is_news;
}

void CommitsInDoubt::NoteCheckFailed(const Check& check, bool may_recover) {
  Update(check.id, [&](Entry& entry) {
    if (entry.stage != Stage::kInDoubt) return true;  // the answer has arrived meanwhile
    entry.has_failed_check = true;
    if (!entry.Refuses() && !(may_recover && entry.NeedsHistory())) entry.Release();
    if (entry.held_until.has_value())
      entry.held_until = check.begun - kLongestCheck;  // nobody waits
    entry.ScheduleCheck(check.begun);
    return true;
  });
}

void CommitsInDoubt::NoteRetracted(SnapshotId snapshot, SnapshotId by) {
  const std::lock_guard lock(mutex_);
  for (auto& [id, entry] : entries_) {
    if (entry.snapshot != snapshot) continue;
    entry.abandonment.reset();
    entry.retracted_by = by;
    // A clean-up that began before the retraction still sees the revived files as scheduled.
    entry.retained_until = Clock::now() + kDoubtHold;
    entry.Release();
    entry.Doubt();  // the retraction may have been of one table only
  }
}

std::vector<Abandonment> CommitsInDoubt::Abandoned() const {
  std::vector<Abandonment> all;
  const std::lock_guard lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    if (entry.abandonment.has_value()) all.push_back(*entry.abandonment);
  }
  std::ranges::sort(all, std::ranges::greater(), &Abandonment::snapshot);
  return all;
}

absl::Duration CommitsInDoubt::TimeToNextCheck() const {
  absl::Duration least = absl::InfiniteDuration();
  const std::lock_guard lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    if (!entry.IsDormant()) return absl::ZeroDuration();
    least = std::min(least, absl::FromChrono(entry.next_check - Clock::now()));
  }
  return least;
}

void CommitsInDoubt::NoteClosing() {
  const std::scoped_lock lock(role_mutex_, mutex_);
  if (std::ranges::all_of(entries_, [](const auto& entry) { return entry.second.IsDormant(); }))
    return;
  entries_.clear();
  is_writer_ = false;
}

std::optional<DoubtRecord> CommitsInDoubt::Record(const Catalog& catalog,
                                                  bool keeps_inherited) const {
  // Read first: a commit has its entry before it is published.
  DoubtRecord record{.settled_up_to = catalog.LatestState()->last_snapshot};
  const std::lock_guard lock(mutex_);
  if (!is_writer_ || !catalog.takes_commits() || next_id_ == 1) return std::nullopt;
  for (const auto& [id, entry] : entries_) {
    if (!entry.may_be_unanswered) continue;
    // An inherited one that has passed its first checks is not passed on for ever.
    if (entry.held_until.has_value() || entry.abandonment.has_value() ||
        (entry.stage == Stage::kInDoubt && (keeps_inherited || !entry.is_inherited))) {
      record.in_doubt.insert(entry.snapshot);
    } else if (entry.stage != Stage::kInDoubt) {
      record.settled_up_to = std::min(record.settled_up_to, entry.snapshot - 1);
    }
  }
  return record;
}

}  // namespace varve
