#include "server/abandonment_watch.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_log.h"
#include "catalog/lasting_listener.h"
#include "lake/files/storage_access.h"
#include "lake/inspect/abandoned_count.h"
#include "lake/retract/abandonment_report.h"
#include "lake/retract/retraction.h"
#include "maintenance/policy.h"
#include "refs/branch_doubts.h"
#include "refs/open_refs.h"

namespace varve {
namespace {

constexpr absl::Duration kFirstSweepPause = absl::Milliseconds(200);
// As for a commit in doubt.
constexpr absl::Duration kLongestSweepPause = absl::Hours(3);
// Each replication is a request to the store.
constexpr absl::Duration kDoubtReplicationDelay = absl::Seconds(5);

// Of a main. Only the watch's thread uses it.
struct WatchedBranches : LastingListener {
  // Open as long as they have unsettled commits, which they would forget.
  std::vector<std::shared_ptr<Catalog>> held;
  // The previous writer's commits on branches that are not open are checked in sweeps.
  std::vector<std::string> to_sweep;
  absl::Time next_sweep = absl::InfinitePast();
  absl::Duration pause = kFirstSweepPause;
  std::optional<Csn> inherited_up_to;  // later forks have no such commits
  std::string obstacle;                // that was logged last

  bool Sweeps(const Ref& ref) const { return !ref.is_tag && ref.fork < inherited_up_to; }
  void NoteClosing() override { held.clear(); }
};

// Of main or a branch. Only the watch's thread uses it.
struct LastDoubtRecord : LastingListener {
  std::optional<DoubtRecord> record;
};

// Of a main. Only the watch's thread uses it.
struct UnreplicatedDoubts : LastingListener {
  std::map<std::string, DoubtRecord> records;
  absl::Time due = absl::InfiniteFuture();
};

// So that a crash leaves only the last commits in doubt. The record is a hint, so this cannot fail.
void RecordSettledCommits(const Catalog& catalog) {
  std::optional<DoubtRecord> record = catalog.listener<CommitsInDoubt>().Record(catalog);
  std::optional<DoubtRecord>& recorded = catalog.listener<LastDoubtRecord>().record;
  if (!record.has_value() || record == recorded) return;
  if (!recorded.has_value()) RemoveRecordsOfDroppedBranches(MainOf(catalog));
  recorded = std::move(record);
  WriteDoubtRecord(catalog, *recorded, /*syncs=*/false).IgnoreError();
  auto& unreplicated = MainOf(catalog).listener<UnreplicatedDoubts>();
  unreplicated.records[DoubtRecordName(catalog.LatestState()->ref.get())] =
      catalog.listener<CommitsInDoubt>()
          .Record(catalog, /*keeps_inherited=*/true)
          .value_or(DoubtRecord());
  unreplicated.due = std::min(unreplicated.due, SteadyNow() + kDoubtReplicationDelay);
}

// Only a successor that retracts by itself needs them.
absl::Status ReplicateDoubtsIfDue(Catalog* main, bool retracts) {
  auto& unreplicated = main->listener<UnreplicatedDoubts>();
  const bool is_needed = retracts && main->takes_commits() && !main->commit_log().url().empty();
  if (is_needed && SteadyNow() < unreplicated.due) return absl::OkStatus();
  unreplicated.due = absl::InfiniteFuture();
  const std::map<std::string, DoubtRecord> records = std::exchange(unreplicated.records, {});
  return is_needed ? ReplicateDoubtRecords(main, records) : absl::OkStatus();
}

// Returns the abandonment if it remains.
std::optional<Abandonment> RetractAbandoned(Catalog* catalog, Abandonment abandonment) {
  const absl::StatusOr<RetractionReport> report = Retract(catalog, abandonment.snapshot);
  if (!report.ok()) {
    // A clean-up is under way. The next check tries again.
    if (!absl::IsAborted(report.status())) abandonment.obstacle = MessageOf(report.status());
    return abandonment;
  }
  LogWarning(StrCat(MainOf(*catalog).path(), ": ", HealthOn(*catalog, abandonment).found,
                    ": retracted, as snapshot ", *report->snapshot));
  return std::nullopt;
}

}  // namespace

void RecordDoubts(const Catalog& catalog) {
  const std::optional<DoubtRecord> record = catalog.listener<CommitsInDoubt>().Record(catalog);
  if (!record.has_value()) return;
  if (const absl::Status written = WriteDoubtRecord(catalog, *record); !written.ok()) {
    LogWarning(StrCat("recording the commits in doubt: ", MessageOf(written)));
  }
}

void RecordAllDoubts(const Catalog& main) {
  RecordDoubts(main);
  for (const std::shared_ptr<Catalog>& branch : BranchesThatAreOpen(main)) RecordDoubts(*branch);
}

absl::Duration TimeToNextDoubt(const Catalog& main) {
  const auto& watched = main.listener<WatchedBranches>();
  if (!watched.held.empty() || !watched.to_sweep.empty()) return absl::ZeroDuration();
  const std::shared_ptr<const RefSet> refs = main.LatestState()->refs;
  const bool sweeps =
      watched.pause <= 2 * kLongestSweepPause &&
      std::ranges::any_of(*refs, [&](const auto& ref) { return watched.Sweeps(*ref.second); });
  return std::min({main.listener<CommitsInDoubt>().TimeToNextCheck(),
                   main.listener<UnreplicatedDoubts>().due - SteadyNow(),
                   sweeps ? watched.next_sweep - SteadyNow() : absl::InfiniteDuration()});
}

void AbandonmentWatch::Watch(Catalog* main, bool retracts,
                             const std::function<bool()>& is_cancelled) {
  retracts_ = retracts;
  is_cancelled_ = is_cancelled;
  absl::Status status = RunDueChecks(main);
  status.Update(WatchBranches(main));
  RecordSettledCommits(*main);
  status.Update(ReplicateDoubtsIfDue(main, retracts_));
  main->listener<AbandonedCount>().commits = KnownAbandonments(*main).size();
  const std::string obstacle(MessageOf(status));
  if (std::exchange(main->listener<WatchedBranches>().obstacle, obstacle) != obstacle &&
      !status.ok() && !is_cancelled()) {
    LogWarning(StrCat("looking for abandoned commits: ", obstacle));
  }
}

absl::Status AbandonmentWatch::RunDueChecks(Catalog* catalog) {
  absl::Status status;
  for (const CommitsInDoubt::Check& check : catalog->listener<CommitsInDoubt>().DueChecks()) {
    if (is_cancelled_()) break;
    // It is checked once it is durable.
    if (check.snapshot > catalog->LatestState()->last_snapshot) continue;
    status.Update(Check(catalog, check));
  }
  return status;
}

absl::Status AbandonmentWatch::WatchBranches(Catalog* main) {
  absl::Status status = main->takes_commits() ? SweepBranch(main) : absl::OkStatus();
  std::vector<std::shared_ptr<Catalog>> held;
  for (std::shared_ptr<Catalog>& branch : BranchesThatAreOpen(*main)) {
    const bool is_writer = branch->takes_commits();  // first: then the refresh misses no commit
    if (!branch->Refresh().ok()) continue;           // it was dropped
    auto& doubts = branch->listener<CommitsInDoubt>();
    if (is_writer == branch->takes_commits()) doubts.NoteRole(*branch);
    status.Update(RunDueChecks(branch.get()));
    RecordSettledCommits(*branch);
    if (!doubts.Record(*branch).value_or(DoubtRecord()).in_doubt.empty()) {
      held.push_back(std::move(branch));
    }
  }
  main->listener<WatchedBranches>().held = std::move(held);
  return status;
}

absl::Status AbandonmentWatch::SweepBranch(Catalog* main) {
  auto& watched = main->listener<WatchedBranches>();
  const std::shared_ptr<const CatalogState> state = main->LatestState();
  if (!watched.inherited_up_to.has_value()) watched.inherited_up_to = state->csn;
  if (watched.to_sweep.empty() && SteadyNow() >= watched.next_sweep &&
      watched.pause <= 2 * kLongestSweepPause) {
    for (const auto& [name, ref] : *state->refs) {
      if (watched.Sweeps(*ref)) watched.to_sweep.push_back(name);
    }
    watched.next_sweep = SteadyNow() + watched.pause;
    watched.pause *= 2;
  }
  if (watched.to_sweep.empty()) return absl::OkStatus();
  const auto ref = state->refs->find(watched.to_sweep.back());
  watched.to_sweep.pop_back();
  if (ref == state->refs->end()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool has_one, HasAbandonedCommit(*state, *ref->second, Probe()));
  return has_one ? OpenRef(main, ref->first).status() : absl::OkStatus();
}

FileExists AbandonmentWatch::Probe() {
  return [this](const std::string& path) {
    return is_cancelled_() ? absl::CancelledError("the server ends") : files_.Exists(path);
  };
}

absl::Status AbandonmentWatch::Check(Catalog* catalog, const CommitsInDoubt::Check& check) {
  auto& doubts = catalog->listener<CommitsInDoubt>();
  const absl::StatusOr<std::optional<Abandonment>> checked =
      CheckAbandonment(catalog, check.snapshot, Probe(), check.may_be_unanswered);
  if (is_cancelled_()) return absl::OkStatus();  // it stays in doubt for the next start
  if (!checked.ok()) {
    doubts.NoteCheckFailed(check, /*may_recover=*/UsesStorage(*catalog).value_or(true));
    return checked.status();
  }
  std::optional<Abandonment> found = *checked;
  if (retracts_ && found.has_value() && found->obstacle.empty() &&
      !IsMaintenancePaused(MainOf(*catalog))) {
    found = RetractAbandoned(catalog, *std::move(found));
  }
  if (doubts.NoteChecked(*catalog, check, found) && found.has_value()) {
    RecordDoubts(*catalog);
    const HealthCheck health = HealthOn(*catalog, *found);
    LogWarning(StrCat(MainOf(*catalog).path(), ": ", health.found, ": ", health.advice));
  }
  return absl::OkStatus();
}

}  // namespace varve
